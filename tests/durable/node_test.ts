import assert from "node:assert/strict";
import { type ByKey, type Node, type Reply, reply } from "rookery";
import * as v from "valibot";
import { MemoryStore } from "rookery/durable";
import { type AnyActorRef, assign, createMachine, sendTo, setup } from "xstate";
import type { NodeSettings } from "../../src/protocol/settings/node.ts";
import type { SimHost } from "../../src/sim/mod.ts";
import { type Cluster, cluster } from "../support/sim_cluster.ts";
import { connecting, eventsOf, isMesh } from "../support/sim_distribution.ts";

const account = setup({
  types: {
    context: {} as { owner: string; cents: number; peer?: AnyActorRef },
    input: {} as { owner: string },
    events: {} as
      | { type: "deposit"; cents: number }
      | { type: "withdraw"; cents: number; reply: Reply<number> }
      | { type: "meet"; peer: AnyActorRef }
      | { type: "give"; cents: number }
      | { type: "close" },
  },
}).createMachine({
  context: ({ input }) => ({ owner: input.owner, cents: 0 }),
  initial: "open",
  states: {
    open: {
      on: {
        deposit: {
          actions: assign({
            cents: ({ context, event }) => context.cents + event.cents,
          }),
        },
        withdraw: {
          actions: [
            assign({
              cents: ({ context, event }) => {
                if (context.cents >= event.cents) {
                  return context.cents - event.cents;
                }
                throw new RangeError(`only ${context.cents} left`);
              },
            }),
            reply(({ context }) => context.cents),
          ],
        },
        meet: { actions: assign({ peer: ({ event }) => event.peer }) },
        give: {
          actions: sendTo(({ context }) => context.peer!, ({ event }) => ({
            type: "deposit",
            cents: event.cents,
          })),
        },
        close: "closed",
      },
    },
    closed: { type: "final" },
  },
});

interface Actors {
  account: ByKey<typeof account>;
}

const input = (owner: string) => ({ owner });

/** Connected nodes with a common store. The last one doesn't host accounts. */
async function hosting(
  count: number,
  store = new MemoryStore(),
): Promise<Cluster> {
  const durable = { store };
  const settings: NodeSettings = { ...connecting(), durable };
  const joined = await cluster(count, { seed: 1 }, settings);
  assert.ok(joined.sim.runUntil(() => isMesh(joined), 20_000), "no mesh");
  for (const { node } of joined.members.slice(0, -1)) {
    node.host("account", account, { input });
  }
  await joined.sim.advanceAsync(100);
  return joined;
}

Deno.test("any node calls durable actors by type and key", async () => {
  await using joined = await hosting(3);
  const { sim, members: [a, , c] } = joined;
  for (let key = 0; key < 8; key++) {
    const actor = c.node.actor("account", `${key}`);
    const after = await sim.settle(actor.ask({ type: "deposit", cents: 5 }));
    assert.deepEqual(after.context, { owner: `${key}`, cents: 5 });
    assert.ok(after.matches("open"));
    const same = a.node.actor("account", `${key}`);
    const left = await sim.settle(same.ask({ type: "withdraw", cents: 2 }));
    assert.equal(left, 3);
    assert.equal((await sim.settle(actor.snapshot())).context.cents, 3);
  }
});

Deno.test("the error of a durable actor reaches the caller", async () => {
  await using joined = await hosting(2);
  const { sim, members: [, b] } = joined;
  const actor = b.node.actor("account", "eve");
  const withdrawn = actor.ask({ type: "withdraw", cents: 2 });
  await assert.rejects(sim.settle(withdrawn), new RangeError("only 0 left"));
  await sim.settle(actor.ask({ type: "close" }));
  await assert.rejects(
    sim.settle(actor.ask({ type: "deposit", cents: 1 })),
    /account\/eve finished before it replied to "deposit"/,
  );
  const unknown = b.node.actor("unknown", "1").ask({ type: "x" });
  await assert.rejects(
    sim.settle(unknown),
    /No connected node hosts unknown \(waited 10000 ms\)/,
  );
});

