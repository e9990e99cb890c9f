/** Planned steps in a node. `tests/oracle/steps_test.ts` compares them with XState's on random machines. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import {
  assign,
  createActor,
  createMachine,
  StateMachine,
  transition,
} from "xstate";
import {
  isPlanningAllowed,
  planning,
  planSteps,
} from "../../src/xstate/plans/mod.ts";
import { Plans } from "../../src/xstate/plans/plans.ts";
import { Shadow } from "../../src/xstate/plans/shadow.ts";
import { Step } from "../../src/xstate/plans/step.ts";

await isPlanningAllowed;

const atOnce = { isAllowed: true, unplannedSteps: 0 };

/** Counts the calls of a method until it is disposed. */
function counting(owner: any, name: string, counts = (_first: any) => true) {
  const original = owner[name];
  const counter = { calls: 0, [Symbol.dispose]: () => owner[name] = original };
  owner[name] = function (...given: unknown[]) {
    if (counts(given[0])) counter.calls++;
    return original.apply(this, given);
  };
  return counter;
}

/** Runs a simulated node, which plans after `unplannedSteps` whatever `plan_at_once.ts` has set. */
async function withNode<Result>(
  unplannedSteps: number,
  use: (node: any) => Promise<Result>,
  store = new MemoryStore(),
): Promise<Result> {
  const usual = planning.unplannedSteps, sim = simulation({ seed: 1 });
  const settings = { topologies: {}, durable: { store }, warnings: false };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  planning.unplannedSteps = unplannedSteps;
  try {
    return await sim.settle(use(node));
  } finally {
    planning.unplannedSteps = usual;
    await sim.settle(node.stop());
  }
}

const add: any = assign({ count: ({ context }: any) => context.count + 1 });

const counter = (): any =>
  createMachine({
    context: { count: 0 },
    initial: "even",
    on: { add: { actions: add } },
    states: { even: { on: { flip: "odd" } }, odd: { on: { flip: "even" } } },
  });

for (
  const [kind, options] of Object.entries({
    named: undefined,
    keyed: { store: false },
    saved: { store: { everyMs: 1_000 } },
    durable: {},
  })
) {
  Deno.test(`a ${kind} actor follows plans after its machine's first steps`, () =>
    withNode(4, async (node) => {
      const machine = counter();
      // Actors of other test files may still be running.
      const isOwn = ([state]: any[]) => state.machine === machine;
      using planned = counting(Plans.prototype, "of", isOwn);
      if (options) node.host("counter", machine, options);
      const actor = options
        ? node.actor("counter", "1")
        : node.spawn("counter", machine);
      for (let at = 0; at < 7; at++) await actor.ask({ type: "flip" });
      assert.equal((await actor.snapshot()).value, "odd");
      assert.equal(planned.calls, 3);
    }));
}

Deno.test("a false action fails in a planned step too", () =>
  withNode(5, async (node) => {
    const machine = createMachine({
      on: { ping: {}, save: { actions: [false as any] } },
    });
    const failureAfter = async (pings: number) => {
      const actor = node.spawn(`after_${pings}`, machine);
      for (let at = 0; at < pings; at++) actor.send({ type: "ping" });
      return await actor.ask({ type: "save" })
        .then(() => assert.fail("It works"), ({ code }: any) => code);
    };
    assert.equal(await failureAfter(0), await failureAfter(10));
  }));

Deno.test("a note on a snapshot doesn't reach the next one", () => {
  const machine = counter(), note = Symbol();
  planSteps(machine, atOnce);
  const actor = createActor(machine).start();
  for (const type of ["add", "flip", "flip", "flip", "add"]) {
    actor.send({ type });
    const snapshot: any = actor.getSnapshot();
    assert(!(note in snapshot) && !snapshot.hasTag("seen"), type);
    snapshot[note] = snapshot.tags.add("seen");
  }
});

Deno.test("nested states change beside an extended Object.prototype", () => {
  const machine = createMachine({
    type: "parallel",
    states: { a: counter().config, b: {} },
  });
  planSteps(machine, atOnce);
  const actor = createActor(machine).start();
  (Object.prototype as any).extend = function () {};
  try {
    actor.send({ type: "flip" });
  } finally {
    delete (Object.prototype as any).extend;
  }
  assert.deepEqual(actor.getSnapshot().value, { a: "odd", b: {} });
});

