/**
 * Asks a local actor in a loop, in the way that its argument names, until a real timer fires.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import FakeTimers from "@sinonjs/fake-timers";
import { createMachine } from "xstate";

const way = process.argv[2];
const realTimeout = setTimeout, realMs = performance.now.bind(performance);
const fake = () =>
  FakeTimers.install({
    toFake: ["setTimeout", "clearTimeout", "Date", "performance"],
  });

if (way === "early_fakes") fake();
const { startNode } = await import("../../mod.ts");
const { simulation } = await import("../../src/sim/mod.ts");
if (way === "late_fakes") fake();

const world = way === "simulated"
  ? simulation({ seed: 1 }).host("10.0.0.1")
  : undefined;
const node = await startNode({ topologies: {}, warnings: false }, world);
const printer = createMachine({});
node.spawn("printer", printer);
if (way === "keyed") node.host("printers", printer, { store: false });
const actor = way === "keyed"
  ? node.actor("printers", "1")
  : node.actor("printer");
await actor.snapshot();

/** Blocks the event loop as a computation does, without taking CPU time. */
function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

let hasFired = false;
realTimeout(() => hasFired = true, 100);
const isEndless = /^(named|keyed|snapshot)$/.test(way!);
const endMs = realMs() + (isEndless ? 60_000 : 3_000);
while (!hasFired && realMs() < endMs) {
  if (way === "snapshot") await actor.snapshot();
  else {
    await assert.rejects(actor.ask({ type: "print" }), {
      code: "unhandled",
    });
  }
  block(5);
}
console.log(hasFired ? "the timer has fired" : "the loop has ended");
process.exit(0);
