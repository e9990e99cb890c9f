/**
 * What the manual says of references, monitors and time limits, for each kind of actor.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { nodeOf, type Reply } from "rookery";
import { fromDurable } from "rookery/durable";
import {
  assign,
  createMachine,
  type EventObject,
  fromCallback,
  fromPromise,
  sendTo,
} from "xstate";
import { handOver, Nodes } from "../keyed/rooms.ts";
import { SavingNodes } from "../keyed/saved/nodes.ts";

/** The options of `host`; undefined for an actor with a name. */
const kinds = {
  named: undefined,
  "in-memory": { store: false },
  saved: { store: { everyMs: 1_000 } },
  durable: {},
};

/** Starts a node with one actor of a kind. Returns how any node finds it. */
async function withActor(all: SavingNodes, machine: any, options?: object) {
  const node = await all.withStore();
  if (options) node.host("it", machine, options);
  else node.spawn("it", machine);
  await all.until(() => node.health().isReady);
  const find = (at: any) => options ? at.actor("it", "1") : at.actor("it");
  return { node, find };
}

for (const [kind, options] of Object.entries(kinds)) {
  Deno.test(`two references to one actor arrive as one object (${kind})`, async () => {
    await using all = new SavingNodes();
    const compare = ({ context: { holder }, event: { by } }: any) => ({
      same: [by === holder, by.id === holder.id],
    });
    const { node, find } = await withActor(
      all,
      createMachine({
        on: {
          take: { actions: assign({ holder: ({ event }) => event.by }) },
          release: { actions: assign(compare) },
        },
      }),
      options,
    );
    const tell = (type: string): any =>
      sendTo(() => find(node).ref, ({ self }) => ({ type, by: self }));
    node.spawn(
      "job",
      createMachine({
        entry: tell("take"),
        after: { 1_000: { actions: tell("release") } },
      }),
    );
    await all.pass(2_000);
    const { context } = await all.settle<any>(find(node).snapshot());
    assert.deepEqual(context.same, [true, true]);
  });

  const lateMsMax = kind === "durable" ? 200 : 100;
  Deno.test(`an ask times out up to ${lateMsMax} ms late, and never early (${kind})`, async () => {
    await using all = new SavingNodes();
    const { find } = await withActor(all, createMachine({}), options);
    const caller = await all.withStore(), actor = find(caller);
    await all.pass(3_000);
    await all.settle(actor.snapshot());
    // Nothing arrives any more, and all asks end before the caller notices that.
    all.sim.network.partition([["10.0.0.1"]]);
    all.cut.add(caller);
    const lateness: Promise<number>[] = [], { clock } = all.sim;
    for (let n = 0; n < 30; n++) {
      const timeoutMs = 1 + 17 * n, dueMs = clock.nowMs() + timeoutMs;
      const ask = actor.ask({ type: "any" }, { timeoutMs });
      lateness.push(
        assert.rejects(ask, { code: "timeout" }).then(() =>
          clock.nowMs() - dueMs
        ),
      );
      await all.pass(13);
    }
    const lateMs = await all.settle(Promise.all(lateness));
    assert.ok(lateMs.every((ms) => ms > -1e-3 && ms <= lateMsMax), `${lateMs}`);
  });
}

Deno.test("an observer of a reference doesn't learn that its node has died", async () => {
  await using all = new Nodes();
  const node = await all.start(),
    other = await all.start(),
    seen: string[] = [];
  const observe = ({ event }: any) =>
    event.by.subscribe({
      next: () => seen.push("next"),
      error: () => seen.push("error"),
      complete: () => seen.push("complete"),
    });
  node.spawn("pool", createMachine({ on: { take: { actions: observe } } }));
  await all.pass(3_000);
  other.spawn(
    "holder",
    createMachine({
      entry: sendTo(
        other.actor("pool").ref,
        ({ self }) => ({ type: "take", by: self }),
      ),
      after: { 500: { actions: assign({ isWorking: true }) } },
    }),
  );
  await all.pass(1_000);
  assert.ok(seen.splice(0).includes("next"));
  all.sim.network.host("10.0.0.2").kill();
  await all.pass(50_000);
  assert.deepEqual(seen, []);
});

const monitor = fromCallback<EventObject, Reply<never>>(
  ({ input: { signal }, sendBack }) => {
    const down = () => sendBack({ type: "down" });
    if (signal?.aborted) down();
    signal?.addEventListener("abort", down);
    return () => signal?.removeEventListener("abort", down);
  },
);
const pool = createMachine({
  initial: "free",
  states: {
    free: { on: { hold: "lent" } },
    lent: {
      invoke: { src: monitor, input: ({ event }) => event.reply },
      on: { down: "free" },
    },
  },
});

for (const kind of ["has a name", "has a key and moves"]) {
  Deno.test(`an open ask tells a pool that ${kind} when its holder's node dies`, async () => {
    await using all = new Nodes();
    const isNamed = kind === "has a name", other = await all.start();
    const find = (at: any) =>
      isNamed ? at.actor("pool") : at.actor("room", "1");
    let node = isNamed ? await all.start() : await all.host(pool);
    if (isNamed) node.spawn("pool", pool);
    const hold = fromPromise(({ self, signal }) =>
      find(nodeOf(self)).ask({ type: "hold" }, { timeoutMs: Infinity, signal })
    );
    await all.pass(3_000);
    other.spawn("holder", createMachine({ invoke: { src: hold } }));
    await all.pass(1_000);
    if (!isNamed) node = await handOver(all, node, pool);
    const state = async () =>
      (await all.settle<any>(find(node).snapshot())).value;
    await all.pass(50_000);
    assert.equal(await state(), "lent");
    all.sim.network.host("10.0.0.1").kill();
    await all.pass(5_000);
    assert.equal(await state(), "free");
  });
}

Deno.test("a reference reaches the next actor with its key, although a child of the deleted one has held an equal reference", async () => {
  await using all = new SavingNodes();
  const { node, find } = await withActor(
    all,
    createMachine({
      context: { notes: 0 },
      initial: "empty",
      on: {
        note: {
          actions: assign({ notes: ({ context }) => context.notes + 1 }),
        },
      },
      states: {
        empty: { on: { add: "filled" } },
        filled: {
          invoke: {
            src: fromDurable("item"),
            input: ({ self }) => ({ root: self }),
          },
        },
      },
    }),
    {},
  );
  node.host("item", createMachine({ context: ({ input }: any) => input }));
  const cart = find(node),
    mailer = node.spawn(
      "mailer",
      createMachine({
        on: {
          keep: { actions: assign({ to: ({ event }) => event.to }) },
          mail: { actions: ({ context }) => context.to.send({ type: "note" }) },
        },
      }),
    );
  await all.settle(mailer.ask({ type: "keep", to: cart.ref }));
  await all.settle(cart.ask({ type: "add" }));
  await all.pass(1_000);
  await all.settle(cart.delete());
  await all.settle(cart.create());
  await all.settle(mailer.ask({ type: "mail" }));
  await all.pass(1_000);
  assert.equal((await all.settle<any>(cart.snapshot())).context.notes, 1);
});
