/**
 * Runs a load with 64 callers on Node, under Callgrind. Takes the name of the load and what it needs, and prints the
 * bytes that its window allocates.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { getPriority } from "node:os";
import process from "node:process";
import { setImmediate } from "node:timers";
import { getHeapStatistics } from "node:v8";
import { loads } from "./loads.ts";
import { stopTime, takeTurns } from "./still_time.ts";

const callers = 64;

const [name = "", place = ""] = process.argv.slice(2);
const { needs, window, ms, start } = loads[name]!;
const warmUp = 10 * window;

// The first child process changes hidden classes. Later, that would discard compiled code.
setCounting("off");
const time = stopTime();
let isStarting = true;
if (needs === "database") takeTurns(time.fireTimers);
else passTime();
const operation = await start(place);
isStarting = false;

let begun = 0, done = 0, allocatedBefore = 0;
await Promise.all(Array.from({ length: callers }, async () => {
  while (true) {
    await operation(++begun);
    time.advance(ms);
    if (++done % window === 0) endWindow();
    if (needs === "port" && done % callers === 0) setImmediate(time.fireTimers);
  }
}));

function endWindow(): void {
  if (done < warmUp) return;
  if (done === warmUp) {
    setCounting("on");
    allocatedBefore = allocatedBytes();
    return void getPriority();
  }
  getPriority();
  console.log(allocatedBytes() - allocatedBefore);
  process.exit();
}

/** Lets the time pass that nodes wait for while they start. Loopback delivers within a turn, so nothing times out. */
function passTime(): void {
  time.advance(5);
  time.fireTimers();
  if (isStarting) setImmediate(passTime);
}

function setCounting(word: "on" | "off"): void {
  const args = [`--pid=${process.pid}`, "instrumentation", word];
  execFileSync("vgdb", args, { stdio: "ignore" });
}

function allocatedBytes(): number {
  const statistics: object = getHeapStatistics();
  return (statistics as { total_allocated_bytes: number })
    .total_allocated_bytes;
}
