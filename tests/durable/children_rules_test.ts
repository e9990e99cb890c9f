/** One order, deleted trees, parents that say why they wait, and big families. */
import assert from "node:assert/strict";
import {
  type Append,
  type DurableStore,
  fromDurable,
  MemoryStore,
} from "rookery/durable";
import {
  type AnyEventObject,
  type AnyStateMachine,
  assign,
  createMachine,
  enqueueActions,
  fromCallback,
  fromPromise,
  spawnChild,
} from "xstate";
import { createWithin } from "../../src/durable/caller/enqueue.ts";
import { isDeleted } from "../../src/durable/format/deletion.ts";
import {
  decodeInboxEvent,
  encodeInboxEvent,
} from "../../src/durable/format/inbox_event.ts";
import {
  deleteDescendants,
  deleteDone,
  deletionsOf,
  descendantsOf,
} from "../../src/durable/operate/delete.ts";
import { withStuck } from "../../src/durable/operate/stuck.ts";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import { waitingJson } from "../../src/http/bodies/waiting_json.ts";
import { intercepted } from "../support/store_link.ts";
import { Fleet, type FleetNode, keysUpTo } from "./fleet.ts";

const actions = (act: (given: AnyEventObject) => void) => ({
  actions: enqueueActions(act as never),
});

/** The references to their roots that the work of descendants has got. */
const roots: { send(event: AnyEventObject): void }[] = [];

/** Has a child of the first type in `below`, which gets the rest. `pass` goes to that child, and `up` to the root. */
const link = createMachine({
  context: ({ input, self }: AnyEventObject) => ({
    log: [],
    below: [],
    root: self,
    ...input,
  }),
  entry: enqueueActions(({ context: { below, root }, enqueue }) => {
    if (below.length === 0) return;
    enqueue.spawnChild(below[0], {
      id: "child",
      input: { below: below.slice(1), root },
    });
  }),
  initial: "open",
  on: {
    pass: actions(({ event, enqueue }) => enqueue.sendTo("child", event.event)),
    up: actions(({ context, event, enqueue, self }) =>
      enqueue.sendTo(context.root, { ...event.event, from: self })
    ),
    note: {
      actions: assign(({ context, event }) => ({
        log: [...context.log, event.text],
        from: event.from,
      })),
    },
    mix: actions(({ context, event, enqueue }) => {
      for (const [text, way] of event.ways.entries()) {
        const to = way === "id" ? "child" : context.from;
        if (way === "stop") enqueue.stopChild("child");
        else enqueue.sendTo(to, { type: "seen", text });
      }
    }),
    seen: { actions: ({ event }: AnyEventObject) => seen.push(event.text) },
    cut: actions(({ enqueue }) => enqueue.stopChild("child")),
    "xstate.done.actor.*": {
      actions: assign({
        log: ({ context, event }) => [...context.log, event.output],
      }),
    },
  },
  states: {
    open: {
      on: { jam: "jammed", fail: "failing", work: "working", end: "done" },
    },
    jammed: { invoke: { src: "jam" } },
    failing: { invoke: { src: "fail" } },
    working: {
      invoke: {
        src: "work",
        input: ({ context }: AnyEventObject) => context.root,
      },
    },
    done: { type: "final" },
  },
  output: () => "the output",
} as never, {
  actors: {
    a: fromDurable("a"),
    b: fromDurable("b"),
    nobody: fromDurable("nobody"),
    jam: fromPromise(() => Promise.reject(new Error("jammed"))),
    fail: fromPromise(() => Promise.reject(new Error("failed"))),
    work: fromCallback(({ input }) => void roots.push(input as never)),
  },
});

const seen: number[] = [];

/** Wraps an event for the descendant so many levels down. */
function down(levels: number, event: AnyEventObject): AnyEventObject {
  return levels === 0
    ? event
    : { type: "pass", event: down(levels - 1, event) };
}

