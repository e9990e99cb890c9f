/**
 * What a store keeps of events and of deleted actors, unless the program asks for more.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, postpone, type Reply, reply, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromPromise } from "xstate";
import { readRefused } from "../../src/durable/operate/refused.ts";
import { Replicas } from "./replicas.ts";

const DAY_MS = 86_400_000, password = "open-sesame";

const member = createMachine({
  context: { length: 0 },
  initial: "new",
  states: {
    new: {
      on: {
        login: postpone,
        ignored: { actions: () => {} },
        register: {
          target: "checking",
          actions: assign({ length: ({ event }) => event.password.length }),
        },
      },
    },
    checking: {
      on: { login: postpone },
      invoke: {
        src: fromPromise(() => Promise.resolve({ password })),
        onDone: "known",
      },
    },
    known: {
      on: {
        login: { actions: () => {} },
        ping: { actions: () => {} },
        bad: { actions: assign(() => assert.fail("No such plan")) },
      },
    },
  },
});

/** Sends the password in each way in which an event can arrive, and returns the history, oldest first. */
async function historyIn(store: MemoryStore) {
  await using all = new Replicas();
  const node = await all.start(store), { sim } = all;
  node.host("member", member);
  const ann = node.actor("member", "ann");
  ann.send({ type: "login", password });
  await sim.settle(ann.ask({ type: "register", password }));
  for (const type of ["ignored", "bad"]) {
    await sim.settle(ann.enqueue({ type, password }));
  }
  await sim.advanceAsync(5_000);
  await sim.settle(ann.ask({ type: "ping" }));
  return (await store.history("member/ann", { limit: 99 })).toReversed();
}

Deno.test("the history has no payloads, and marks the events that had one", async () => {
  const store = new MemoryStore(), steps = await historyIn(store);
  assert.doesNotMatch(
    JSON.stringify([steps, await store.load("member/ann")]),
    /sesame/,
  );
  assert.deepEqual(
    steps.map(({ event, lacksPayload }) => [JSON.parse(event), lacksPayload]),
    [
      [{ type: "xstate.init" }, undefined],
      [{ type: "register" }, true],
      [{ type: "xstate.promise.resolve" }, true],
      [{ type: "login" }, true],
      [{ type: "ignored" }, true],
      [
        { type: "rookery.refused", name: "bad", error: "No such plan" },
        undefined,
      ],
      [{ type: "ping" }, undefined],
    ],
  );
  const [head] = await store.findRefused({
    name: "member",
    after: { id: "", key: "" },
    limit: 9,
  });
  const [refused] = await readRefused(store, [head!]);
  assert.deepEqual(refused!.event, { type: "bad", password });
});

Deno.test("with historyPayloads, the history has whole events", async () => {
  const steps = await historyIn(new MemoryStore({ historyPayloads: true }));
  assert.equal(steps.filter(({ event }) => event.includes(password)).length, 4);
  assert.deepEqual(steps.filter(({ lacksPayload }) => lacksPayload), []);
});

const invitation = createMachine({
  types: {} as {
    context: { code: string };
    events: { type: "show"; reply: Reply<string> };
  },
  context: () => ({ code: crypto.randomUUID() }),
  on: { show: { actions: reply(({ context }) => context.code) } },
});

const saved = { store: { everyMs: 1_000 } };
const types = {
  durable: {},
  saved,
  kept: { keepIdsMs: 200 * DAY_MS },
  forever: { forgetDeletedAfterMs: Infinity },
  savedForever: { ...saved, forgetDeletedAfterMs: Infinity },
};

Deno.test("a deleted actor's key goes after 90 days, or after keepIdsMs, and other actors stay", async () => {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const names = Object.keys(types);
  let day = 0;
  async function on<Result>(
    wanted: number,
    use: (node: Node) => Promise<Result>,
  ): Promise<Result> {
    await sim.advanceAsync((wanted - day) * DAY_MS);
    day = wanted;
    const settings = { topologies: {}, warnings: false, durable: { store } };
    const node = await sim.settle(
      startNode(settings, sim.host(`10.0.0.${day + 1}`)),
    );
    for (const [name, options] of Object.entries(types)) {
      node.host(name, invitation, options);
    }
    await sim.advanceAsync(180_000);
    const result = await sim.settle(use(node));
    await sim.settle(node.stop());
    return result;
  }
  const codes = (node: Node, key = "ann") =>
    Promise.all(
      names.map((name) => node.actor(name, key).ask({ type: "show" })),
    );
  const withKey = async () => {
    const rows = await Promise.all(names.map((it) => store.load(`${it}/bob`)));
    return names.filter((_, at) => rows[at]);
  };
  const first = await on(0, async (node) => {
    await codes(node, "bob");
    for (const name of names) await node.actor(name, "bob").delete();
    return await codes(node);
  });
  assert.deepEqual(await on(89, withKey), names);
  assert.deepEqual(await on(91, withKey), ["kept", "forever", "savedForever"]);
  assert.deepEqual(await on(201, withKey), ["forever", "savedForever"]);
  assert.deepEqual(await on(202, codes), first);
});
