// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as v from "valibot";
import { assign, createMachine } from "xstate";
import { serve } from "rookery/serve";
import { observedCluster } from "../support/observed_cluster.ts";
import { follow, served } from "./world.ts";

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
  await using world = await served({}, { presence: ({ caller }) => caller });
  const seen = follow(world.client().actor("account", "1"));
  await world.pass();
  assert(seen.includes("internal"));
  assert.match(
    String(world.errors[0]),
    /Cannot serve account\/1 with presence: it is durable.*store: false/,
  );
});
