/**
 * Asks a local actor in a loop for eight seconds, in the way that its argument names, and exits without a further turn of
 * the event loop.
 *
 * @module
 */
import process from "node:process";
import FakeTimers from "@sinonjs/fake-timers";
import { createMachine } from "xstate";

const way = process.argv[2];
const realTimeout = setTimeout, realMs = performance.now.bind(performance);
const fake = () =>
  FakeTimers.install({
    toFake: ["setTimeout", "clearTimeout", "Date", "performance"],
  });

let time = way === "early_fakes" ? fake() : undefined;
const { startNode } = await import("../../mod.ts");
const { simulation } = await import("../../src/sim/mod.ts");
if (way === "late_fakes") time = fake();

const world = way === "simulated"
  ? { ...simulation({ seed: 1 }).host("10.0.0.1"), warn: console.error }
  : undefined;
const node = await startNode({ topologies: {} }, world);
const printer = createMachine({
  on: { jam: { actions: () => JSON.parse("jammed") } },
});
node.spawn("printer", printer);
if (way === "keyed") node.host("printers", printer, { store: false });
const actor = way === "keyed"
  ? node.actor("printers", "1")
  : node.actor("printer");
await actor.snapshot();
// The warning about this crash is still being written when the loop begins.
node.actor("printer").send({ type: "jam" });

/** Blocks the event loop as a computation does, without taking CPU time. */
function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

const endMs = realMs() + 8_000;
for (let asks = 0; realMs() < endMs; asks++) {
  const code = await actor.ask({ type: "print" }).catch(({ code }) => code);
  if (code !== "unhandled") throw new Error(`The answer is ${code}`);
  block(way === "computing" && asks === 32 ? 6_000 : 10);
  if (way === "pausing") await new Promise((end) => realTimeout(end, 1));
  time?.tick(1_000);
}
process.exit(0);
