import assert from "node:assert/strict";
import { connect } from "rookery/client";
import { fromDurable, MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine, fromPromise, setup } from "xstate";
import "../../../src/inspector/node/inspector.ts";
import { RemoteSource } from "../../../src/inspector/node/remote_source.ts";
import { inspectorProcess } from "../../../src/inspector/node/request.ts";
import type {
  DurableActor,
  DurableDetail,
  DurableRequest,
  DurableType,
} from "../../../src/inspector/watch/durable.ts";
import type { Frame } from "../../../src/inspector/watch/frame.ts";
import type {
  KeyCrashReport,
  KeyHost,
  LiveKey,
} from "../../../src/inspector/watch/keyed.ts";
import type { Preview } from "../../../src/inspector/watch/source.ts";
import { cluster, type Member } from "../../support/sim_cluster.ts";
import { connecting } from "../../support/sim_distribution.ts";

const room = setup({
  actions: {
    fall: () => {
      throw new Error("no such square");
    },
  },
}).createMachine({
  id: "room",
  context: { moves: 0 },
  initial: "open",
  states: { open: { on: { close: "closed" } }, closed: {} },
  on: {
    move: {
      actions: assign({ moves: ({ context }) => context.moves + 1 }),
    },
    jump: [
      { guard: ({ event }) => event.to > 9, actions: "fall" },
      { actions: () => {} },
    ],
  },
});

/** Three nodes with one store. The first is the one whose inspector is asked, and hosts nothing. */
async function viewed() {
  const joined = await cluster(
    3,
    { seed: 1 },
    { ...connecting(), durable: { store: new MemoryStore() } },
  );
  const { sim, members } = joined, [viewer] = members;
  await sim.advanceAsync(5_000);
  const sourceOf = ({ name: node }: Member) =>
    new RemoteSource({
      node,
      call: (request) =>
        viewer.node.erlang.actor({ name: inspectorProcess, node })
          .call(request, { timeoutMs: 20_000 }),
    });
  const source = sourceOf(viewer);
  const ask = <Answer>(request: DurableRequest) =>
    sim.settle(source.durable(request)) as Promise<Answer>;
  return {
    sim,
    members,
    source,
    sourceOf,
    ask,
    types: () =>
      ask<DurableType[]>({ what: "types", withKeyed: true, inCluster: true }),
    async host(hosting: (node: Member["node"]) => void) {
      for (const { node } of members.slice(1)) hosting(node);
      await sim.advanceAsync(5_000);
    },
    async [Symbol.asyncDispose]() {
      await sim.settle(Promise.all(members.map(({ node }) => node.stop())));
    },
  };
}

Deno.test("a node that hosts nothing lists the types of its cluster, and shows and changes their actors", async () => {
  await using nodes = await viewed();
  const { sim, members: [viewer, second, third], ask, source } = nodes;
  // Its chart has the key that the other nodes use for theirs.
  viewer.node.spawn("lamp", createMachine({ id: "room" }));
  await sim.settle(source.overview());
  await nodes.host((node) => {
    node.host("room", room, { store: false });
    node.host("order", room);
  });
  for (const type of ["room", "order"]) {
    await ask({ what: "send", id: `${type}/1`, event: { type: "move" } });
  }
  const types = await nodes.types();
  assert.deepEqual(
    types.map((
      type,
    ) => [type.name, type.isRemote, type.keyCount ?? type.counts[0]!.count]),
    [["order", true, 1], ["room", true, 1]],
  );
  const order = await ask<DurableDetail>({ what: "actor", id: "order/1" });
  for (const { chart } of [...types, order]) {
    assert.equal((await sim.settle(source.chart(chart!)))!.states.length, 2);
  }
  const key = await ask<LiveKey>({ what: "key", id: "room/1" });
  assert.deepEqual(
    [order.context, key.detail.context],
    [{ moves: 1 }, { moves: 1 }],
  );
  const close = {
    what: "preview",
    id: "room/1",
    event: { type: "close" },
  } as const;
  assert.equal((await ask<Preview>(close)).value, "closed");
  assert.equal(await ask({ what: "actor", id: "order/2" }), null);
  assert.deepEqual(await ask({ what: "types" }), []);
  const durable = await ask<DurableType[]>({ what: "types", inCluster: true });
  assert.deepEqual(durable.map(({ name }) => name), ["order"]);

  viewer.node.host("order", room);
  second.host.setInterface("down");
  assert.deepEqual(
    (await nodes.types()).map((
      { name, isRemote, problem },
    ) => [name, isRemote, problem]),
    [["order", undefined, undefined], ["room", true, undefined]],
  );
  third.host.setInterface("down");
  const { name, keyCount, problem } = (await nodes.types())[1]!;
  assert.deepEqual([name, keyCount], ["room", 0]);
  assert(problem!.startsWith(third.name), problem);
});

