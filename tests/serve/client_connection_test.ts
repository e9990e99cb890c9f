/**
 * The states and the backoff of a client's connection, against a server that the test plays.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { clientConnectionMachine } from "../../actors/client/connection.ts";
import { type Asked, batches, PlayedServer, shown } from "./played_server.ts";

/** Without jitter, each delay is the longest. */
const steady = { random: { next: () => 0 } };
const pathsOf = (all: Asked[]) => all.map(({ path }) => path).sort();

/** Plays the steps with these numbers, and adds the transitions to `seen`. */
async function walk(numbers: number[], seen: Set<string>): Promise<void> {
  const server = new PlayedServer({ ...batches, socket: true }, steady);
  const { client, sockets, clock } = server, { connection } = client;
  const { enter } = connection, asked: Asked[] = [], subscriptions: any[] = [];
  connection.enter = (next: any, error: unknown) => {
    seen.add(`${connection.state.type} → ${next.type}`);
    enter.call(connection, next, error);
  };
  const pass = async (ms = 1) => asked.push(...await server.next(ms));
  const request = () => asked.find(({ signal }) => !signal.aborted);
  const subscribe = () =>
    subscriptions.push(client.actor("room", `${asked.length}`).subscribe({}));
  const say = (message: unknown) => {
    const socket = sockets.at(-1);
    socket?.say([socket.got.at(-1)?.[0], message]);
  };
  const accept = async () => {
    request()?.write(), await pass();
    if (sockets.at(-1)?.got.length === 0) await server.admit();
    say({ at: 0, ...shown("first", 1) });
  };
  const steps = [
    subscribe,
    () => (subscribe(), pass()),
    async () => (subscribe(), await pass(), accept()),
    accept,
    () => subscriptions.splice(0).forEach((each) => each.unsubscribe()),
    () => (request()?.fail(),
      sockets.at(-1)?.dispatchEvent(new Event("close")),
      pass()),
    () => (request()?.refuse(401),
      say({ problem: { code: "invalid" } }),
      pass()),
    () => pass(12_050),
    () => client.reconnect(),
    ...["pagehide", "pageshow", "online"].map((type) => () =>
      dispatchEvent(new Event(type))
    ),
  ];
  for (const number of numbers) {
    await steps[number % steps.length]!();
    // A stream without a response may have one request to `limits` beside it.
    const open = pathsOf(asked.filter(({ signal }) => !signal.aborted));
    assert.match(open.join(), /^((limits,)?stream)?$/);
    assert(sockets.filter(({ isClosed }) => !isClosed).length <= 1);
  }
  client.close();
  await pass();
  assert(!request() && sockets.every(({ isClosed }) => isClosed));
  assert.equal(clock.timersWaiting, 0);
}

Deno.test("random steps take the connection through exactly the transitions of its chart, and leave nothing open", async () => {
  const drawn = Object.values(clientConnectionMachine.root.states).flatMap((
    from,
  ) =>
    [...from.transitions.values()].flat().map(({ target }) =>
      `${from.key} → ${target![0]!.key}`
    )
  );
  const seen = new Set<string>(), steps = fc.array(fc.nat(), { minLength: 12 });
  for (const numbers of await fc.sample(steps, { seed: 1, numRuns: 150 })) {
    await walk(numbers, seen);
  }
  assert.deepEqual([...seen].sort(), [...new Set(drawn)].sort());
});

/** A client with a subscription, a lane and a call, whose requests have failed for a minute. `counts` is by seconds. */
async function inOutage(fail = (asked: Asked) => asked.fail()) {
  const server = new PlayedServer(batches, steady), counts: number[] = [];
  const options = { timeoutMs: 900_000 };
  await server.meet();
  server.room.subscribe({});
  server.send({}, options);
  server.client.actor("room", "2").snapshot(options).catch(() => {});
  for (let second = 0; second < 60; second++) {
    const all = await server.next(1_000);
    all.forEach(fail);
    counts.push(all.length);
  }
  await server.next(0);
  return Object.assign(server, { counts });
}

Deno.test("in an outage one request probes for all, and its success lets the others go", async () => {
  for (const fail of [undefined, (asked: Asked) => asked.refuse(502)]) {
    using server = await inOutage(fail);
    assert.equal(server.counts.slice(30).reduce((sum, n) => sum + n), 6);
    const probe = await server.one(5_000);
    if (probe.path === "snapshot") probe.answer(shown("first", 1));
    else probe.write();
    assert.deepEqual(pathsOf([probe, ...await server.next(5)]), [
      "events",
      "snapshot",
      "stream",
    ]);
  }
});