Deno.test("regions keep their order after a migration", async () => {
  const region = (initial: string, change: (total: number) => number) => ({
    initial,
    states: { [initial]: {} },
    on: {
      bill: {
        actions: assign({ total: ({ context }: any) => change(context.total) }),
      },
    },
  });
  const invoice = (version: string, taxed: string) =>
    createMachine({
      id: "invoice",
      version,
      type: "parallel",
      context: { total: 0 },
      on: {
        reset: { actions: assign({ total: 0 }) },
        total: { actions: reply(({ context }: any) => context.total) },
      },
      states: {
        fee: region("due", (total) => total + 100),
        tax: region(taxed, (total) => total * 1.5),
      },
    } as any);
  const store = new MemoryStore();
  const billed = (machine: unknown, options = {}) =>
    withNode(0, async (node) => {
      node.host("invoice", machine, options);
      const actor = node.actor("invoice", "1");
      await actor.ask({ type: "reset" });
      await actor.ask({ type: "bill" });
      return await actor.ask({ type: "total" });
    }, store);
  const migrate = (stored: any, version: string) => {
    if (version !== "1") throw new Error(`Unknown version ${version}`);
    return { ...stored, value: { tax: "standard", fee: stored.value.fee } };
  };
  assert.equal(await billed(invoice("1", "normal")), 150);
  assert.equal(await billed(invoice("2", "standard"), { migrate }), 150);
});

Deno.test("machines of one shape learn each plan once, and run their own actions", () => {
  using learnt = counting(Shadow.prototype, "learn");
  const entered: string[] = [];
  const door = (id: string) =>
    createMachine({
      id,
      initial: "ajar",
      states: {
        ajar: { on: { open: "wide" } },
        wide: { entry: "note" },
        // No other test has this shape.
        spare: { type: "door" as any },
      },
    });
  const machines = [door("a"), door("b")].flatMap((machine) =>
    [1, 2].map((copy) => {
      const note = () => entered.push(machine.id + copy);
      return machine.provide({ actions: { note } });
    })
  );
  for (const machine of machines) {
    planSteps(machine, atOnce);
    createActor(machine).start().send({ type: "open" });
  }
  assert.deepEqual(entered, ["a1", "a2", "b1", "b2"]);
  assert.equal(learnt.calls, 1);
});

Deno.test("a planned step sees a later edit to a state's actions", () => {
  const machine = counter();
  planSteps(machine, atOnce);
  const actor = createActor(machine).start();
  for (let at = 0; at < 3; at++) {
    if (at === 2) machine.states.odd.entry.push(add);
    actor.send({ type: "flip" });
  }
  assert.equal(actor.getSnapshot().context.count, 1);
});

Deno.test("XState's pure transition returns the actions of a planned step, and runs none", () => {
  using planned = counting(Step.prototype, "take");
  const ring = { type: "ring", params: 1 };
  const machine = createMachine({ on: { press: { actions: ring } } })
    .provide({ actions: { ring: () => assert.fail("It ran") } });
  planSteps(machine, atOnce);
  const first = createActor(machine).getSnapshot();
  const [, actions] = transition(machine, first, { type: "press" });
  assert.deepEqual(actions.map(({ type, params }) => ({ type, params })), [
    ring,
  ]);
  assert.equal(planned.calls, 1);
});

Deno.test("the limit of a dry run ends a cycle in a planned machine", () => {
  const again = {
    actions: add,
    guard: ({ context }: any) => context.count < 9,
  };
  const machine: any = createMachine({
    context: { count: 0 },
    initial: "idle",
    states: { idle: { on: { go: "busy" } }, busy: { always: again } },
  });
  planSteps(machine, atOnce);
  // As in `withLimit`, but lower.
  const options = { value: { maxIterations: 3 } };
  const limited = {
    ...createActor(machine).getSnapshot(),
    machine: Object.create(machine, { options }),
  };
  assert.throws(() => transition(machine, limited, { type: "go" }), /loop/);
});

Deno.test("XState takes the steps of a subclass, of a replaced transition, and of an unknown version", () => {
  using planned = counting(Step.prototype, "take");
  const flip = (machine: any, when = atOnce) => {
    planSteps(machine, when);
    const actor = createActor(machine).start();
    actor.send({ type: "flip" });
    assert.equal(actor.getSnapshot().value, "odd");
  };
  flip(new (class extends (StateMachine as any) {} as any)(counter().config));
  const spied = counter();
  using _ = counting(spied, "transition");
  flip(spied);
  {
    using _ = counting(StateMachine.prototype, "transition");
    const name = { value: "transition" };
    Object.defineProperty(StateMachine.prototype.transition, "name", name);
    flip(counter());
  }
  flip(counter(), { ...atOnce, isAllowed: false });
  assert.equal(planned.calls, 0);
});
