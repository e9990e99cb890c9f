/**
 * How a client subscribes, and gets only what it lacks of a view, against a server that the test plays.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { type Have, piecesOf } from "../../src/wire/chunks.ts";
import { batches, PlayedServer, shown } from "./played_server.ts";

const notes = Array.from({ length: 8_000 }, (_, n) => `note ${n}`);
const boardOf = (n: number) => ({ ...shown("first", n).snapshot, notes });
const answerOf = (n: number, have?: Have) => ({
  version: ["first", n],
  ...piecesOf(JSON.stringify(boardOf(n)), have),
});
const charsIn = (value: unknown) => JSON.stringify(value).length;
const failure = (code: string) => ({ code, detail: "No" });

function updatesOf(n: number, have?: Have): any[] {
  const { chunks, ...rest } = answerOf(n, have);
  return [...chunks.map((chunk) => ({ at: 0, chunk })), {
    at: 0,
    joined: "snapshot",
    ...rest,
  }];
}

/** A client that has read the board. */
async function holding(offers?: object, ...name: string[]) {
  const server = new PlayedServer(offers);
  const actor = name[0] ? server.client.actor(...name) : server.room;
  actor.snapshot();
  (await server.one()).answer({ version: ["first", 0], snapshot: boardOf(0) });
  await server.next();
  return Object.assign(server, { actor });
}

/** A client whose subscription to the board is the stream 1 of its socket. */
async function onSocket() {
  const server = await holding({ ...batches, socket: true });
  server.room.subscribe({});
  await server.next();
  const socket = await server.admit();
  const { have } = socket.got.pop()[2].subscriptions[0];
  for (const update of updatesOf(0, have)) socket.say([1, update]);
  const got = async (ms = 1) => (await server.next(ms), socket.got.splice(0));
  return Object.assign(server, { socket, got });
}

Deno.test("an interrupted view resumes, also after a stream that has brought less", async () => {
  using server = new PlayedServer();
  server.room.subscribe({});
  const all = updatesOf(1);
  (await server.one()).write(...all.slice(0, -3));
  (await server.one(13_000)).write(all[0]);
  const stream = await server.one(13_000);
  const rest = updatesOf(1, stream.body.subscriptions[0].have);
  stream.write(...rest);
  await server.next();
  assert.deepEqual({ ...server.room.getSnapshot() }, boardOf(1));
  assert(charsIn(rest) < charsIn(all) / 4);
});

Deno.test("a stream moves to the socket only once its long view has arrived", async () => {
  using server = new PlayedServer({ ...batches, socket: true });
  server.room.subscribe({});
  const stream = await server.one(), [first, ...rest] = updatesOf(1);
  stream.write(first);
  await server.next();
  const socket = await server.admit();
  assert.equal(stream.signal.aborted, false);
  stream.write(...rest);
  await server.next();
  assert.equal(updatesOf(1, socket.got[0][2].subscriptions[0].have).length, 2);
});

Deno.test("a view with a wrong checksum isn't shown, and is requested with another salt", async () => {
  using server = await holding();
  server.room.subscribe({});
  const stream = await server.one(), { have } = stream.body.subscriptions[0];
  const updates = updatesOf(1, have);
  updates.at(-1).sum++;
  stream.write(...updates);
  assert.notEqual(
    (await server.one(210)).body.subscriptions[0].have[0],
    have[0],
  );
  assert.equal(server.room.getSnapshot().n, 0);
});

for (const offers of [undefined, batches]) {
  Deno.test(`an ask is retried with another salt after a wrong checksum, and without hashes after a 413 (${offers ? "batch" : "alone"})`, async () => {
    using server = await holding(offers);
    const answer = (to: any, result: object) =>
      offers ? to.write([0, result]) : to.answer(result);
    const asked = server.room.ask({ type: "move" }), first = await server.one();
    answer(first, { ...answerOf(7, first.body.have), sum: 1 });
    const second = await server.one(210);
    assert.notEqual(second.body.have[0], first.body.have[0]);
    second.refuse(413);
    const third = await server.one();
    assert.equal(third.body.have, undefined);
    answer(third, { version: ["first", 1], snapshot: boardOf(1) });
    assert.equal((await asked).n, 1);
    server.room.ask({ type: "move" }).catch(() => {});
    assert(charsIn((await server.one()).body) <= charsIn(second.body) / 2);
  });
}

Deno.test("an ask to a spawned actor gets only what has changed, and one that gets replies sends no more hashes", async () => {
  using server = await holding(undefined, "till");
  const asked = server.actor.ask({ type: "move" }), call = await server.one();
  const answer = answerOf(1, call.body.have);
  call.answer(answer);
  assert.deepEqual({ ...await asked }, boardOf(1));
  assert(charsIn([call.body, answer]) < 5_000);
  for (const hasHashes of [true, false]) {
    const replied = server.actor.ask({ type: "count" }),
      call = await server.one();
    call.answer({ isReply: true, reply: 7 });
    assert.deepEqual([await replied, "have" in call.body], [7, hasHashes]);
  }
});