async function setUp(below: string[], given: DurableStore = new MemoryStore()) {
  const refused = { pattern: undefined as RegExp | undefined };
  const store = intercepted(
    given,
    (call, method, [batch]) =>
      method === "append" &&
        (batch as Append[]).some(({ id, state }) =>
          refused.pattern?.test(`${id} ${state}`)
        )
        ? Promise.reject(new DataRefused("violates the constraint"))
        : call(),
  );
  const fleet = new Fleet(false, store), { sim } = fleet;
  const host = (replica: FleetNode, ...types: string[]) => {
    for (const type of types) {
      const options = { work: { jam: { attempts: 1 } }, input: () => ({}) };
      replica.node.host(type, link as AnyStateMachine, options);
    }
    return replica;
  };
  const replica = host(await fleet.start(), "root", "a", "b");
  const root = replica.node.actor("root", "1");
  await sim.settle(root.create({ below }));
  await fleet.pass(3_000);
  return {
    ...replica,
    fleet,
    host,
    root,
    refused,
    ask: async (event: AnyEventObject) => {
      await sim.settle(root.ask(event));
      await fleet.pass(3_000);
    },
    waiting: () => sim.settle(root.waiting()),
    logged: async () => (await sim.settle(root.snapshot())).context.log,
    ids: async () => (await store.list({ limit: 99 })).map(({ id }) => id),
  };
}

Deno.test("events for a child keep their order by id and by reference", async () => {
  const { ask, root, fleet } = await setUp(["a"], new MemoryStore());
  await ask(down(1, { type: "up", event: { type: "note" } }));
  seen.length = 0;
  await ask({ type: "mix", ways: ["ref", "id", "ref", "ref", "id"] });
  assert.deepEqual(seen.splice(0), [0, 1, 2, 3, 4]);
  await fleet.sim.settle(
    root.ask({ type: "mix", ways: ["id", "ref", "stop"] }),
  );
  await ask({ type: "mix", ways: ["ref"] });
  assert.deepEqual(seen, [0, 1]);
});

Deno.test("a grandchild reaches its root, but neither brings it back nor reaches its successor", async () => {
  const { ask, root, fleet, node, logged, ids, refused } = await setUp(
    ["a", "b"],
    new MemoryStore(),
  );
  const { sim } = fleet;
  const up = (text: string) => ({
    type: "up",
    event: { type: "note", text },
  });
  await ask(down(2, { type: "work" }));
  const fromWork = roots.pop()!;
  await ask(down(2, up("step")));
  fromWork.send({ type: "note", text: "work" });
  await fleet.pass(1_000);
  assert.deepEqual(await logged(), ["step", "work"]);
  const key = (await ids()).find((id) => id.startsWith("b/"))!.slice(2);
  const sendLate = async () => {
    await sim.settle(node.actor("b", key).ask(up("late")));
    fromWork.send({ type: "note", text: "late" });
    await fleet.pass(3_000);
  };
  // The grandchild outlasts its root for as long as its deletion is refused.
  refused.pattern = /^b\/.*"deletions"/;
  await sim.settle(root.delete());
  await sendLate();
  assert.deepEqual(await ids(), [`b/${key}`]);
  await sim.settle(root.create({}));
  await sendLate();
  assert.deepEqual(await logged(), []);
  refused.pattern = undefined;
  await fleet.pass(3_000);
  assert.deepEqual(await ids(), ["root/1"]);
});

Deno.test("the children of a successor reach it", async () => {
  const { ask, root, fleet, logged } = await setUp(["a", "b"]);
  await fleet.sim.settle(root.delete());
  await fleet.sim.settle(root.create({ below: ["a", "b"] }));
  await ask(down(2, { type: "up", event: { type: "note", text: "new" } }));
  assert.deepEqual(await logged(), ["new"]);
});

Deno.test("0.2.0 finds the event behind the mark of a descendant", () => {
  const body = encodeInboxEvent("actor", "{}", { incarnation: 3 });
  assert.equal(body.slice(body.indexOf("\n") + 1), "{}");
  assert.deepEqual(decodeInboxEvent(body), {
    origin: "actor",
    event: "{}",
    trace: undefined,
    incarnation: 3,
    atMs: undefined,
  });
  assert.equal(decodeInboxEvent("@trace\n!{}").incarnation, undefined);
});

const transaction = () => Promise.resolve();

function withTransactions(): MemoryStore {
  const store = new MemoryStore();
  return Object.assign(store, { addLetterWithin: store.addLetter });
}

