/** The memory of planned steps. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createActor, createMachine } from "xstate";
import { planSteps } from "../../src/xstate/plans/mod.ts";
import { plansFor } from "../../src/xstate/plans/plans.ts";
import { liveMb } from "../support/heap.ts";

function statesOf(
  length: number,
  state: (at: number) => object,
  name = "s",
): any {
  return Object.fromEntries(
    Array.from({ length }, (_, at) => [name + at, state(at)]),
  );
}

/** Ten states in a circle, whose keys begin with `name`. The type of an unreachable state can give it a shape of its own. */
const ring = (name = "s", type = "atomic"): any =>
  createMachine({
    initial: `${name}0`,
    states: {
      ...statesOf(10, (at) => ({ on: { next0: name + (at + 1) % 10 } }), name),
      spare: { type },
    },
  });

/** Regions that each switch on and off. With other numbers of `spares`, it has another shape. */
function room(lamps: number, spares: number): any {
  const lamp = (at: number) => ({
    initial: "off",
    states: {
      off: { on: { [`next${at}`]: "on" } },
      on: { on: { [`next${at}`]: "off" } },
      ...at === 0 && statesOf(spares, () => ({})),
    },
  });
  return createMachine({ type: "parallel", states: statesOf(lamps, lamp) });
}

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
    createMachine: (at: number) => ring(`room${at}_`),
  })
) {
  Deno.test(`plans add little to a machine that ${maker} makes for each actor`, async () => {
    const load = { machines: 200, steps: 12, machineOf };
    const plain = await kbOf(load, false), planned = await kbOf(load, true);
    assert(planned < 1.15 * plain, `${planned} kB instead of ${plain}`);
  });
}

Deno.test("plans end with the last machine of their shape", async () => {
  const machineOf = (at: number) => ring("s", String(at).padEnd(10_000, "x"));
  const kB = await kbOf({ machines: 200, steps: 12, machineOf }, true, false);
  assert(kB < 4, `${kB} kB`);
});

Deno.test("a machine with too many combinations of states keeps no plans", async () => {
  const machineOf = (at: number) => room(8, at);
  const load = { machines: 3, steps: 1_000, eventTypes: 8, machineOf };
  const kB = await kbOf(load, true);
  assert(kB < 300, `${kB} kB`);
});

Deno.test("machines of many shapes keep a few MB of plans in all, and the largest give up", async () => {
  const small = ring("s", "final"), plans = plansFor(small.root);
  planSteps(small, { isAllowed: true, unplannedSteps: 0 });
  createActor(small).start().send({ type: "next0" });
  const machineOf = (at: number) => room(5, at);
  const load = { machines: 20, steps: 400, eventTypes: 5, machineOf };
  const kB = await kbOf(load, true) * load.machines;
  assert(kB < 11_000, `${kB} kB`);
  assert(!plans.hasGivenUp);
});