Deno.test("each ask on a socket is answered against the view with which it was sent", async () => {
  using server = await onSocket();
  const first = server.room.ask({ type: "move" });
  const [[id, , early]] = await server.got();
  server.socket.say([1, [0, 1, { notes: [0, [4_000, 4_000]] }]]);
  const second = server.room.ask({ type: "move" });
  const [[, late]] = await server.got();
  server.socket.say([id, [0, answerOf(2, early.have)], id, [
    1,
    answerOf(3, late.have),
  ]]);
  assert.deepEqual(
    [{ ...await first }, { ...await second }],
    [boardOf(2), boardOf(3)],
  );
});

Deno.test("the hashes of 200 large views fit into 30 kB", async () => {
  using server = new PlayedServer();
  const subscribe = (n: number) =>
    server.client.actor("room", `${n}`).subscribe({});
  const text = notes.join();
  const updates = Array.from({ length: 200 }, (_, at) => {
    subscribe(at);
    return { at, version: ["first", 0], snapshot: { status: "active", text } };
  });
  (await server.one()).write(...updates);
  await server.next();
  subscribe(200);
  const { body } = await server.one();
  assert(charsIn(body) <= 30_000);
  assert.equal(body.subscriptions.filter(({ have }: any) => have).length, 200);
});

Deno.test("on a socket, subscriptions come, retry and go alone, each time with a new id", async () => {
  using server = await onSocket();
  const changes = async (ms?: number) =>
    (await server.got(ms)).map(([, ...all]) =>
      all.map(([at, wanted]: any) => `${at}${wanted?.key ?? " ends"}`).join()
    );
  const [a, , c] = [..."abc"].map((key) =>
    server.client.actor("room", key).subscribe({})
  );
  c.unsubscribe();
  assert.deepEqual(await changes(), ["1a,2b"]);
  for (const at of [1, 2]) {
    server.socket.say([1, { at, failure: failure("internal") }]);
  }
  a.unsubscribe();
  assert.deepEqual(await changes(210), ["1 ends", "2 ends", "3b"]);
  server.socket.say([1, { at: 2, ...shown("first", 1) }]);
  assert.equal(server.client.actor("room", "b").getSnapshot(), undefined);
});

Deno.test("a subscription past the limit gets the place that another leaves", async () => {
  using server = await onSocket();
  const [a] = [..."ab"].map((key) =>
    server.client.actor("room", key).subscribe({})
  );
  await server.got();
  server.socket.say([1, {
    at: 2,
    failure: failure("invalid"),
    isExcess: true,
  }]);
  a.unsubscribe();
  const [, [, , { subscriptions }]] = await server.got();
  assert.deepEqual(subscriptions.map(({ key }: any) => key), ["1", "b"]);
});

Deno.test("a subscription past the limit gets a place that was left while its refusal was under way", async () => {
  using server = await onSocket();
  const [a] = [..."ab"].map((key) =>
    server.client.actor("room", key).subscribe({})
  );
  await server.got();
  a.unsubscribe();
  await server.got();
  server.socket.say([1, {
    at: 2,
    failure: failure("invalid"),
    isExcess: true,
  }]);
  const [, [, , { subscriptions }]] = await server.got();
  assert.deepEqual(subscriptions.map(({ key }: any) => key), ["1", "b"]);
});

Deno.test("a subscription that the server retries keeps its patch base", async () => {
  for (const code of ["internal", "forbidden"]) {
    using server = await onSocket();
    const { socket, room } = server;
    socket.say([1, { at: 0, chunk: "{" }, 1, {
      at: 0,
      failure: failure(code),
      willRetry: true,
    }]);
    assert.deepEqual([await server.got(5_000), room.error.code], [[], code]);
    assert.equal(room.getSnapshot() === undefined, code === "forbidden");
    socket.say([1, { at: 0, version: ["first", 1], patch: { n: 1 } }]);
    assert.deepEqual(
      [{ ...room.getSnapshot() }, room.error],
      [boardOf(1), undefined],
    );
  }
});

Deno.test("a call to a spawned actor is retried after the farewell of its socket, but not after its loss", async () => {
  for (const isDrained of [true, false]) {
    using server = await onSocket();
    const sent = server.client.actor("till").send({ type: "pay" }).catch((
      { isUncertain }: any,
    ) => isUncertain);
    await server.next();
    if (isDrained) server.socket.say("bye");
    server.socket.dispatchEvent(new Event("close"));
    for (const call of await server.next(210)) call.answer();
    assert.equal(await sent, isDrained ? undefined : true);
  }
});