for (const type of ["online", "visibilitychange"]) {
  Deno.test(`the event ${type} ends every backoff at once`, async () => {
    using server = await inOutage();
    dispatchEvent(new Event(type));
    assert.deepEqual(pathsOf(await server.next()), [
      "events",
      "snapshot",
      "stream",
    ]);
  });
}

Deno.test("a tab that becomes hidden goes on waiting", async () => {
  using server = await inOutage();
  Reflect.set(globalThis, "document", { visibilityState: "hidden" });
  dispatchEvent(new Event("visibilitychange"));
  Reflect.deleteProperty(globalThis, "document");
  assert.deepEqual(await server.next(), []);
});

Deno.test("Retry-After holds a retry for its seconds or until its date, but five minutes at most", async () => {
  for (
    const [value, ms] of [
      ["20", 20_000],
      ["date", 40_000],
      ["3600", 300_000],
      ["soon", 200],
    ] as const
  ) {
    using server = new PlayedServer(undefined, steady);
    const date = new Date(server.clock.wallMs() + ms).toUTCString();
    const headers = { "retry-after": value === "date" ? date : value };
    server.room.subscribe({});
    (await server.one()).response.resolve(
      new Response("", { status: 429, headers }),
    );
    await server.next();
    // Neither of these is a reason to disobey.
    if (ms > 200) dispatchEvent(new Event("online"));
    server.client.actor("room", "2").subscribe({});
    assert.deepEqual(await server.next(ms - 10), []);
    await server.one(20);
  }
});

Deno.test("Retry-After also holds a component that mounts again", async () => {
  using server = new PlayedServer(undefined, steady);
  const { unsubscribe } = server.room.subscribe({});
  (await server.one()).response.resolve(
    new Response("", { status: 429, headers: { "retry-after": "20" } }),
  );
  await server.next();
  unsubscribe();
  server.room.subscribe({});
  assert.deepEqual(await server.next(19_990), []);
  await server.one(20);
});

Deno.test("a listener that replaces a refused one tries again", async () => {
  using server = new PlayedServer(undefined, steady);
  const { unsubscribe } = server.room.on("said", () => {});
  (await server.one()).response.resolve(new Response("", { status: 401 }));
  assert.deepEqual(await server.next(2_000), []);
  unsubscribe();
  server.room.on("said", () => {});
  await server.one();
});

Deno.test("a socket that fails while requests work waits four times as long each time", async () => {
  using server = new PlayedServer({ ...batches, socket: true }, steady);
  server.room.subscribe({});
  const stream = await server.one(), seconds: number[] = [];
  for (let second = 0; second < 100; second++) {
    stream.write();
    await server.next();
    if (server.sockets.pop()?.dispatchEvent(new Event("error"))) {
      seconds.push(second);
    }
    assert.deepEqual(await server.next(999), []);
  }
  assert.deepEqual(seconds, [0, 4, 17, 69]);
});

Deno.test("uploads get a second for each 4 kB that is under way", async () => {
  using server = new PlayedServer();
  const event = { type: "paste", text: "x".repeat(41_000) };
  for (const key of "12") {
    server.client.actor("room", key).send(event, { timeoutMs: 60_000 }).catch(
      () => {},
    );
  }
  const both = await server.next(31_900);
  assert.deepEqual(both.map(({ signal }) => signal.aborted), [false, false]);
  await server.next(200);
  assert.deepEqual(both.map(({ signal }) => signal.aborted), [true, true]);
});

Deno.test("a refused request is retried once, and only if its headers have changed meanwhile", async () => {
  for (
    const [status, code] of [
      [401, "unauthenticated"],
      [403, "forbidden"],
    ] as const
  ) {
    const headers = { authorization: "a" };
    using server = new PlayedServer(undefined, { headers: () => headers });
    const sent = server.send();
    for (const token of "bc") {
      const asked = await server.one();
      headers.authorization = token;
      asked.refuse(status);
    }
    assert.deepEqual([await server.next(1_000), await sent], [[], code]);
    server.room.subscribe({});
    (await server.one()).refuse(status);
    assert.deepEqual(
      [await server.next(1_000), server.room.error.code],
      [[], code],
    );
  }
});

Deno.test("an event stream whose subscription stays refused is replaced once the headers have changed", async () => {
  const headers = { authorization: "guest" };
  using server = new PlayedServer(undefined, { headers: () => headers });
  const refusal = { at: 0, failure: { code: "forbidden" }, willRetry: true };
  server.room.subscribe({});
  const stream = await server.one();
  stream.write(refusal, refusal);
  assert.deepEqual(await server.next(1_000), []);
  headers.authorization = "member";
  stream.write(refusal);
  const next = await server.one();
  // Headers that differ each time must cause no loop.
  headers.authorization = "other";
  next.write(refusal);
  assert.deepEqual(await server.next(1_000), []);
});
