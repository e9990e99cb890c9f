// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine, emit } from "xstate";
import { connect } from "rookery/client";
import { MemoryStore, refTo } from "rookery/durable";
import { t } from "rookery/erlang";
import { Atom, Tuple } from "rookery/etf";
import { serve } from "rookery/serve";
import { WINDOW } from "../../src/keyed/key_queue.ts";
import { CALLS_MAX } from "../../src/keyed/router.ts";
import { as, RestWorld, users } from "../http/rest_world.ts";
import { connecting } from "../support/sim_distribution.ts";
import { add, keysUpTo, Nodes, room } from "./rooms.ts";

const notes = createMachine({
  context: { all: [] as unknown[] },
  on: {
    note: {
      actions: [
        assign({ all: ({ context, event }) => [...context.all, event.text] }),
        emit(({ event }: any) => ({ type: "noted", text: event.text })),
      ],
    },
  },
});

const note = (text: unknown) => ({ type: "note", text });

const withStore = (store = new MemoryStore()) => ({
  ...connecting(),
  durable: { store },
});

Deno.test("calls that begin before any host is known keep their order, with and without a store", async () => {
  for (const settings of [connecting(), withStore()]) {
    await using all = new Nodes();
    const caller = await all.start(settings), actor = caller.actor("room", "1");
    const heard: unknown[] = [], changed = note(2);
    actor.on("noted", ({ text }: any) => heard.push(text));
    actor.send(note(1));
    const asked = actor.ask(changed), stop = new AbortController();
    const aborted = actor.ask(note("never"), { signal: stop.signal });
    const created = assert.rejects(actor.create(), /create needs a store/);
    changed.text = "too late";
    actor.send(note(3));
    stop.abort();
    await assert.rejects(aborted, { name: "AbortError" });
    await all.pass(1_000);
    (await all.start()).host("room", notes, { store: false });
    await all.until(() => actor.isInMemory);
    actor.send(note(4));
    await all.settle(asked);
    await all.pass(100);
    assert.deepEqual(heard, [1, 2, 3, 4]);
    await all.settle(created);
  }
});

Deno.test("a call for a type without hosts fails in time, and says why", async () => {
  await using all = new Nodes();
  const caller = await all.start(), actor = caller.actor("room", "1");
  const fails = (message: RegExp) =>
    assert.rejects(all.settle(actor.ask(add, { timeoutMs: 500 })), {
      code: "noproc",
      message,
    });
  await fails(/No connected node hosts room \(waited 500 ms\)/);
  const host = await all.host();
  await all.settle(actor.ask(add));
  await all.settle(host.stop());
  await all.pass(100);
  await fails(/room\/1 is not running \(waited 500 ms\)/);
  const waiting = assert.rejects(actor.ask(add), /room has a store now/);
  (await all.start(withStore())).host("room", room);
  await all.settle(waiting);
  assert.equal(await all.settle(actor.ask(add)), 1);
});

Deno.test("a node that stops as it starts waits for its cluster only if it has events to send", async () => {
  await using all = new Nodes();
  const host = await all.host(), watcher = await all.start();
  watcher.actor("hall", "1").subscribe({ error() {} });
  assert.ok(await all.timeOf(watcher.stop()) < 100);
  const sender = await all.start();
  sender.actor("room", "1").send(add);
  sender.actor("hall", "1").send(add);
  assert.ok(await all.timeOf(sender.stop()) < 2_100);
  assert.equal(await host.actor("room", "1").ask(add), 2);
  assert.deepEqual(all.seen("message_dropped").map(({ to }) => to), ["hall/1"]);
});

Deno.test("durable and spawned machines reach keys with sendTo, and keys reach them", async () => {
  await using all = new Nodes();
  const host = await all.host(notes), other = await all.start(withStore());
  host.host("relay", room, { store: false });
  other.host("order", room);
  other.host("diary", notes);
  const spawned = other.spawn("teller", room);
  const tell = (from: any, to: unknown, texts: unknown[]) =>
    all.settle(from.ask({ type: "tell", to, events: texts.map(note) }));
  await tell(other.actor("order", "1"), refTo("room", "1"), [1, new Date(2)]);
  await all.pass(100);
  await tell(spawned, refTo("room", "1"), [3]);
  await tell(other.actor("relay", "1"), refTo("diary", "1"), [4, 5]);
  await all.pass(100);
  const noted = async (type: string) =>
    (await all.settle<any>(host.actor(type, "1").snapshot())).context.all;
  assert.deepEqual(await noted("room"), [1, new Date(2), 3]);
  assert.deepEqual(await noted("diary"), [4, 5]);
  assert.deepEqual(all.seen("message_dropped"), []);
});

