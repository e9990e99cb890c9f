/**
 * A client shows no view of an earlier user or role, and survives the mistakes of its program.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { batches, PlayedServer } from "./played_server.ts";

/** All views have the same version. */
const viewOf = (user: string, status = "active") => ({
  at: 0,
  version: ["first", 1],
  snapshot: { user, status, possibleEvents: [] },
});

const entriesOf = (value: string, ...numbers: number[]) => ({
  at: 0,
  first: 1,
  upTo: numbers.at(-1),
  entries: numbers.map((n) => ({ n, value })),
});

Deno.test("another view of the same version counts, unless it may have been read earlier", async () => {
  using server = new PlayedServer();
  const seen: string[] = [];
  server.room.subscribe((view: any) => view && seen.push(view.user));
  const stream = await server.one();
  stream.write(viewOf("manager"), viewOf("manager"), [0, 0, {
    user: "member",
  }]);
  await server.next();
  server.room.snapshot();
  (await server.one()).answer(viewOf("guest"));
  await server.next();
  const called = server.room.snapshot(), late = await server.one();
  stream.write(viewOf("banned"));
  await server.next();
  late.answer(viewOf("guest"));
  assert.equal((await called).user, "banned");
  assert.deepEqual(seen, ["manager", "member", "guest", "banned"]);
});

Deno.test("reconnect clears views and logs at once, and subscribers learn if nothing replaces them", async () => {
  using server = new PlayedServer();
  const both = [server.room, server.room.log("chat")], errors: string[] = [];
  for (const one of both) {
    one.subscribe({ error: ({ code }: any) => errors.push(code) });
  }
  const log = { ...entriesOf("ann", 1), at: 1 };
  (await server.one()).write(viewOf("ann".repeat(2_000)), log);
  await server.next();
  server.client.reconnect();
  assert.deepEqual(both.map((one) => one.getSnapshot()), [undefined, []]);
  const next = await server.one();
  assert.equal(next.body.subscriptions[0].have, undefined);
  next.fail();
  await server.next();
  assert.deepEqual(errors, ["unavailable", "unavailable"]);
});

Deno.test("after an observer has called reconnect, no other gets the earlier user's update", async () => {
  using server = new PlayedServer();
  const seen: string[] = [];
  server.room.subscribe((view: any) => view?.user && server.client.reconnect());
  server.room.subscribe((view: any) => view && seen.push(view.user));
  server.room.on("*", ({ type }: any) => seen.push(type), {
    onMissed: () => seen.push("missed"),
  });
  const events = [{ type: "secret" }];
  (await server.one()).write(viewOf(""), { ...viewOf("ann"), events });
  await server.next();
  assert.deepEqual(seen, ["", "missed"]);
});

Deno.test("a snapshot that is under way at reconnect is read again, and create returns none", async () => {
  using server = new PlayedServer();
  const read = server.room.snapshot(), created = server.room.create();
  const early = await server.next();
  server.client.reconnect();
  for (const asked of early) asked.answer({ ...viewOf("ann"), existed: true });
  (await server.one()).answer(viewOf("bob"));
  assert.equal((await read).user, "bob");
  assert.deepEqual(await created, { existed: true, snapshot: undefined });
});

Deno.test("a log that is being read at reconnect is read again from its first part", async () => {
  using server = new PlayedServer();
  const read = server.room.log("chat").read();
  (await server.one()).answer({ ...entriesOf("ann", 1), rest: { after: 1 } });
  const second = await server.one();
  server.client.reconnect();
  second.answer(entriesOf("ann", 2));
  (await server.one()).answer(entriesOf("bob", 1, 2));
  assert.deepEqual(await read, entriesOf("bob", 1, 2).entries);
});

Deno.test("a slow loop gets its remaining entries anew after reconnect", async () => {
  using server = new PlayedServer();
  const loop = server.room.log("chat").follow(), first = loop.next();
  (await server.one()).write(entriesOf("ann", 1, 2), entriesOf("ann", 3));
  await first;
  server.client.reconnect();
  const second = loop.next(), stream = await server.one();
  assert.equal(stream.body.subscriptions[0].log.after, 1);
  stream.write(entriesOf("bob", 2));
  assert.deepEqual((await second).value, { n: 2, value: "bob" });
});

const mistakes = {
  throws: (name: string) => () => assert.fail(name),
  rejects: (name: string) => () => Promise.reject(new Error(name)),
};

for (const [how, mistake] of Object.entries(mistakes)) {
  Deno.test(`each observer that ${how} is reported, and disturbs no other`, async () => {
    using server = new PlayedServer(), made = new DisposableStack();
    const reported = new Set<string>(), { room, client } = server;
    made.adopt(console.error, (real) => console.error = real);
    console.error = (_, { message }) => reported.add(message);
    const names = [
      "next",
      "error",
      "complete",
      "onMissed",
      "onError",
      "onComplete",
    ];
    const all = Object.fromEntries(names.map((name) => [name, mistake(name)]));
    client.connection.subscribe(mistake("connection"));
    room.subscribe(all);
    room.on("*", mistake("listener"), all);
    room.log("chat").subscribe(mistake("log"));
    room.waitFor(mistake("predicate")).catch(({ message }: any) =>
      reported.add(message)
    );
    (await server.one()).write(
      { ...entriesOf("ann", 1), at: 1 },
      viewOf("ann"),
      { at: 0, version: ["first", 1] },
      { ...viewOf("ann", "done"), hasGap: true, events: [{ type: "rung" }] },
    );
    await server.next(10);
    client.close();
    await server.next();
    assert.deepEqual(
      reported,
      new Set([...names, "connection", "listener", "log", "predicate"]
        .concat(
          how === "rejects" ? "The predicate of waitFor can't be async" : [],
        )),
    );
  });

  Deno.test(`a function for headers that ${how} fails calls with its error, and the client recovers`, async () => {
    let headers = (): unknown => ({});
    using server = new PlayedServer(
      { ...batches, socket: true },
      { headers: () => headers() },
    );
    await server.meet();
    headers = mistake("no token");
    server.room.subscribe({});
    const failed = assert.rejects(
      server.room.send({ type: "move" }, { timeoutMs: 1_000 }),
      ({ cause }: any) => cause.cause.message === "no token",
    );
    await server.next();
    server.sockets[0]!.say("rookery");
    assert.deepEqual(await server.next(1_100), []);
    await failed;
    assert.match(
      server.client.connection.getSnapshot().error.message,
      /no token/,
    );
    headers = () => ({});
    assert.equal((await server.next(3_000))[0]!.path, "stream");
  });
}

Deno.test("the JSON of a gateway or a service worker confirms no event", async () => {
  for (
    const foreign of [{ error: "offline" }, { version: "2" }, [], "ok", null]
  ) {
    using server = new PlayedServer();
    const sent = server.send();
    (await server.one()).response.resolve(Response.json(foreign));
    (await server.one(200)).answer();
    assert.equal(await sent, "ok");
  }
});

Deno.test("an answer that middleware has extended confirms its event", async () => {
  using server = new PlayedServer();
  const sent = server.send();
  const headers = { "cache-control": "no-store, no-transform" };
  (await server.one()).response.resolve(
    Response.json({ traceId: 1 }, { headers }),
  );
  assert.equal((await server.next(1_000)).length, 0);
  assert.equal(await sent, "ok");
});
