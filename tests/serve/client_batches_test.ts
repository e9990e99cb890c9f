/**
 * How a client sends, repeats and gives up the events of a lane, for each answer of a server.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import {
  CLIENT_SILENCE_MS,
  EntryFlag,
  LEFT_FLAG,
} from "../../src/protocol/served.ts";
import { type Asked, batches, PlayedServer, shown } from "./played_server.ts";

/** The first pause after a failure lies between these, in ms. */
const BEFORE_PAUSE_MS = 90, PAUSE_MS = 210;

/** Time after which the next batch may leave while one is under way, in ms. */
const GAP_MS = 40;

const numbersIn = ({ body }: Asked) => body.events.map(([n]: any) => n);
const epochIn = ({ body }: Asked) => body.events[0][5];
const failure = (code: string) => ({ failure: { code, detail: "" } });
const early = { turn: "early", last: 0 };

/** A client that knows that its server takes batches. An empty epoch is that of a durable actor. */
async function met(epoch = "first"): Promise<PlayedServer> {
  const server = new PlayedServer(batches);
  await server.meet(epoch);
  return server;
}

for (
  const [answer, outcome] of [
    [{ turn: "forgotten" }, "unavailable, uncertain"],
    [{ turn: "passed" }, "refused"],
    [failure("forbidden"), "forbidden"],
    [failure("internal"), "internal, uncertain"],
  ] as const
) {
  Deno.test(`the answer ${JSON.stringify(answer)} ends an event as ${outcome}`, async () => {
    using server = await met();
    const sent = server.send();
    (await server.one()).write([0, answer]);
    assert.deepEqual(await server.next(1_000), []);
    assert.equal(await sent, outcome);
  });
}

Deno.test("an event is repeated at once after a timeout, and otherwise after a pause", async () => {
  using server = await met();
  server.send();
  (await server.one()).write([0, failure("timeout")]);
  (await server.one()).write([0, failure("unavailable")]);
  assert.deepEqual(await server.next(BEFORE_PAUSE_MS), []);
  const [[n, , , flags]] = (await server.one(PAUSE_MS)).body.events;
  assert.deepEqual([n, flags % LEFT_FLAG], [1, EntryFlag.AGAIN]);
});

Deno.test("a batch without an answer is given up and repeated, and the error of its event names that cause", async () => {
  using server = await met();
  const failed = assert.rejects(
    server.room.send(
      { type: "move" },
      { timeoutMs: CLIENT_SILENCE_MS + 1_000 },
    ),
    ({ cause }: any) => cause.code === "timeout",
  );
  const silent = await server.one();
  silent.write();
  assert.deepEqual(numbersIn(await server.one(CLIENT_SILENCE_MS + 600)), [1]);
  assert.equal(silent.signal.aborted, true);
  await server.next(1_000);
  await failed;
});

Deno.test("a request ends once nobody waits for its events", async () => {
  using server = await met();
  server.send({}, { timeoutMs: 50 });
  const { signal } = await server.one();
  await server.next(100);
  assert.equal(signal.aborted, true);
});

Deno.test("a batch leaves at once if none is under way, and otherwise gathers events for a moment", async () => {
  using server = await met();
  server.send();
  (await server.one()).write(0);
  await server.next();
  server.send();
  assert.deepEqual(numbersIn(await server.one()), [2]);
  for (const _ of "34") server.send(), await server.next();
  assert.deepEqual(numbersIn(await server.one(GAP_MS)), [3, 4]);
});

Deno.test("after an early event, all behind the gap are repeated together, and only once", async () => {
  using server = await met();
  for (const _ of "12") server.send();
  const first = await server.one();
  first.write([0, early]);
  assert.deepEqual(numbersIn(await server.one()), [1, 2]);
  first.write([1, early]);
  assert.deepEqual(await server.next(500), []);
});

Deno.test("an event that is early for the third time waits", async () => {
  using server = await met();
  server.send();
  for (const _ of "123") (await server.one()).write([0, early]);
  assert.deepEqual(await server.next(BEFORE_PAUSE_MS), []);
  assert.deepEqual(numbersIn(await server.one(PAUSE_MS)), [1]);
});

Deno.test("what becomes of an event after its time is over doesn't hold up the later ones", async () => {
  const faults = [
    (asked: Asked) => asked.write([0, failure("unavailable")]),
    (asked: Asked) => asked.fail(),
  ];
  for (const fault of faults) {
    using server = await met();
    server.send({}, { timeoutMs: 100 });
    const late = await server.one();
    server.send();
    await server.next(200);
    fault(late);
    await server.next();
    server.send();
    assert.deepEqual(numbersIn(await server.one()), [3]);
  }
});

