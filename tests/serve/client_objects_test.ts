// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { PlayedServer } from "./played_server.ts";

Deno.test("whatever begins on a closed client fails as closed, and names its actor and event", async () => {
  using server = new PlayedServer();
  const { room, client } = server, log = room.log("chat");
  room.subscribe({});
  client.close();
  client.reconnect();
  const errors = await Promise.all([
    room.send({ type: "move" }),
    client.actor("till").ask({ type: "pay" }),
    room.create(),
    room.snapshot(),
    room.waitFor(() => true),
    log.read(),
    log.follow().next(),
    new Promise((_, error) => room.subscribe({ error })),
    new Promise((_, error) => log.subscribe({ error })),
    new Promise((_, onError) => room.on("*", () => {}, { onError })),
  ].map((begun) =>
    begun.catch(({ code, actor, event }: any) => [code, actor, event])
  ));
  assert.deepEqual(errors, [
    ["closed", "room/1", "move"],
    ["closed", "till", "pay"],
    ...Array(8).fill(["closed", "room/1", undefined]),
  ]);
  assert.deepEqual(await server.next(), []);
});

Deno.test("a refused stream gives each actor an error with its own name", async () => {
  using server = new PlayedServer();
  const both = [server.room, server.client.actor("till")];
  for (const one of both) one.subscribe({});
  (await server.one()).refuse(401);
  await server.next();
  const all = [...both, server.client.connection.getSnapshot()];
  assert.deepEqual(all.map(({ error }) => error.actor), [
    "room/1",
    "till",
    undefined,
  ]);
});

Deno.test("neither Vue nor Svelte would wrap an actor or a log in a proxy, and the rest works in one", () => {
  using server = new PlayedServer();
  const { room } = server;
  for (const one of [room, room.log("chat")]) {
    assert.notEqual(Object.prototype.toString.call(one), "[object Object]");
    assert.notEqual(Object.getPrototypeOf(one), Object.prototype);
  }
  const client = new Proxy(server.client, {}),
    connection = new Proxy(client.connection, {}),
    seen: string[] = [];
  connection.subscribe(() => seen.push(connection.getSnapshot().status));
  client.close();
  assert.deepEqual(seen, ["closed"]);
});

Deno.test("observers of the connection get each status in order, but not while a component subscribes or leaves", async () => {
  using server = new PlayedServer();
  const { room, client } = server, seen: string[] = [];
  client.connection.subscribe(({ status }: any) => seen.push(status));
  const gone = client.connection.subscribe(() => seen.push("too late"));
  room.subscribe({}).unsubscribe();
  const last = room.subscribe({});
  gone.unsubscribe();
  assert.equal(seen.length, 0);
  await Promise.resolve();
  assert.deepEqual(seen.splice(0), ["connecting", "idle", "connecting"]);
  last.unsubscribe();
  client.close();
  assert.deepEqual(seen, ["idle", "closed"]);
});
