// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as v from "valibot";
import { assign, createMachine, emit } from "xstate";
import type { Node } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { observedCluster } from "../support/observed_cluster.ts";
import { served } from "./world.ts";

function room(lists: unknown[][]) {
  return createMachine({
    context: { present: [] },
    on: {
      "rookery.presence": {
        actions: assign(({ event: { present } }: any) => {
          lists.push(present);
          return { present };
        }),
      },
      crash: {
        actions: () => {
          throw new Error("crash");
        },
      },
    },
  });
}

async function rooms(changes: object = {}) {
  const lists: unknown[][] = [];
  const world = await observedCluster(1, 3, {
    room: {
      spawned: true,
      events: ["move"],
      authorize: ({ caller }: any) => caller !== "eve",
      view: ({ context }: any) => context,
      presence: ({ caller }: any) => caller === "guest" ? undefined : caller,
      ...changes,
    },
  });
  const accepts = v.object({ type: v.picklist(["move", "crash"]) });
  const spawn = (at: number) =>
    world.servers[at]!.node.spawn("room", room(lists), { accepts } as any);
  async function enter(user: string, at = 1) {
    const page = world.page(user, () => world.servers[at]!);
    const actor = page.client.actor("room");
    const { unsubscribe } = actor.subscribe({});
    await world.pass(50);
    return Object.assign(page, { actor, leave: unsubscribe });
  }
  return { ...world, lists, enter, spawn, own: spawn(0) };
}

Deno.test("an actor gets the whole list of its subscribers after each change", async () => {
  await using world = await rooms();
  const { lists, enter, pass } = world;
  const ann = await enter("ann"), bob = await enter("bob", 2);
  const tab = await enter("ann", 2);
  await enter("guest");
  await enter("eve");
  await world.sim.settle(world.page("cay").client.actor("room").snapshot());
  assert.deepEqual(ann.actor.getSnapshot().present, ["ann", "bob"]);
  ann.leave();
  await pass(60_000);
  assert.deepEqual(lists.splice(0), [["ann"], ["ann", "bob"]]);
  tab.leave();
  await pass(7_400);
  assert.deepEqual(lists, []);
  await pass(2_800);
  assert.deepEqual(lists.splice(0), [["bob"]]);
  bob.client.close();
  await pass(60_000);
  assert.deepEqual(lists, [[]]);
  assert.deepEqual(world.errors, []);
});

Deno.test("a restarted actor gets the list at once, and one of two with a name keeps its own", async () => {
  await using world = await rooms();
  const { lists, enter, pass } = world;
  await enter("ann");
  await enter("bob");
  lists.length = 0;
  world.own.send({ type: "crash" });
  await pass(50);
  assert.deepEqual(lists.splice(0), [["ann", "bob"]]);
  world.spawn(2);
  await pass(40_000);
  assert.deepEqual(lists, []);
  world.own.stop();
  await pass(50);
  assert.deepEqual(lists, [["ann", "bob"]]);
});

Deno.test("the id follows the caller when a stream is authorized again", async () => {
  let id = 1;
  await using world = await rooms({ presence: () => id });
  await world.enter("ann");
  id = 2;
  await world.pass(75_000);
  assert.deepEqual(world.lists, [[1], [1, 2], [2]]);
});

Deno.test("pages can't send the event of presence", async () => {
  await using world = await rooms();
  const { actor } = await world.enter("ann");
  const event = { type: "rookery.presence", present: ["eve"] };
  await assert.rejects(world.sim.settle(actor.send(event)), {
    code: "forbidden",
  });
  const spec = { spawned: true, authorize: () => true, view: () => ({}) };
  assert.throws(
    () =>
      serve(world.servers[0]!.node, {
        room: { ...spec, events: [event.type], presence: "id" },
      } as never),
    /can't be rookery.presence[^]*presence: must be a function/,
  );
});

Deno.test("an id that is no short text or number fails the subscription, and the log says why", async () => {
  let id: unknown;
  await using world = await rooms({ presence: () => id });
  for (id of [{}, null, NaN, "x".repeat(256), Promise.resolve("ann")]) {
    const { actor, leave } = await world.enter("ann");
    assert.equal(actor.error.code, "internal");
    assert.match(String(world.errors.pop()), /presence must return a number/);
    leave();
  }
  id = "x".repeat(255);
  await world.enter("ann");
  assert.deepEqual(world.lists, [[id]]);
});

Deno.test("presence for a durable type is an error that says what to do", async () => {
  await using world = await served();
  const { all, nodes: [node] } = world, errors: unknown[] = [];
  const spec = {
    events: [],
    authorize: () => true,
    view: () => ({}),
    presence: () => "ann",
  };
  assert.throws(
    () => serve(node, { account: spec }),
    /Cannot serve account with presence: it is durable.*store: false/,
  );
  const { clock } = all.sim.host("10.0.0.9");
  const api = serve(node as Node<any>, { later: spec } as never, {
    clock,
    onError: (error) => errors.push(error),
  });
  (node as Node<any>).host("later", room([]));
  const client: any = connect("http://localhost/api", {
    clock,
    fetch: (url, init) => api(new Request(url, init)),
  });
  const codes: string[] = [];
  client.actor("later", "1").subscribe({
    error: ({ code }: any) => codes.push(code),
  });
  await world.pass();
  client.close();
  assert.equal(codes[0], "internal");
  assert.match(String(errors[0]), /Cannot serve later\/1 with presence/);
});

Deno.test("a move changes nothing for a page, even if the actor takes no messages for longer than a report holds", async () => {
  const lists: unknown[][] = [];
  const machine = createMachine({
    context: { n: 0 },
    on: {
      "rookery.presence": {
        actions: ({ event }: any) => lists.push(event.present),
      },
      // An open request delays the move.
      wait: { actions: ({ event }: any) => event.reply },
      say: {
        actions: [
          assign({ n: ({ context }) => context.n + 1 }),
          emit(({ context }) => ({ type: "said", n: context.n })),
        ],
      },
    },
  });
  await using world = await observedCluster(
    1,
    3,
    {
      room: {
        events: ["say"],
        authorize: () => true,
        view: {
          snapshot: ({ context }: any) => context,
          emitted: { said: ({ n }: any) => ({ n }) },
        },
        presence: ({ caller }: any) => caller,
      },
    },
    { drain_ms: 20_000 },
  );
  const { servers: [first, second, web], pass, sim } = world;
  const host = ({ node }: any) => node.host("room", machine, { store: false });
  host(first);
  await pass(7_000);
  const actor = world.page("ann", () => web!).client.actor("room", "1");
  const own = web!.node.actor("room", "1"), got: unknown[] = [];
  const note = (kind: string) => (value: any) =>
    got.push(`${kind} ${(value.context ?? value).n ?? value.code}`);
  actor.subscribe({ error: note("error") });
  own.subscribe(note("snapshot"));
  actor.on("said", note("said"), { onMissed: () => got.push("missed") });
  await pass(100);
  await sim.settle(actor.send({ type: "say" }));
  own.ask({ type: "wait" }, { timeoutMs: 60_000 }).catch(() => {});
  await pass(100);
  host(second);
  await pass(7_000);
  const startMs = world.nowMs();
  await sim.settle(first!.node.stop());
  assert(world.nowMs() - startMs > 15_000);
  await sim.settle(actor.send({ type: "say" }));
  await pass(30_000);
  assert.deepEqual(lists, [["ann"]]);
  assert.deepEqual(got.sort(), [
    "said 1",
    "said 2",
    "snapshot 0",
    "snapshot 1",
    "snapshot 2",
  ]);
});