Deno.test("a node that hosts nothing lists the saves of keys that have left the memory", async () => {
  await using nodes = await viewed();
  const { sim, members: [{ node }], ask } = nodes;
  await nodes.host((node) => {
    node.host("board", room, { store: { everyMs: 100 }, idleMs: 1_000 });
    node.host("room", room, { store: false });
  });
  await sim.settle(node.actor("board", "1").ask({ type: "move" }));
  const changedAtMs = sim.clock.wallMs();
  await sim.advanceAsync(60_000);
  assert.deepEqual(
    (await nodes.types()).map((type) => [type.keyCount, type.isSaved]),
    [[0, true], [0, undefined]],
  );
  const [save] = await ask<DurableActor[]>({ what: "list", type: "board" });
  assert.equal(save!.id, "board/1");
  assert(Math.abs(save!.changedAtMs - changedAtMs) < 200);
  // The page asks this when it opens a link, before it knows the types.
  const host = nodes.sourceOf(nodes.members[1]);
  await sim.settle(host.durable({ what: "actor", id: "board/1" }));
  assert.equal((await nodes.types())[0]!.keyCount, 0);
});

Deno.test("the inspector shows a key's crashes from before anyone watched the key", async () => {
  await using nodes = await viewed();
  const { sim, members: [{ node }], ask } = nodes;
  const input = (key: string) => assert.notEqual(key, "void", "no such room");
  await nodes.host((node) => node.host("room", room, { store: false, input }));
  const send = (key: string, event: { type: string; to?: number }) =>
    sim.settle(node.actor("room", key).ask(event));
  await send("attic", { type: "move" });
  await assert.rejects(send("attic", { type: "jump", to: 10 }), /square/);
  await assert.rejects(send("void", { type: "move" }), /no such room/);
  assert.equal(await ask({ what: "key", id: "room/attic" }), null);
  const crashesOf = (id: string) =>
    ask<KeyCrashReport[]>({ what: "crashes", id });
  assert.deepEqual(
    (await crashesOf("room/attic")).map((
      crash,
    ) => [
      crash.value,
      crash.context,
      crash.event,
      crash.causes,
      crash.action?.name,
    ]),
    [["open", { moves: 1 }, { type: "jump", payload: { to: 10 } }, [
      "no such square",
    ], "fall"]],
  );
  assert.match((await crashesOf("room/void"))[0]!.causes[0]!, /no such room/);
  assert.deepEqual(await crashesOf("room/att"), []);
  const hosts = await ask<KeyHost[]>({
    what: "keys",
    type: "room",
    keyPrefix: "att",
  });
  assert.deepEqual(
    hosts.flatMap(({ crashes = [] }) => crashes).map((
      { key, error },
    ) => [key, error]),
    [["attic", "no such square"]],
  );
  assert.equal((await nodes.types())[0]!.crashes!.count, 2);
  // A report that had read `reply` would have made this a type of requests.
  assert.equal((await send("attic", { type: "jump", to: 1 })).value, "open");
});

Deno.test("the pages of a key are counted on all nodes that serve it", async () => {
  await using nodes = await viewed();
  const { sim, members: [viewer, second, third], ask } = nodes;
  await nodes.host((node) => node.host("room", room, { store: false }));
  const pages = [viewer, second, second].map(({ node }) => {
    const api = serve(
      node as never,
      { room: { events: [], authorize: () => true, view: () => ({}) } },
      { clock: sim.clock },
    );
    const open = (key: string) =>
      connect("http://shop/api", {
        clock: sim.clock,
        fetch: (url, init) => api(new Request(url, init)),
      }).actor("room", key).subscribe(() => {});
    return { api, all: [open("hall"), open("attic")] };
  });
  await sim.advanceAsync(1_000);
  const count = () => ask({ what: "pages", id: "room/hall" });
  assert.deepEqual(await count(), { count: 3 });
  pages[1]!.all[0]!.unsubscribe();
  await sim.advanceAsync(2_000);
  assert.deepEqual(await count(), { count: 2 });
  third.host.setInterface("down");
  assert.deepEqual(await count(), {
    count: 2,
    isPartial: true,
    unanswered: [third.name],
  });
  for (const { api, all } of pages) {
    for (const one of all) one.unsubscribe();
    api.close();
  }
});