Deno.test("subscribers see changes that other nodes make, and waitFor waits for one", async () => {
  await using joined = await hosting(3);
  const { sim, members: [a, , c] } = joined;
  const seen: number[] = [];
  const subscription = c.node.actor("account", "eve")
    .subscribe(({ context }) => seen.push(context.cents));
  const rich = c.node.actor("account", "eve")
    .waitFor(({ context }) => context.cents >= 3, { timeoutMs: 60_000 });
  await sim.advanceAsync(100);
  for (let round = 0; round < 3; round++) {
    const deposit = { type: "deposit", cents: 1 } as const;
    await sim.settle(a.node.actor("account", "eve").ask(deposit));
    await sim.advanceAsync(7_000);
  }
  assert.equal((await sim.settle(rich)).context.cents, 3);
  assert.deepEqual(seen, [0, 1, 2, 3]);
  subscription.unsubscribe();
});

Deno.test("waitFor may begin before the actor exists, and doesn't create it", async () => {
  let loads = 0;
  class CountingStore extends MemoryStore {
    override load(id: string) {
      loads++;
      return super.load(id);
    }
  }
  await using joined = await hosting(2, new CountingStore());
  const { sim, members: [a, b] } = joined;
  const paid = b.node.actor("account", "eve")
    .waitFor(({ context }) => context.cents > 0, { timeoutMs: 60_000 });
  await sim.advanceAsync(20_000);
  assert.ok(loads < 50, `${loads} reads of the store`);
  a.node.actor("account", "eve").send({ type: "deposit", cents: 1 });
  assert.equal((await sim.settle(paid)).context.cents, 1);
});

Deno.test("a durable actor sends to another one that it knows by reference", async () => {
  await using joined = await hosting(3);
  const { sim, members: [a, , c] } = joined;
  const eve = a.node.actor("account", "eve");
  const bob = c.node.actor("account", "bob");
  await sim.settle(eve.ask({ type: "meet", peer: bob.ref }));
  eve.send({ type: "give", cents: 7 });
  eve.send({ type: "give", cents: 1 });
  const paid = bob.waitFor(({ context }) => context.cents === 8);
  await sim.settle(paid);
});

Deno.test("any node deletes a durable actor, and its subscribers see the next one", async () => {
  await using joined = await hosting(3);
  const { sim, members: [a, , c] } = joined;
  const eve = c.node.actor("account", "eve");
  const deposit = { type: "deposit", cents: 5 } as const;
  await sim.settle(a.node.actor("account", "eve").ask(deposit, { id: "x" }));
  const seen: number[] = [];
  const subscription = eve.subscribe(({ context }) => seen.push(context.cents));
  await sim.advanceAsync(100);
  await sim.settle(eve.delete());
  await sim.settle(eve.ask({ type: "deposit", cents: 2 }));
  await sim.advanceAsync(100);
  assert.deepEqual(seen, [5, 0, 2]);
  subscription.unsubscribe();
  await assert.rejects(
    sim.settle(eve.ask(deposit, { id: "x" })),
    /account\/eve was deleted after it had processed "deposit"/,
  );
  await sim.settle(eve.delete());
  await sim.settle(c.node.actor("account", "never").delete());
});

Deno.test("another node continues the actors of a node that stops, within 100 ms", async () => {
  await using joined = await hosting(3);
  const { sim, members: [a, b, c] } = joined;
  const actors = Array.from(
    { length: 10 },
    (_, key) => c.node.actor("account", `${key}`),
  );
  const deposit = { type: "deposit", cents: 1 } as const;
  for (const actor of actors) await sim.settle(actor.ask(deposit));
  const startedAtMs = sim.clock.nowMs();
  const stopped = a.node.stop();
  const asked = actors.map((actor) => actor.ask(deposit));
  const after = await sim.settle(Promise.all(asked));
  assert.ok(sim.clock.nowMs() - startedAtMs <= 100);
  assert.ok(after.every(({ context }) => context.cents === 2));
  await sim.settle(stopped);
  assert.deepEqual(eventsOf(b, "actor_crashed"), []);
});

