// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createActor } from "xstate";
import { VirtualClock } from "../../src/sim/clock.ts";
import { Rounds } from "../../src/keyed/rounds.ts";

/** Rounds whose machine has started, and has had its first round. `times` are those of the later ones. */
function rig() {
  const clock = new VirtualClock(), times: number[] = [];
  const beganMs = clock.nowMs();
  const rounds = new Rounds(clock, () => times.push(clock.nowMs() - beganMs));
  const start = () => createActor(rounds.logic as any).start();
  const machine: any = start();
  clock.advance(0);
  assert.deepEqual(times.splice(0), [0]);
  return { clock, times, rounds, machine, start };
}

Deno.test("several requests for a round get one, at the earliest of their times", () => {
  const { clock, times, rounds } = rig();
  for (const ms of [500, 100, 300]) rounds.wake(ms);
  clock.advance(1_000);
  assert.deepEqual(times, [100]);
});

Deno.test("a host with nothing to do has no timer", () => {
  const { clock, rounds } = rig();
  rounds.wake(Infinity);
  assert.equal(clock.timersWaiting, 0);
});

Deno.test("rounds end with their machine, and begin again with the next one", () => {
  const { clock, times, rounds, machine, start } = rig();
  rounds.wake(100);
  machine.stop();
  rounds.wake(0);
  rounds.show("serving");
  clock.advance(1_000);
  assert.deepEqual(times, []);
  start();
  clock.advance(0);
  assert.deepEqual(times, [1_000]);
});

Deno.test("the machine hears of a phase only when it changes", () => {
  const { rounds, machine } = rig(), phases: string[] = [];
  machine.subscribe(({ value }: any) => phases.push(value));
  for (const phase of ["serving", "serving", "moving"] as const) {
    rounds.show(phase);
  }
  assert.deepEqual(phases, ["serving", "moving"]);
});
