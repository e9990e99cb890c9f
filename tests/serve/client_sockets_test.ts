/**
 * When a client opens, uses and closes its WebSocket, against a server that the test plays.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { CLIENT_SILENCE_MS } from "../../src/protocol/served.ts";
import { batches, PlayedServer, shown } from "./played_server.ts";

const update = { at: 0, ...shown("first", 1) };
const operationsIn = ({ got }: any) =>
  got.splice(0).map(([, name]: any) => name);

/** A client that has subscribed, and whose socket has yet to open. */
async function opening(options?: object) {
  const server = new PlayedServer({ ...batches, socket: true }, options);
  await server.meet();
  const { unsubscribe } = server.room.subscribe({});
  return Object.assign(server, { unsubscribe, first: await server.next() });
}

/** A client whose stream runs on its socket, with the id 1. */
async function opened() {
  const server = await opening(), socket = await server.admit();
  assert.deepEqual([server.first, operationsIn(socket)], [[], ["stream"]]);
  socket.say([1, update]);
  return Object.assign(server, { socket });
}

Deno.test("a socket carries the stream, with its short updates, and pings are echoed", async () => {
  using server = await opened();
  const { socket } = server;
  socket.say([0, 0, 5]);
  socket.say(7);
  assert.deepEqual([socket.got.splice(0), await server.next()], [[7], []]);
  // The short update has brought the version 6, so this answer is outdated.
  const called = server.room.snapshot();
  await server.next();
  socket.say([2, shown("first", 3)]);
  assert.equal((await called).n, 1);
});

Deno.test("a call on the socket waits for its result through pings, and the server learns if it is given up", async () => {
  using server = await opened();
  const { socket } = server;
  const called = server.room.snapshot({ timeoutMs: 100 });
  const failed = assert.rejects(called, { code: "timeout" });
  assert.deepEqual(
    [await server.next(), operationsIn(socket)],
    [[], ["snapshot"]],
  );
  socket.say(7);
  await server.next(100);
  await failed;
  assert.deepEqual(socket.got, [7, [2]]);
});

Deno.test("the events of a lane share one request on the socket, and don't wait for a large one in a request", async () => {
  using server = await opened();
  server.send({ text: "x".repeat(40_000) });
  assert.equal((await server.one()).path, "events");
  for (const _ of "23") server.send(), await server.next();
  const [[id, operation], [sameId, [n]]] = server.socket.got;
  assert.deepEqual([operation, sameId, n], ["events", id, 3]);
});

Deno.test("a lost socket is replaced at once, and events get a new request on it", async () => {
  using server = await opened();
  server.send();
  await server.next();
  server.socket.say([2, 0]);
  await server.next();
  server.socket.dispatchEvent(new Event("close"));
  assert.deepEqual(await server.next(210), []);
  const socket = await server.admit();
  server.send();
  await server.next();
  assert.deepEqual(operationsIn(socket), ["stream", "events"]);
});

Deno.test("a silent socket is closed", async () => {
  using server = await opened();
  await server.next(CLIENT_SILENCE_MS - 100);
  assert.equal(server.socket.isClosed, false);
  await server.next(200);
  assert.equal(server.socket.isClosed, true);
});

Deno.test("a new subscription joins the stream on its socket", async () => {
  using server = await opened();
  server.client.actor("room", "2").subscribe({});
  await server.next();
  const [[id, [at, { key }]], ...rest] = server.socket.got;
  assert.deepEqual([id, at, key, rest], [1, 1, "2", []]);
  assert.equal(server.socket.isClosed, false);
});

Deno.test("reconnect closes the socket although a call is open, and what it still brings is ignored", async () => {
  using server = await opened();
  server.room.snapshot().catch(() => {});
  await server.next();
  server.client.reconnect();
  assert.equal(server.socket.isClosed, true);
  await server.next();
  const socket = await server.admit();
  server.socket.say(7);
  assert.ok(!socket.got.includes(7));
});

Deno.test("a stream moves to a socket that opens late, once", async () => {
  using server = await opening();
  const stream = await server.one(1_100), socket = await server.admit();
  assert.equal(stream.signal.aborted, true);
  socket.say([1, update]);
  await server.next(100);
  assert.deepEqual(operationsIn(socket), ["stream"]);
});

Deno.test("a client whose subscriber leaves while the socket opens stays idle", async () => {
  using server = await opening();
  server.unsubscribe();
  assert.deepEqual(await server.next(2 * CLIENT_SILENCE_MS), []);
  assert.equal(server.client.connection.getSnapshot().status, "idle");
});

Deno.test("a socket is used only where fetch would send cookies too", async () => {
  const hasSocket = async (origin: string, credentials?: string) => {
    const before = Object.getOwnPropertyDescriptor(globalThis, "location");
    const value = new URL(origin);
    Object.defineProperty(globalThis, "location", {
      value,
      configurable: true,
    });
    const started = opening({ credentials });
    if (before) Object.defineProperty(globalThis, "location", before);
    else Reflect.deleteProperty(globalThis, "location");
    using server = await started;
    return server.sockets.length > 0;
  };
  assert.equal(await hasSocket("http://localhost"), true);
  assert.equal(await hasSocket("http://localhost", "omit"), false);
  assert.equal(await hasSocket("http://other.example"), false);
  assert.equal(await hasSocket("http://other.example", "include"), true);
});

Deno.test("a stream doesn't wait for a socket that has failed, and that socket gets no headers any more", async () => {
  using server = await opening();
  const socket = server.sockets[0]!;
  socket.say("rookery");
  socket.dispatchEvent(new Event("error"));
  assert.deepEqual([(await server.one()).path, socket.got], ["stream", []]);
});

Deno.test("a long message arrives in fragments, with pings between them", async () => {
  using server = await opened();
  const text = JSON.stringify([1, { at: 0, ...shown("first", 2) }]);
  for (const data of [`+${text.slice(0, 9)}`, "7", `+${text.slice(9)}`, "+"]) {
    await server.next(CLIENT_SILENCE_MS - 100);
    server.socket.dispatchEvent(new MessageEvent("message", { data }));
  }
  assert.deepEqual([server.room.getSnapshot().n, server.socket.got], [2, [7]]);
});

Deno.test("a subscriber that returns waits for the current snapshot", async () => {
  using server = await opened();
  const seen: unknown[] = [];
  server.unsubscribe();
  server.room.subscribe((snapshot: unknown) => seen.push(snapshot));
  await server.next();
  assert.deepEqual(seen, []);
});
