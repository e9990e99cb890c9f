/** The memory of planned steps. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createActor, createMachine } from "xstate";
import { planSteps } from "../../src/xstate/plans/mod.ts";
import { liveMb } from "../support/heap.ts";

function statesOf(length: number, state: (at: number) => object): any {
  return Object.fromEntries(
    Array.from({ length }, (_, at) => [`s${at}`, state(at)]),
  );
}

/** Ten states in a circle. A state that nothing leads to can give it a shape of its own. */
const ring = (spare = "spare"): any =>
  createMachine({
    initial: "s0",
    states: {
      ...statesOf(10, (at) => ({ on: { next0: `s${(at + 1) % 10}` } })),
      [spare]: {},
    },
  });

interface Load {
  readonly machines: number;
  readonly steps: number;
  readonly eventTypes?: number;
  readonly machineOf: (at: number) => any;
}

/** The kB that each machine keeps with one actor, or after its end. */
async function kbOf(load: Load, isAllowed: boolean, isKept = true) {
  const { machines, steps, eventTypes = 1, machineOf } = load;
  let seed = 1;
  const run = (_: unknown, at: number) => {
    const machine = machineOf(at);
    planSteps(machine, { isAllowed, unplannedSteps: 0 });
    const actor = createActor(machine).start();
    for (let step = 0; step < steps; step++) {
      seed = seed * 48_271 % 0x7fff_ffff;
      actor.send({ type: `next${seed % eventTypes}` });
    }
    return isKept && actor;
  };
  const beforeMb = await liveMb();
  const actors = Array.from({ length: machines }, run);
  // What waits for the end of an object is released only after a collection.
  await liveMb();
  return (await liveMb() - beforeMb) * 1_000 / actors.length;
}

const base = ring();

for (
  const [maker, machineOf] of Object.entries({
    provide: () => base.provide({}),
    createMachine: () => ring(),
  })
) {
  Deno.test(`plans add little to a machine that ${maker} makes for each actor`, async () => {
    const load = { machines: 300, steps: 12, machineOf };
    const plain = await kbOf(load, false), planned = await kbOf(load, true);
    assert(planned < 1.15 * plain, `${planned} kB instead of ${plain}`);
  });
}

Deno.test("plans end with the last machine of their shape", async () => {
  const machineOf = (at: number) => ring(String(at).padEnd(10_000, "x"));
  const kB = await kbOf({ machines: 200, steps: 12, machineOf }, true, false);
  assert(kB < 4, `${kB} kB`);
});

Deno.test("a machine with too many combinations of states keeps no plans", async () => {
  const lamp = (at: number) => ({
    initial: "off",
    states: {
      off: { on: { [`next${at}`]: "on" } },
      on: { on: { [`next${at}`]: "off" } },
    },
  });
  const machineOf = (at: number) =>
    createMachine({
      type: "parallel",
      states: { ...statesOf(8, lamp), [`room${at}`]: {} },
    });
  const load = { machines: 5, steps: 1_000, eventTypes: 8, machineOf };
  const kB = await kbOf(load, true);
  assert(kB < 300, `${kB} kB`);
});