/** What the command does. */
async function deleteTree(store: DurableStore, id: string) {
  const known = await descendantsOf(store, id), row = (await store.load(id))!;
  if (!isDeleted(row)) {
    await store.append(await deletionsOf(store, [[id, row]], "", Date.now()));
  }
  const { state } = (await store.load(id))!;
  return await deleteDescendants(store, id, state, known, Date.now());
}

for (const by of ["the command", "deleteDoneAfterMs"]) {
  Deno.test(`a creation that waits doesn't undo a deletion by ${by}, but a later one counts`, async () => {
    const { fleet, ask, ids, logged } = await setUp([], withTransactions());
    const { store } = fleet;
    const create = (text: string) =>
      createWithin(store, "root/1", `{"log":["${text}"]}`, transaction);
    await ask({ type: "end" });
    await create("void");
    if (by === "the command") await deleteTree(store, "root/1");
    else await deleteDone(store, "root", Infinity, "", () => false, 1);
    await fleet.pass(40_000);
    assert.deepEqual(await ids(), []);
    await create("later");
    await fleet.pass(40_000);
    assert.deepEqual(await logged(), ["later"]);
  });
}

Deno.test("a create in a transaction that commits after the deletion doesn't bring the actor back", async () => {
  const store = new MemoryStore(), commits: (() => unknown)[] = [];
  const addLetterWithin = (letter: { to: string; body: string }) =>
    Promise.resolve(void commits.push(() => store.addLetter(letter)));
  const { fleet, root, ids } = await setUp(
    [],
    Object.assign(store, { addLetterWithin }),
  );
  for (const expected of [[], ["root/1"]]) {
    await fleet.sim.settle(root.create({}, { transaction }));
    await fleet.sim.settle(root.delete());
    for (const commit of commits.splice(0)) await commit();
    await fleet.pass(40_000);
    assert.deepEqual(await ids(), expected);
  }
});

Deno.test("the command deletes descendants without a node, also one that hasn't started yet", async () => {
  const { fleet, node, host, ids } = await setUp(["a", "b", "nobody"]);
  await fleet.sim.settle(node.stop());
  assert.deepEqual(await deleteTree(fleet.store, "root/1"), {
    count: 3,
    left: [],
  });
  assert.deepEqual(await ids(), []);
  // The row that is left of `b` still has the start in its outbox.
  const started: string[] = [];
  host(await fleet.start(), "b").node.host(
    "nobody",
    createMachine({ entry: () => started.push("nobody") }),
  );
  await fleet.pass(5_000);
  assert.deepEqual([await ids(), started], [[], []]);
});

Deno.test("the command names a descendant that is too busy, and continues there the next time", async () => {
  const { fleet, node, ids } = await setUp(["a", "b", "a"]);
  await fleet.sim.settle(node.stop());
  const busy = (await ids()).find((id) => id.startsWith("b/"))!;
  const losing = (races: number) =>
    intercepted(
      fleet.store,
      (call, method, [batch]) =>
        method === "append" && (batch as Append[])[0]!.id === busy &&
          races-- > 0
          ? Promise.resolve([false])
          : call(),
    );
  const { left } = await deleteTree(losing(Infinity), "root/1");
  assert.deepEqual(
    [left, await ids()],
    [[{ id: busy, reason: "busy" }], [busy]],
  );
  assert.deepEqual(await deleteTree(losing(20), "root/1"), {
    count: 1,
    left: [],
  });
  assert.deepEqual(await ids(), []);
});

Deno.test("the command names a descendant that is in another store", async () => {
  const { fleet, ids } = await setUp(["a"]);
  const [child] = await ids();
  const without = intercepted(
    fleet.store,
    (call, method, [id]) =>
      method === "load" && id === child ? Promise.resolve() : call(),
  );
  assert.deepEqual((await deleteTree(without, "root/1")).left, [
    { id: child, reason: "elsewhere" },
  ]);
});

