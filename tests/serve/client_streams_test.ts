/**
 * The calls and the event stream of a client, against a server that the test plays.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { CLIENT_SILENCE_MS } from "../../src/protocol/served.ts";
import { PlayedServer, shown } from "./played_server.ts";

const update = (epoch: string, n: number) => ({ at: 0, ...shown(epoch, n) });

Deno.test("a wrong key, a wrong time limit and a closed client fail without a request", async () => {
  using server = new PlayedServer();
  assert.throws(() => server.client.actor("room", 1), /must be a string/);
  const failures = [-1, NaN].map((timeoutMs) =>
    assert.rejects(server.room.snapshot({ timeoutMs }), RangeError)
  );
  assert.deepEqual(await server.next(), []);
  server.client.close();
  failures.push(assert.rejects(server.room.snapshot(), { code: "closed" }));
  assert.deepEqual(await server.next(), []);
  await Promise.all(failures);
});

Deno.test("an aborted call rejects with the reason of its signal, unchanged", async () => {
  using server = new PlayedServer();
  const reason = new Error("The user has left");
  const signal = AbortSignal.abort(reason);
  await assert.rejects(server.room.send({ type: "move" }, { signal }), reason);
  assert.deepEqual(Object.keys(reason), []);
});

Deno.test("snapshot fails if the answer shows no actor", async () => {
  using server = new PlayedServer();
  const failed = assert.rejects(server.room.snapshot(), { code: "noproc" });
  (await server.one()).answer({ version: ["", 0] });
  await failed;
});

Deno.test("snapshot waits for the events that were sent before it", async () => {
  using server = new PlayedServer();
  server.send();
  server.room.snapshot().catch(() => {});
  (await server.one()).answer();
  assert.equal((await server.one()).path, "snapshot");
});

Deno.test("if the stream and an answer each bring another start of the actor, a new stream decides", async () => {
  using server = new PlayedServer();
  server.room.subscribe({});
  const stream = await server.one();
  await server.meet("first");
  stream.write(update("second", 1));
  (await server.one()).write(update("second", 2));
  await server.next();
  assert.equal(server.room.getSnapshot().n, 2);
});

Deno.test("a stream with signs of life stays, and observers hear of its status once", async () => {
  using server = new PlayedServer();
  const seen: string[] = [];
  server.client.connection.subscribe(({ status }: any) => seen.push(status));
  server.room.subscribe({});
  const stream = await server.one();
  for (const _ of "123") {
    stream.write();
    assert.deepEqual(await server.next(CLIENT_SILENCE_MS - 1_000), []);
  }
  assert.deepEqual(seen, ["connecting", "connected"]);
});

Deno.test("the pauses between streams start small again once a stream has worked for a while", async () => {
  using server = new PlayedServer();
  server.room.subscribe({});
  for (const _ of "1234") (await server.one(1_001)).fail();
  const stream = await server.one(1_001);
  for (const _ of "12") stream.write(), await server.next(10_000);
  stream.write({ at: 0, failure: { code: "unavailable", detail: "" } });
  assert.equal((await server.one(210)).path, "stream");
});

Deno.test("the pageshow of a page that was never hidden doesn't replace its stream", async () => {
  using server = new PlayedServer();
  server.room.subscribe({});
  (await server.one()).write();
  dispatchEvent(new Event("pageshow"));
  assert.deepEqual(await server.next(100), []);
});

Deno.test("a stream that arrives after its last subscriber has left is cancelled", async () => {
  using server = new PlayedServer();
  const { unsubscribe } = server.room.subscribe({});
  const stream = await server.one();
  unsubscribe();
  stream.write();
  await server.next();
  assert.equal(stream.isCancelled, true);
});

Deno.test("the rest of a chunk has no effect once the last subscriber has left", async () => {
  using server = new PlayedServer();
  const { unsubscribe } = server.room.subscribe(() => unsubscribe());
  (await server.one()).write(update("first", 1), update("first", 2));
  await server.next();
  assert.equal(server.room.getSnapshot().n, 1);
  assert.equal(server.client.connection.getSnapshot().status, "idle");
});

Deno.test("a client forgets the actors that the program no longer keeps", () => {
  using server = new PlayedServer();
  const real = WeakRef;
  let looks = 0;
  // As if each actor were collected at once.
  (globalThis as any).WeakRef = class {
    deref = () => void looks++;
  };
  try {
    for (let key = 0; key < 1_000; key++) server.client.actor("hall", `${key}`);
  } finally {
    globalThis.WeakRef = real;
  }
  looks = 0;
  server.client.reconnect();
  assert.ok(looks < 10, `${looks} are left`);
});
