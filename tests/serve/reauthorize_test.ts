// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { reauthorize } from "rookery/serve";
import { openSocket, target } from "./raw_client.ts";
import { room } from "./room.ts";

const stream = { revision: 4, subscriptions: [target] };

/** Two servers, and a third node without a handler. `identify` reads its store at once, and returns 100 ms later. */
async function cluster() {
  const roles = new Map([["7", "admin"], ["8", "admin"]]),
    lookups: string[] = [];
  const storage = new AsyncLocalStorage<string>();
  function identify({ headers }: Request) {
    const id = headers.get("user") || storage.getStore()!, role = roles.get(id);
    lookups.push(id);
    return world.sleep(100).then(() => role && { id: Number(id), role });
  }
  const world: any = await room(
    { socket: true, identify },
    {
      view: ({ context: { texts } }: any, { caller: { role } }: any) => ({
        role,
        texts,
      }),
    },
    true,
  );
  await world.addReplica();
  /** Only the async context has the user of such a socket. */
  async function subscribe(user: string, server: number) {
    const socket = await storage.run(
      user,
      () => openSocket({ ...world, apis: [world.apis[server]] }, ""),
    );
    await world.pass(100);
    socket.say(1, "stream", stream);
    await world.pass(500);
    return socket;
  }
  const call = (user: any) =>
    world.sim.settle(reauthorize(world.nodes[1], user));
  return Object.assign(world, { roles, lookups, subscribe, call });
}

Deno.test("one call shows a new role, and ends access, on all connections of that user and no others", async () => {
  await using world = await cluster();
  const sockets = [
    await world.subscribe("7", 0),
    await world.subscribe("7", 1),
    await world.subscribe("8", 1),
  ];
  const page = world.page({ headers: { user: "7" } });
  const have = (text: string) =>
    sockets.map((socket) => socket.text().includes(text));
  page.subscribe({ error() {} });
  await world.pass(1_000);
  world.lookups.length = 0;
  world.roles.set("7", "guest");
  assert.equal(await world.call({ id: 7 }), 3);
  assert.deepEqual(
    [have("guest"), page.getSnapshot().role],
    [[
      true,
      true,
      false,
    ], "guest"],
  );
  assert.deepEqual(world.lookups, ["7", "7", "7"]);
  world.roles.delete("7");
  await world.call("7");
  world.own.send({ type: "add", text: "secret" });
  await world.pass(1_000);
  assert.deepEqual(
    [have("secret"), page.getSnapshot(), page.error.code],
    [[false, false, true], undefined, "unauthenticated"],
  );
});

Deno.test("a logout also reaches a connection whose identify has just read the old state", async () => {
  await using world = await cluster();
  const old = await world.subscribe("7", 0);
  await world.pass(59_520);
  const fresh = await openSocket(world, "7");
  assert.equal(world.lookups.length, 3);
  world.roles.delete("7");
  await world.call(7);
  await world.pass(100);
  assert.deepEqual(
    [old.isClosed, fresh.isClosed, fresh.got],
    [true, true, [
      "rookery",
    ]],
  );
});

Deno.test("reauthorize rejects for a server that doesn't confirm, but not for one that closes", async () => {
  await using world = await cluster();
  assert.equal(await world.call(7), 0);
  for (const user of [undefined, null, {}]) {
    await assert.rejects(world.call(user), /pass the user/);
  }
  await world.subscribe("7", 0);
  world.sleep(50).then(world.apis[0].close);
  assert.equal(await world.call(7), 0);
  assert.deepEqual(world.nodes[0].group("rookery.sessions").members, []);
  await world.subscribe("7", 1);
  world.sim.network.partition([["10.0.0.3"]]);
  await assert.rejects(world.call(7), { name: "ActorError" });
});

Deno.test("a logout reaches a handler's first connection, of which the calling node has yet to hear", async () => {
  await using world = await cluster();
  world.sim.network.setConditions({ delayMsMin: 300, delayMsMax: 300 });
  const socket = await openSocket(world, "7");
  assert.deepEqual(world.lookups, ["7"]);
  world.roles.delete("7");
  assert.equal(await world.call(7), 1);
  assert.ok(socket.isClosed);
});