Deno.test("a root shows the way down to a parked descendant, rather than to one that retries", async () => {
  const { ask, waiting, ids, fleet, node } = await setUp(["a", "b"]);
  const path = (await ids()).slice(0, 2);
  assert.deepEqual(Object.keys(await waiting()).sort(), [
    "children",
    "events",
    "for",
    "text",
  ]);
  await ask(down(1, { type: "fail" }));
  assert.deepEqual((await waiting()).stuck?.path, path.slice(0, 1));
  assert.match((await waiting()).text, /Stuck at a\/.*: Retries "fail"/);
  await ask(down(2, { type: "jam" }));
  const { stuck, text } = await waiting();
  const own =
    `Parked until you retry it, after attempt 1 of "jam" failed: jammed`;
  assert.deepEqual(stuck, {
    for: "operator",
    name: "jam",
    attempt: 1,
    error: "jammed",
    path,
    text: own,
  });
  assert.ok(text.endsWith(`. Stuck at ${path.join(" > ")}: ${own}`), text);
  await fleet.sim.settle(node.actor("b", path[1]!.slice(2)).delete());
  assert.notEqual((await waiting()).stuck?.for, "operator");
});

Deno.test("a parent says that no node hosts its child, whether that has started or not", async () => {
  const { fleet, node, host, waiting } = await setUp(["a", "nobody"]);
  const first = await waiting();
  assert.match(
    first.text,
    /Stuck at a\/\S+ > nobody\/\S+ No node hosts nobody$/,
  );
  assert.ok("at_ms" in Object(waitingJson(first).stuck));
  await fleet.sim.settle(node.stop());
  const root = host(await fleet.start(), "root").node.actor("root", "1");
  const { stuck } = await fleet.sim.settle(root.waiting());
  assert.deepEqual([stuck?.for, stuck?.text], ["node", "No node hosts a"]);
});

Deno.test("a parent says that the database refuses the own step of its child", async () => {
  const { node, fleet, refused, ids, waiting } = await setUp(["a"]);
  refused.pattern = /^a\/.*"bad"/;
  const child = node.actor("a", (await ids())[0]!.slice(2));
  await child.enqueue({ type: "note", text: "bad" });
  await fleet.pass(1_000);
  assert.match((await waiting()).text, /Stuck at a\/.*the store, which fails/);
});

Deno.test("the search for a stuck descendant takes the first, and says how many it has left out", async () => {
  const children = keysUpTo(40).map((key) => ({ id: `a/${key}` }));
  const bookkeeping = { senders: [], outbox: [], children };
  const stored = { state: JSON.stringify({ bookkeeping }) } as never;
  const own = {
    for: "event",
    events: [],
    text: "",
    children: ["a/0"],
  } as const;
  const search = (descendantsMax: number, isHosted: boolean) =>
    withStuck(own, stored, {
      load: () => Promise.resolve(undefined),
      hostingOf: () => undefined,
      isHosted: () => isHosted,
      isLate: () => false,
      descendantsMax,
      wallMs: 0,
    });
  assert.deepEqual((await search(40, false)).stuck?.path, ["a/0"]);
  assert.equal((await search(40, true)).unchecked, undefined);
  const { unchecked, text } = await search(35, true);
  assert.equal(unchecked, 5);
  assert.match(text, /At least 5 descendants were not checked$/);
});

Deno.test("a parent says that its child no longer fits its machine", async () => {
  const { node, waiting } = await setUp(["a"]);
  const other = createMachine({ initial: "other", states: { other: {} } });
  node.host("a", other, { replace: true });
  assert.equal((await waiting()).stuck?.for, "version");
});