Deno.test("a node that has stopped is told from one that is lost", async () => {
  await using nodes = await viewed();
  const { sim, members: [viewer, second, third], source } = nodes;
  const viewing = await sim.settle(source.open());
  const factsNow = async () => {
    for (let frames = 0; frames < 100; frames++) {
      const { facts } = JSON.parse(
        (await sim.settle(viewing.next()))!,
      ) as Frame;
      if (facts?.connections.length === viewer.node.nodes().length) {
        return facts;
      }
    }
  };
  assert.deepEqual((await factsNow())!.stopped, []);
  await sim.advanceAsync(100);
  await sim.settle(second.node.stop());
  third.host.kill();
  await sim.advanceAsync(100);
  assert.deepEqual((await factsNow())!.stopped, [second.name]);
  viewing.close();
});

Deno.test("actors that a stuck descendant holds up are counted and listed, once each", async () => {
  await using nodes = await viewed();
  const { sim, members: [{ node }], ask } = nodes;
  const mail = fromPromise(() => Promise.reject(new Error("busy")));
  const below = (type: string) =>
    setup({ actors: { below: fromDurable(type) } }).createMachine({
      initial: "waiting",
      states: { waiting: { invoke: [{ src: "below" }, { src: "below" }] } },
    });
  await nodes.host((node) => {
    node.host("order", below("ship"));
    node.host("ship", below("mail"));
    node.host(
      "mail",
      setup({ actors: { mail } }).createMachine({ invoke: { src: "mail" } }),
      { work: { mail: { attempts: 1 } } },
    );
    node.host("visit", below("room"));
    node.host("room", room);
  });
  for (const [type, key] of [["order", "1"], ["order", "2"], ["visit", "1"]]) {
    await sim.settle(node.actor(type!, key!).create());
  }
  await sim.advanceAsync(5_000);
  assert.deepEqual(
    (await nodes.types()).map((
      { name, counts: [group] },
    ) => [name, group!.count, group!.heldUp]),
    [
      ["mail", 8, undefined],
      ["order", 2, 2],
      ["room", 2, undefined],
      ["ship", 4, 4],
      ["visit", 1, undefined],
    ],
  );
  const stuck = async (more: object) =>
    (await ask<DurableActor[]>({
      what: "list",
      type: "order",
      status: "parked",
      orFailing: true,
      orHeldUp: true,
      ...more,
    })).map(({ id }) => id);
  assert.deepEqual(await stuck({ values: ["waiting"] }), [
    "order/1",
    "order/2",
  ]);
  assert.deepEqual(await stuck({ keyPrefix: "1" }), ["order/1"]);
  assert.deepEqual(await stuck({ after: "order/1" }), ["order/2"]);
  for (
    const more of [{ orHeldUp: false }, { values: ["x"] }, { values: ["wait"] }]
  ) {
    assert.deepEqual(await stuck(more), []);
  }
});

Deno.test("a count of keys names the host that hasn't answered, also on a node that hosts nothing", async () => {
  await using nodes = await viewed();
  const { sim, members: [viewer, second, third] } = nodes;
  await nodes.host((node) => node.host("room", room, { store: false }));
  await sim.settle(
    Promise.all(
      Array.from(
        { length: 30 },
        (_, key) => viewer.node.actor("room", `${key}`).snapshot(),
      ),
    ),
  );
  const counted = async () =>
    (await nodes.types()).map((it) => [it.keyCount, it.unanswered]);
  assert.deepEqual(await counted(), [[30, undefined]]);
  third.host.setInterface("down");
  assert.deepEqual(await counted(), [[second.node.keyed!.count("room"), [
    third.name,
  ]]]);
});
