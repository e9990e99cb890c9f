/**
 * Counts asks as a node does, in the way that its argument names, and prints what it finds.
 *
 * @module
 */
import process from "node:process";
import { countAsk, isBlocked } from "../../src/ports/blocked_loop.ts";

const way = process.argv[2];
const pause = () => new Promise((end) => setTimeout(end, 300));

/** Counts enough asks for a look at the time. */
function countAsks(): void {
  for (let asks = 0; asks < 16; asks++) countAsk();
}

// The bundler must leave these modules to the runtime.
const runner = "Bun" in globalThis ? "bun:test" : "node:test";

await pause();
if (way === "blocks") {
  for (let looks = 0; looks < 20; looks++) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
    countAsks();
  }
  const wasFrozen = isBlocked();
  await pause();
  await pause();
  console.log(`frozen: ${wasFrozen}, then ${isBlocked()}`);
} else if (way === "jumps") {
  const { jest } = await import(runner);
  jest.useFakeTimers();
  for (let looks = 0; looks < 20; looks++) {
    jest.advanceTimersByTime(1_000);
    countAsks();
  }
  console.log(`frozen: ${isBlocked()}, timers: ${jest.getTimerCount()}`);
  jest.useRealTimers();
} else {
  const { mock } = await import(runner);
  mock.timers.enable();
  countAsks();
  mock.timers.reset();
  for (let looks = 0; looks < 20; looks++) await pause().then(countAsks);
  console.log(`frozen: ${isBlocked()}`);
}