for (
  const [what, event, pattern] of [
    [
      "event",
      { type: "up", event: { type: "note", text: "bad" } },
      /^root.*"bad"/,
    ],
    ["output", { type: "end" }, /^root.*the output/],
  ] as const
) {
  Deno.test(`a child's ${what} that the database refuses is reported once, shown by the parent, and arrives later`, async () => {
    const { ask, waiting, refused, reported, fleet, logged } = await setUp([
      "a",
    ]);
    refused.pattern = pattern;
    await ask(down(1, event));
    await fleet.pass(20_000);
    assert.match(
      (await waiting()).text,
      /Stuck at a\/.*: Waits for root\/1 to take its event, which fails: .*violates/,
    );
    assert.match(
      JSON.stringify(reported("store_warning")),
      /^\[\{[^{]*root\/1: [^{]*violates the constraint[^{]*\}\]$/,
    );
    refused.pattern = undefined;
    await fleet.pass(2_000);
    assert.equal((await logged()).length, 1);
    assert.equal((await waiting()).stuck, undefined);
  });
}

Deno.test("events wait in order behind one that the database refuses, and a stop doesn't", async () => {
  const { ask, waiting, refused, reported, fleet, root, ids } = await setUp([
    "a",
  ]);
  const note = (text: string) => down(1, { type: "note", text });
  const child = (await ids())[0]!;
  refused.pattern = /^a\/.*"bad"/;
  await ask(note("bad"));
  await ask(note("good"));
  assert.match(
    (await waiting()).text,
    /Stuck at a\/.*: Its parent can't deliver to it: .*violates/,
  );
  assert.equal(reported("store_warning").length, 1);
  refused.pattern = undefined;
  await fleet.pass(2_000);
  assert.match(
    (await fleet.store.load(child))!.state,
    /"log":\["bad","good"\]/,
  );
  refused.pattern = /^a\/.*"worse"/;
  await ask(note("worse"));
  // More than fit into one batch.
  await fleet.sim.settle(
    Promise.all(keysUpTo(300).map((text) => root.ask(note(text)))),
  );
  await ask({ type: "cut" });
  assert.deepEqual(await ids(), ["root/1"]);
  assert.equal(reported("store_warning").length, 2);
});

Deno.test("a refused note on an undelivered event holds nothing up", async () => {
  const { ask, refused, fleet, ids } = await setUp(["a"]);
  refused.pattern = /^a\/.*"bad"|violates/;
  await ask(down(1, { type: "note", text: "bad" }));
  refused.pattern = /violates/;
  await fleet.pass(3_000);
  assert.deepEqual(await fleet.store.due(Infinity, 9), []);
  assert.equal((await ids()).length, 2);
});

const spawning = (type: string, count: number, onInput = () => {}) =>
  enqueueActions(({ enqueue, event }) => {
    for (const key of keysUpTo(count)) {
      enqueue.spawnChild(type, { id: `${event.type} ${key}`, input: onInput });
    }
  });

Deno.test("a parent without room for an output or its error is parked, and gets all outputs once it has room", async () => {
  const fleet = new Fleet(), { sim, store } = fleet;
  const start = async (state_bytes_max: number) => {
    const replica = await fleet.start({ durable: { store, state_bytes_max } });
    const output = () => "x".repeat(200);
    replica.node.host("part", createMachine({ type: "final", output }));
    const results = assign({
      results: ({ context, event }) => [...context.results, event.output],
    });
    replica.node.host(
      "all",
      createMachine({
        context: { results: [] },
        entry: spawning("part", 12),
        on: { "xstate.done.actor.*": { actions: results } },
      } as never, { actors: { part: fromDurable("part") } }),
    );
    return { ...replica, all: replica.node.actor("all", "1") };
  };
  const small = await start(2_500);
  await sim.settle(small.all.create());
  await fleet.pass(100_000);
  const waiting = await sim.settle(small.all.waiting());
  assert.equal(waiting.for, "operator");
  assert.match(
    waiting.text,
    /The output of part\/.* is too large for its parent/,
  );
  assert.equal(small.reported("actor_crashed").length, 1);
  await sim.settle(small.node.stop());
  const { all, node } = await start(20_000);
  assert.equal(await sim.settle(node.count("all", { status: "parked" })), 1);
  await sim.settle(all.retry());
  await fleet.pass(40_000);
  assert.equal((await sim.settle(all.snapshot())).context.results.length, 12);
  assert.equal((await sim.settle(all.waiting())).for, "event");
});

Deno.test("host refuses to wait for snapshots that a durable child doesn't send", async () => {
  const { node } = await new Fleet().start();
  const child = fromDurable("child"), onSnapshot = { actions: () => {} };
  const plain = createMachine({});
  const watch = spawnChild("child", { syncSnapshot: true });
  const inner = createMachine({ invoke: { src: child, onSnapshot } });
  const on = { "xstate.snapshot.*": onSnapshot };
  const machines: [object, object, RegExp?][] = [
    [{ invoke: { src: "child", onSnapshot } }, { child }, /onSnapshot/],
    [{ invoke: { src: "inner" } }, { inner }, /onSnapshot/],
    [{ entry: watch }, { child }, /syncSnapshot/],
    [{ on: { go: { actions: "watch" } } }, { child }, /syncSnapshot/],
    [{ on }, { child }],
    [{ on }, { child, plain }],
    [
      { invoke: [{ src: "plain", onSnapshot }, { src: "child" }] },
      { child, plain },
    ],
  ];
  for (const [at, [config, actors, expected]] of machines.entries()) {
    const parts = { actors, actions: { watch } };
    const host = () =>
      node.host(`m${at}`, createMachine(config as never, parts as never));
    if (expected) assert.throws(host, expected, `machine ${at}`);
    else host();
  }
});

Deno.test("a step fails if it spawns a durable child whose snapshots its machine expects", async () => {
  const fleet = new Fleet(), { node } = await fleet.start();
  const actors = { child: fromDurable("child"), plain: createMachine({}) };
  const cases = [
    ["child", "xstate.snapshot.*", true],
    ["child", "xstate.snapshot.it", true],
    ["child", "xstate.snapshot.other", false],
    ["child", "*", false],
    ["plain", "xstate.snapshot.*", false],
  ] as const;
  for (const [at, [src, type, isRefused]] of cases.entries()) {
    const entry = assign(({ spawn }) => (
      { ref: spawn(src, { id: "it", syncSnapshot: true }) }
    ));
    const config = { entry, on: { [type]: { actions: () => {} } } };
    node.host(`m${at}`, createMachine(config as never, { actors }));
    const created = fleet.sim.settle(node.actor(`m${at}`, "1").create());
    if (isRefused) await assert.rejects(created, /syncSnapshot.*`self`/);
    else await created;
  }
});

Deno.test("the 501st child ends its step, also where a machine would handle the error", async () => {
  const fleet = new Fleet(), { node } = await fleet.start();
  let count = 0;
  const actors = { part: fromDurable("part") };
  const entry = spawning("part", 3_000, () => void count++);
  const inner = createMachine({ entry } as never, { actors });
  node.host("first", createMachine({ entry } as never, { actors }));
  node.host(
    "nested",
    createMachine({ invoke: { src: inner, onError: { actions: () => {} } } }),
  );
  for (const type of ["first", "nested"]) {
    count = 0;
    await assert.rejects(
      fleet.sim.settle(node.actor(type, "1").create()),
      /can have 500 durable children/,
    );
    // A first step that fails is repeated once, after the node has read that no creation waits.
    assert.equal(count, 2 * 501);
  }
});

Deno.test("one step can replace 500 children by 500 others", async () => {
  const fleet = new Fleet(), { node } = await fleet.start();
  const invoke = keysUpTo(500).map(() => ({ src: "part" }));
  node.host(
    "all",
    createMachine({
      initial: "a",
      states: { a: { invoke, on: { next: "b" } }, b: { invoke } },
    } as never, { actors: { part: fromDurable("part") } }),
  );
  const next = node.actor("all", "1").ask({ type: "next" });
  assert.equal((await fleet.sim.settle(next)).value, "b");
});

Deno.test("a caller, and the child of another parent, go ahead of the starts of a large tree", async () => {
  const slow = intercepted(new MemoryStore(), async (call, method) => {
    if (method === "append") {
      await new Promise((done) =>
        fleet.sim.clock.setTimeout(done as never, 20)
      );
    }
    return await call();
  });
  const fleet: Fleet = new Fleet(false, slow), { node } = await fleet.start();
  const parent = (type: string, count: number) =>
    createMachine({ entry: spawning("child", count) } as never, {
      actors: { child: fromDurable(type) },
    });
  let started = 0, startedBeforeOther: number | undefined;
  node.host("leaf", createMachine({ entry: () => void started++ }));
  node.host(
    "other",
    createMachine({ entry: () => startedBeforeOther = started }),
  );
  node.host("part", parent("leaf", 500));
  node.host("tree", parent("part", 4));
  node.host("small", parent("other", 1));
  await fleet.sim.settle(node.actor("tree", "1").create());
  await fleet.until(() => started > 0);
  assert.equal(await fleet.time(node.actor("small", "1").create()), 20);
  await fleet.until(() => startedBeforeOther !== undefined);
  // It takes three appends, with each of which 256 leaves start.
  assert.ok(startedBeforeOther! <= 1_024, `after ${startedBeforeOther} leaves`);
});