Deno.test("an event whose answer was lost is uncertain if its actor has another epoch now", async () => {
  using server = await met();
  const sent = server.send();
  (await server.one()).fail();
  (await server.one(PAUSE_MS)).write([0, { turn: "other", epoch: "second" }]);
  assert.deepEqual(await server.next(1_000), []);
  assert.equal(await sent, "unavailable, uncertain");
});

Deno.test("an event that was lost without an epoch goes on with the one that the actor names", async () => {
  using server = new PlayedServer(batches);
  await server.meet("other", server.client.actor("room", "2"));
  server.send();
  (await server.one()).fail();
  (await server.one(PAUSE_MS)).write([0, { turn: "other", epoch: "first" }]);
  assert.equal(epochIn(await server.one()), "first");
});

Deno.test("events are meant for the epoch that an answer or the stream has brought last", async () => {
  using server = new PlayedServer(batches);
  server.room.ask({ type: "move" });
  (await server.one()).answer(shown("first", 1));
  await server.next();
  server.send();
  const asked = await server.one();
  assert.equal(epochIn(asked), "first");
  asked.write(0);
  server.room.subscribe({});
  (await server.one()).write({ at: 0, ...shown("second", 0) });
  await server.next();
  server.send();
  assert.equal(epochIn(await server.one()), "second");
});

Deno.test("a batch for a durable actor waits for the answer to the one before", async () => {
  using server = await met("");
  server.send();
  const first = await server.one();
  server.send();
  assert.deepEqual(await server.next(2_000), []);
  first.write(0);
  assert.deepEqual(numbersIn(await server.one()), [2]);
});

Deno.test("reconnect ends the events that still wait, and later ones leave", async () => {
  using server = await met("");
  server.send();
  const first = await server.one(), waiting = server.send();
  server.client.reconnect();
  server.send();
  first.write(0);
  assert.deepEqual(numbersIn(await server.one()), [3]);
  assert.equal(await waiting, "closed");
});

Deno.test("events travel alone if the server or the host turns out to take no batches", async () => {
  const refusals = [
    (asked: Asked) => asked.refuse(404),
  ];
  for (const refuse of refusals) {
    using server = await met();
    const sent = server.send();
    refuse(await server.one());
    const alone = await server.one();
    alone.answer();
    assert.deepEqual([alone.path, await sent], ["send", "ok"]);
  }
});

Deno.test("an event that may have been processed waits for a server that takes batches", async () => {
  using server = await met();
  server.send();
  (await server.one()).write([0, failure("timeout")]);
  (await server.one()).refuse(404);
  assert.deepEqual(await server.next(BEFORE_PAUSE_MS), []);
  assert.equal((await server.one(PAUSE_MS)).path, "events");
});

Deno.test("a batch that a proxy finds too large is split", async () => {
  using server = await met();
  for (const _ of "12") server.send({ text: "x".repeat(10_000) });
  (await server.one()).refuse(413);
  assert.deepEqual((await server.next(GAP_MS)).map(numbersIn), [[1], [2]]);
});

Deno.test("an event beyond the server's limit fails for certain, without an upload", async () => {
  using server = await met();
  const sent = server.send({ text: "x".repeat(200_000) });
  const asked = await server.one();
  assert.equal(asked.path, "limits");
  asked.answer({ bodyBytes: 150_000 });
  assert.deepEqual([await server.next(1_000), await sent], [[], "invalid"]);
});

Deno.test("while its first event waits for a reply, a client asks for the offers only once", async () => {
  using server = new PlayedServer();
  for (const _ of "12") server.send();
  const paths = (await server.next(5_000)).map(({ path }) => path);
  assert.deepEqual(paths, ["send", "limits"]);
});

Deno.test("events that an outage has delayed cause no advice to use batches", async () => {
  using server = new PlayedServer();
  await server.meet();
  const { warn } = console, warnings: string[] = [];
  console.warn = (text) => warnings.push(text);
  try {
    for (const _ of "12") server.send();
    (await server.one(1_500)).fail();
    (await server.one(PAUSE_MS)).answer();
    await server.one();
  } finally {
    console.warn = warn;
  }
  assert.deepEqual(warnings, []);
});

Deno.test("a failed batch counts as one failure, however many events it has", async () => {
  using server = await met();
  for (const _ of "12345") server.send();
  (await server.one()).fail();
  (await server.one(PAUSE_MS)).fail();
  assert.equal(numbersIn(await server.one(2 * PAUSE_MS)).length, 5);
});