Deno.test("the events of a durable machine arrive once and in order, although their answers are lost", async () => {
  await using all = new Nodes();
  const sender = await all.start(withStore());
  sender.host("order", room);
  const tell = (texts: string[]) =>
    all.settle(
      sender.actor("order", "1").ask({
        type: "tell",
        to: refTo("room", "1"),
        events: texts.map(note),
      }),
    );
  const texts = keysUpTo(30);
  await tell(texts.slice(0, 10));
  const host = await all.host(notes);
  await all.pass(500);
  all.sim.network.setLink("10.0.0.2", "10.0.0.1", { lossRate: 1 });
  await tell(texts.slice(10, 20));
  await all.until(() => sender.nodes().length === 0);
  await tell(texts.slice(20));
  all.sim.network.setLink("10.0.0.2", "10.0.0.1", { lossRate: 0 });
  await all.pass(20_000);
  assert.deepEqual(
    (await host.actor("room", "1").snapshot()).context.all,
    texts,
  );
  const { outbox } = await all.settle<any>(
    sender.actor("order", "1").waiting(),
  );
  assert.equal(outbox?.length ?? 0, 0);
});

Deno.test("a caller keeps a limited number of calls for a key, and events beyond them", async () => {
  await using all = new Nodes();
  const node = await all.start();
  node.host("room", room, { store: false });
  const actor = node.actor("room", "1");
  const mayGoOn = keysUpTo(CALLS_MAX).map(() => actor.send({ type: "keep" }));
  assert.equal(mayGoOn.indexOf(false), WINDOW - 1);
  const calls = keysUpTo(CALLS_MAX).map(() => actor.ask(add));
  await assert.rejects(actor.ask(add), { code: "busy" });
  assert.equal(actor.send(add), false);
  await all.settle(Promise.all(calls));
  assert.deepEqual(all.seen("message_dropped"), []);
  assert.equal(await all.settle(actor.ask(add)), CALLS_MAX + 2);
});

Deno.test("a process calls a key with a tuple, at any host", async () => {
  await using all = new Nodes();
  const options = { erlang: { add: { reply: t.int } } };
  const hosts = [await all.host(room, options), await all.host(room, options)];
  const term = new Tuple([new TextEncoder().encode("1"), new Atom("add")]);
  for (const [at, { name: node }] of hosts.entries()) {
    const process = hosts[0].erlang.actor({ name: "room", node });
    assert.equal(await all.settle(process.call(term)), at + 1);
  }
  assert.throws(
    () => hosts[0].host("room", room, { store: false, replace: true }),
    /its option erlang has changed/,
  );
});

Deno.test("a page follows its key through a move", async () => {
  await using all = new Nodes();
  const first = await all.host(notes), server = await all.start();
  const { clock } = all.sim.host("10.0.0.9");
  const api = serve(server, {
    room: {
      events: ["note"],
      authorize: () => true,
      view: ({ context }: any) => context,
    },
  } as any, { clock });
  const client: any = connect("http://localhost/api", {
    clock,
    fetch: (url, init) => api(new Request(url, init)),
  });
  const page = client.actor("room", "1");
  page.subscribe({});
  await all.settle(page.send(note(1)));
  await all.host(notes);
  await all.settle(Promise.all([first.stop(), page.send(note(2))]));
  await all.pass(500);
  assert.deepEqual(page.getSnapshot().all, [1, 2]);
  client.close();
});

Deno.test("REST reaches a key, and /readyz waits for its host", async () => {
  await using world = await RestWorld.start(
    users,
    undefined,
    undefined,
    {},
    { distribution: { cookie: "monster" } },
  );
  assert.equal((await world.ask("GET", "/readyz")).status, 200);
  world.node.host("room", room, { store: false });
  assert.equal((await world.ask("GET", "/readyz")).status, 503);
  const post = (path: string, headers = {}) =>
    world.ask("POST", `/v1/actors/room/${path}`, {
      as: as.root,
      json: add,
      headers,
    });
  for (const _ of [1, 2]) {
    const { status, json } = await post("send?key=1", {
      "idempotency-key": "once",
    });
    assert.deepEqual([status, json], [202, { ready: true }]);
  }
  assert.equal((await post("ask?key=1")).json, 2);
  assert.match(
    (await post("ask")).json.detail,
    /type of keyed actors. Name one with \?key=/,
  );
  assert.equal((await world.ask("GET", "/readyz")).status, 200);
});