Deno.test("after `kill -9` of a node, another one answers its callers within 2 s", async () => {
  assert.ok(await failover((host) => host.kill()) <= 2_000);
});

Deno.test("after a host has vanished, another node answers its callers within 5 s", async () => {
  assert.ok(await failover((host) => host.setInterface("down")) <= 5_000);
});

/** How long callers wait while a node fails, in ms. */
async function failover(fail: (host: SimHost) => void): Promise<number> {
  await using joined = await hosting(3);
  const { sim, members: [a, , c] } = joined;
  const actors = Array.from(
    { length: 10 },
    (_, key) => c.node.actor("account", `${key}`),
  );
  const deposit = { type: "deposit", cents: 1 } as const;
  for (const actor of actors) await sim.settle(actor.ask(deposit));
  const startedAtMs = sim.clock.nowMs();
  const asked = actors.map((actor) => actor.ask(deposit));
  fail(a.host);
  const after = await sim.settle(Promise.all(asked));
  assert.ok(after.every(({ context }) => context.cents === 2));
  return sim.clock.nowMs() - startedAtMs;
}

Deno.test("nodes with an old version keep its actors available during a deployment", async () => {
  const durable = { store: new MemoryStore() };
  await using joined = await cluster(
    2,
    { seed: 1 },
    { ...connecting(), durable },
  );
  const { sim, members: [a, b] } = joined;
  assert.ok(sim.runUntil(() => isMesh(joined), 20_000), "no mesh");
  const door = (state: string) =>
    createMachine({
      initial: state,
      states: { [state]: {} },
      on: { knock: { actions: () => {} } },
    });
  a.node.host("door", door("shut"));
  await sim.advanceAsync(100);
  const knockAll = async () => {
    for (let key = 0; key < 8; key++) {
      const knocked = b.node.actor("door", `${key}`).ask({ type: "knock" });
      assert.equal((await sim.settle(knocked)).value, "shut");
    }
  };
  await knockAll();
  b.node.host("door", door("closed"));
  await sim.advanceAsync(100);
  await knockAll();
  assert.deepEqual(eventsOf(b, "actor_crashed"), []);
});

Deno.test("a machine that can't be stored, or a missing store, is refused", async () => {
  await using joined = await cluster(1, { seed: 1 });
  const [{ node }] = joined.members;
  assert.throws(
    () => node.host("m", createMachine({ entry: "ship" })),
    /The machine of m can't be stored:\n- .*entry: the action "ship" is not/,
  );
  assert.throws(
    () => node.host("m", createMachine({})),
    /Cannot host durable actors without a store/,
  );
  assert.throws(() => node.actor("m", "\0"), /characters, without NUL/);
  assert.throws(() => node.actor("m", ""), /Invalid key "": use 1 to 510/);
});

/** Checked by the compiler, never run. */
export function types(node: Node<Actors & { counter: { type: "add" } }>) {
  node.host("account", account, { input });
  const owner = v.object({ owner: v.string(), cents: v.number() });
  node.host("account", account, { input, context: owner });
  const close = v.object({ type: v.literal("close") });
  node.host("account", account, { input, accepts: close });
  // @ts-expect-error The machine has no such event.
  node.host("account", account, { input, accepts: owner });
  // @ts-expect-error The machine needs an input.
  node.host("account", account);
  // @ts-expect-error The machine has other events.
  node.host("account", createMachine({}), {});
  // @ts-expect-error It has no key.
  node.actor("counter", "1");
  // @ts-expect-error The key is missing.
  node.actor("account");
  // @ts-expect-error The field has another type.
  void node.actor("account", "1").ask({ type: "deposit", cents: "1" });
  node.actor("account", "1").ask({ type: "withdraw", cents: 1 }, { id: "x" })
    .then((left) => left satisfies number);
}
