/**
 * Rookery watches the functions of a machine for promises. That must not change what the machine does.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as xstate from "xstate";
import { Replicas } from "../durable/replicas.ts";

const x: any = xstate, go = { type: "go" };
const increment = x.assign({ n: ({ context }: any) => context.n + 1 });

const onGo = (transition: object, named: object = {}): any =>
  x.setup(named).createMachine({
    context: { n: 0 },
    on: { go: [{ actions: increment, ...transition }, { actions() {} }] },
  });

/** Each read of `n` gives the next number. */
function counter(): object {
  let reads = 0;
  return {
    get n(): number {
      return ++reads;
    },
  };
}

/** A machine, and what its program does between two events. */
const programs: Record<string, () => [any, (() => unknown)?]> = {
  "a guard that is replaced"() {
    const guards = { open: () => true };
    const machine = onGo({ guard: "open" }, { guards });
    return [machine, () => guards.open = () => false];
  },
  "a guard that is replaced after provide"() {
    const guards = { open: () => true };
    const machine = onGo({ guard: "open" }).provide({ guards });
    return [machine, () => machine.implementations.guards.open = () => false];
  },
  "a delay that changes"() {
    const delays: { wait: unknown } = { wait: 60_000 };
    const actions = x.raise({ type: "due" }, { delay: "wait" });
    const machine = x.setup({ delays }).createMachine({
      context: { n: 0 },
      on: { go: { actions }, due: { actions: increment } },
    });
    return [machine, () => delays.wait = () => undefined];
  },
  "a list of guards that grows"() {
    const rules = [() => true];
    return [onGo({ guard: x.and(rules) }), () => rules.push(() => false)];
  },
  "frozen guards"() {
    const guards = Object.freeze({ shut: () => false });
    return [onGo({ guard: Object.freeze(x.not("shut")) }, { guards })];
  },
  "a getter in an assignment": () => [onGo({ actions: x.assign(counter()) })],
  "a getter in an assigner's result": () => [
    onGo({ actions: x.assign(counter) }),
  ],
  "a getter in the first context": () => [
    x.createMachine({ context: counter, on: { go: { actions: increment } } }),
  ],
  "params as a method"() {
    const guard = {
      type: "open",
      params(): string {
        return this.type;
      },
    };
    return [onGo({ guard }, { guards: { open: () => true } })];
  },
  "a query that runs when it is awaited"() {
    let runs = 0;
    class Query extends Promise<void> {
      override then(): any {
        runs++;
      }
    }
    const guard = { type: "idle", params: () => new Query(() => {}) };
    return [onGo({ guard }, { guards: { idle: () => runs === 0 } })];
  },
};

const kinds = {
  spawned: undefined,
  keyed: { store: false },
  saved: { store: { everyMs: 100 } },
  durable: {},
};

for (const [name, program] of Object.entries(programs)) {
  Deno.test(`${name}: each kind of actor agrees with plain XState`, async () => {
    const [original, change] = program();
    const plain = x.createActor(original).start();
    plain.send(go);
    change?.();
    plain.send(go);
    const { context } = plain.stop().getSnapshot();
    await using all = new Replicas<any>();
    const node: any = await all.start();
    for (const [kind, options] of Object.entries(kinds)) {
      const [machine, change] = program();
      if (options) node.host(kind, machine, options);
      const actor = options ? node.actor(kind, "1") : node.spawn(kind, machine);
      await all.sim.settle(actor.ask(go));
      change?.();
      const last = await all.sim.settle<any>(actor.ask(go));
      assert.deepEqual([kind, last.context], [kind, context]);
      assert.equal(JSON.stringify(machine), JSON.stringify(original));
    }
  });
}

Deno.test("a rejection that a plain actor's program handles doesn't end the process after a node has stopped", async () => {
  const actions = x.assign({ n: ({ event }: any) => event.promise });
  const machine = onGo({ actions }), plain = x.createActor(machine).start();
  const early = Promise.withResolvers(), late = Promise.withResolvers();
  await using all = new Replicas<any>();
  const node: any = await all.start();
  node.spawn("it", machine);
  plain.send({ ...go, promise: early.promise });
  await all.sim.settle(node.stop());
  plain.send({ ...go, promise: late.promise });
  for (const { promise, reject } of [early, late]) {
    reject(new Error("handled"));
    await assert.rejects(promise, /handled/);
  }
  await all.sim.advanceAsync(1);
});
