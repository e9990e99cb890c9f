/** The rules of `fromList`, on the simulated clock. */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { type Node, startNode } from "rookery";
import {
  type Append,
  type DurableStore,
  fromList,
  type Listed,
  type ListQuery,
  type LiveList,
  type LiveListOptions,
} from "rookery/durable";
import { assign, createMachine } from "xstate";
import { ListWindow } from "../../src/durable/host/list_window.ts";
import {
  type Call,
  failure,
  hang,
  hidingWriters,
  intercepted,
} from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";
import { minimalStore } from "./world.ts";

const ticket = createMachine({
  context: { tenant: "", title: "" },
  initial: "open",
  on: { set: { actions: assign(({ event }) => event.to) } },
  states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
});

const inMemory = { store: false, idleMs: 5_000 } as const;

class Desk extends Replicas {
  /** Decides about the calls of the nodes from `reader`. */
  link = (call: Call, _method: unknown, _given: unknown[]) => call();
  /** The rows that they have listed. */
  rows = 0;

  async writer(options = {}, store?: DurableStore): Promise<Node> {
    const node = await this.start(store);
    node.host("ticket", ticket, {
      index: {
        tenant: ({ context }) => context.tenant,
        title: ({ context }) => context.title,
      },
      ...options,
    });
    await this.sim.advanceAsync(1_000);
    return node;
  }

  get linked(): DurableStore {
    return intercepted(this.store, async (call, method, given) => {
      const result = await this.link(call, method, given);
      if (method === "list") this.rows += (result as []).length;
      return result;
    });
  }

  reader(): Promise<Node> {
    return this.start(hidingWriters(this.linked));
  }

  /** Subscribes to a new list. `seen` has the text of each snapshot. */
  async watch(node: Node, options: LiveListOptions = {}) {
    const name = `list${++this.#lists}`, seen: string[] = [];
    node.host(name, fromList("ticket", () => options), inMemory);
    const list = { seen, text: "", context: undefined as unknown as LiveList };
    node.actor(name, "a").subscribe(({ value, context }) => {
      const keys = (context as LiveList).actors.map(({ key }) => key);
      seen.push(list.text = [value, ...keys].join(" "));
      list.context = context;
    });
    await this.sim.advanceAsync(1_000);
    return list;
  }
  #lists = 0;

  set(node: Node, keys: Iterable<string>, to: object = {}): Promise<unknown> {
    return this.ask(node, keys, { type: "set", to });
  }

  ask(
    node: Node,
    keys: Iterable<string>,
    event: { type: string; to?: object },
  ) {
    return this.sim.settle(
      Promise.all([...keys].map((key) => node.actor("ticket", key).ask(event))),
    );
  }

  /** Delays the answer to the next `list` that passes the test, until the result is called. */
  holdNext(test: (query: ListQuery) => boolean): () => void {
    const held = Promise.withResolvers<void>();
    let isUsed = false;
    this.link = async (call, method, [query]) => {
      const isHeld = !isUsed && method === "list" && test(query as ListQuery);
      isUsed ||= isHeld;
      const result = await call();
      if (isHeld) await held.promise;
      return result;
    };
    return () => {
      assert.ok(isUsed);
      held.resolve();
    };
  }
}

const numbered = (from: number, length: number) =>
  Array.from({ length }, (_, n) => String(from + n).padStart(4, "0"));

Deno.test("the cost of lists follows the changes, and ends with their viewers", async () => {
  await using desk = new Desk();
  const { sim } = desk, writer = await desk.writer(), web = await desk.reader();
  for (let n = 0; n < 5; n++) {
    const keys = numbered(0, 600).filter((_, at) => at % 5 === n);
    await desk.set(writer, keys, { tenant: `t${n}` });
  }
  const inbox = fromList("ticket", (tenant) => (
    { where: { tenant }, state: "open", limit: 5, countMax: 119 }
  ));
  web.host("inbox", inbox, inMemory);
  const counts: number[] = [];
  const subscriptions = [0, 1, 2, 3, 4].map((n) =>
    web.actor("inbox", `t${n}`).subscribe(({ context }) =>
      counts[n] = context.count
    )
  );
  async function rowsOf(ms: number, act?: () => unknown): Promise<number> {
    desk.rows = 0;
    await act?.();
    await sim.advanceAsync(ms);
    return desk.rows;
  }
  const close = (keys: string[]) => desk.ask(writer, keys, { type: "close" });
  await sim.advanceAsync(3_000);
  assert.deepEqual(counts, Array(5).fill(119));
  assert.equal(await rowsOf(120_000), 0);
  assert.equal(await rowsOf(1_000, () => close(numbered(588, 12))), 12);
  assert.deepEqual(counts, [118, 118, 118, 117, 117]);
  for (const subscription of subscriptions) subscription.unsubscribe();
  await sim.advanceAsync(10_000);
  assert.equal(await rowsOf(10_000, () => close(numbered(500, 9))), 0);

  desk.rows = 0;
  const top = await desk.watch(web, { state: "open", limit: 2 });
  assert.ok(desk.rows < 250, `${desk.rows} rows for a page of 2`);
  await desk.set(writer, ["0400"]);
  await rowsOf(1_000, () => close(numbered(0, 300)));
  assert.deepEqual(top.seen.slice(-2), ["live 0000 0001", "live 0300 0301"]);
});

for (const [name, fault] of Object.entries({ failure, hang })) {
  for (const only of [undefined, "list"]) {
    Deno.test(`a list keeps its rows and is stale during a ${name} of ${only ?? "the store"}`, async () => {
      await using desk = new Desk();
      const writer = await desk.writer(), web = await desk.reader();
      await desk.set(writer, "a");
      const list = await desk.watch(web), { link } = desk;
      desk.link = (call, method) =>
        method === (only ?? method) ? fault() : call();
      await desk.set(writer, "b");
      await desk.sim.advanceAsync(fault === failure ? 1_000 : 2_500);
      assert.equal(list.text, "stale a");
      assert.match(list.context.error!, /answer|not read/);
      const late = await desk.watch(web);
      desk.link = link;
      await desk.sim.advanceAsync(fault === failure ? 3_000 : 20_000);
      assert.deepEqual([list.text, late.text], ["live a b", "live a b"]);
      assert.equal(list.context.error, undefined);
    });
  }
}

Deno.test("while polls fail, a list is stale, and afterwards it waits for no read from before", async () => {
  await using desk = new Desk();
  const writer = await desk.writer(), web = await desk.reader();
  const first = await desk.watch(web);
  const releaseRound = desk.holdNext((query) => "ids" in query);
  await desk.set(writer, "a");
  await desk.sim.advanceAsync(1_000);
  const releaseLoad = desk.holdNext(() => true);
  const second = await desk.watch(web);
  desk.link = (call, method) => method === "pollNews" ? failure() : call();
  await desk.sim.advanceAsync(1_000);
  releaseLoad();
  await desk.sim.advanceAsync(500);
  assert.deepEqual([first.text, second.text], ["stale", "stale"]);
  desk.link = (call) => call();
  await desk.sim.advanceAsync(2_000);
  await desk.set(writer, "b");
  await desk.sim.advanceAsync(1_000);
  assert.deepEqual([first.text, second.text], ["live a b", "live a b"]);
  releaseRound();
});

Deno.test("while a poll is late, a list is stale, although it shows the changes of its own node", async () => {
  await using desk = new Desk();
  const writer = await desk.writer();
  const web = await desk.writer({}, hidingWriters(desk.linked));
  const list = await desk.watch(web), held = Promise.withResolvers<void>();
  const { link } = desk;
  desk.link = (call, method) =>
    method === "pollNews" ? held.promise.then(call) : call();
  await desk.sim.advanceAsync(2_500);
  assert.equal(list.text, "stale");
  await desk.set(web, "a");
  await desk.sim.advanceAsync(1_000);
  assert.equal(list.text, "stale a");
  desk.link = link;
  held.resolve();
  await desk.sim.advanceAsync(500);
  assert.deepEqual([list.text, list.context.error], ["live a", undefined]);
  await desk.sim.settle(writer.stop());
});

Deno.test("a list is live again after a slow read that only another list needed", async () => {
  await using desk = new Desk();
  const writer = await desk.writer(), web = await desk.reader();
  const all = await desk.watch(web), { link } = desk;
  const other = await desk.watch(web, { where: { tenant: "other" } });
  const held = Promise.withResolvers<void>();
  desk.link = (call, method) =>
    method === "load" ? held.promise.then(call) : call();
  await desk.set(writer, "a", { title: "Café" });
  await desk.sim.advanceAsync(6_000);
  assert.equal(all.text, "stale");
  desk.link = link;
  held.resolve();
  await desk.sim.advanceAsync(1_000);
  assert.deepEqual([all.text, other.text], ["live a", "live"]);
});

Deno.test("a list without viewers ends, although its rows keep changing", async () => {
  await using desk = new Desk();
  const writer = await desk.writer(), web = await desk.reader();
  web.host("all", fromList("ticket", () => ({})), inMemory);
  await desk.sim.settle(web.actor("all", "a").snapshot());
  for (let n = 0; n < 20; n++) {
    if (n === 15) desk.rows = 0;
    await desk.set(writer, "a", { title: `${n}` });
    await desk.sim.advanceAsync(1_000);
  }
  assert.equal(desk.rows, 0);
});

Deno.test("a window that overflows forgets its last row, and takes none from beyond it", () => {
  const window = new ListWindow({ type: "t", limit: 2 }, [], 2, 2);
  const add = (id: string) => window.update(id, { id, seq: 1 } as Listed);
  [..."bca"].forEach(add);
  assert.equal(window.isShort, false);
  window.update("a", undefined);
  add("d");
  assert.deepEqual(window.rows.map(({ id }) => id), ["b"]);
  assert.equal(window.isShort, true);
});

Deno.test("a slow load delays no other list, and misses no change", async () => {
  await using desk = new Desk();
  const writer = await desk.writer(), web = await desk.reader();
  await desk.set(writer, "a");
  const first = await desk.watch(web), release = desk.holdNext(() => true);
  const second = await desk.watch(web);
  await desk.set(writer, "b");
  await desk.sim.advanceAsync(1_000);
  assert.deepEqual([first.text, second.text], ["live a b", "loading"]);
  await desk.sim.advanceAsync(6_000);
  assert.deepEqual([first.text, second.text], ["live a b", "loading"]);
  release();
  await desk.sim.advanceAsync(1_000);
  assert.equal(second.text, "live a b");
});

Deno.test("the first list of a node misses no change that a poll has skipped", async () => {
  await using desk = new Desk();
  const writer = await desk.writer(), web = await desk.reader();
  await desk.sim.advanceAsync(1_000);
  const held = Promise.withResolvers<void>();
  desk.link = (call, method) =>
    method === "pollNews" ? held.promise.then(call) : call();
  await desk.sim.advanceAsync(1_000);
  const list = await desk.watch(web, { limit: 0, countMax: 9 });
  await desk.set(writer, "ab");
  await desk.sim.advanceAsync(1_500);
  assert.equal(list.text, "stale");
  held.resolve();
  await desk.sim.advanceAsync(1_000);
  assert.deepEqual([list.text, list.context.count], ["live", 2]);
});

Deno.test("a change below the page makes no snapshot, and a list that is replaced uses its new options", async () => {
  await using desk = new Desk();
  const node = await desk.writer();
  await desk.set(node, "ab");
  const list = await desk.watch(node, { limit: 1 });
  const count = list.seen.length;
  await desk.set(node, "b", { title: "Below the page" });
  await desk.sim.advanceAsync(1_000);
  assert.deepEqual([list.text, list.seen.length], ["live a", count]);
  const all = fromList("ticket", () => ({}));
  node.host("list1", all, { ...inMemory, replace: true });
  await desk.sim.advanceAsync(1_000);
  assert.equal(list.text, "live a b");
});

Deno.test("a slow read of changes doesn't put an old row into a newer list", async () => {
  await using desk = new Desk();
  const writer = await desk.writer(), web = await desk.reader();
  await desk.watch(web);
  const release = desk.holdNext((query) => "ids" in query);
  await desk.set(writer, "a");
  await desk.sim.advanceAsync(1_000);
  await desk.ask(writer, "a", { type: "close" });
  const open = await desk.watch(web, { state: "open" });
  release();
  await desk.sim.advanceAsync(1_000);
  assert.deepEqual(open.seen.filter((text) => text !== "loading"), ["live"]);
});

Deno.test("a row with a long field never shows what it has got with another tenant", async () => {
  await using desk = new Desk();
  const writer = await desk.writer(), web = await desk.reader();
  const list = await desk.watch(web, { where: { tenant: "acme" } });
  const release = desk.holdNext((query) => "ids" in query);
  await desk.set(writer, "a", { tenant: "acme", title: "Café" });
  await desk.sim.advanceAsync(1_000);
  await desk.set(writer, "a", { tenant: "rival", title: "Secret é" });
  release();
  await desk.sim.advanceAsync(1_000);
  assert.deepEqual(list.seen.filter((text) => text !== "loading"), ["live"]);
});

Deno.test("a list shows a write of its own node that takes effect after it has failed", async () => {
  await using desk = new Desk();
  const node = await desk.writer({}, desk.linked), { link } = desk;
  const list = await desk.watch(node);
  let write: Call | undefined;
  desk.link = (call, method, [batch]) => {
    if (method !== "append" || (batch as Append[]).length === 0) return call();
    write ??= call;
    return failure();
  };
  const asked = node.actor("ticket", "a").ask({ type: "set", to: {} });
  await desk.sim.settle(assert.rejects(asked));
  await write!();
  await desk.sim.advanceAsync(30_000);
  assert.equal(list.text, "live a");
  desk.link = link;
});

Deno.test("a list shows a deletion that a saved key's next host stores under the lease of the list's node", async () => {
  await using desk = new Desk();
  const { sim } = desk;
  const start = async (address: string, store: DurableStore) => {
    const node = await sim.settle(startNode({
      name: `web@${address}`,
      topologies: {},
      warnings: false,
      distribution: { cookie: "biscuit", connect: ["web@10.0.0.1"] },
      durable: { store },
    }, sim.host(address)));
    node.host("ticket", ticket, { store: { everyMs: 100 } });
    await sim.advanceAsync(5_000);
    return node;
  };
  const first = await start("10.0.0.1", desk.store), keys = numbered(0, 8);
  await desk.set(first, keys, { title: "Moves" });
  const list = await desk.watch(first);
  await sim.advanceAsync(5_000);
  assert.equal(list.text, ["live", ...keys].join(" "));
  let refused = 0;
  // The keys move, but their rows stay with the first host.
  desk.link = (call, method, [batch]) =>
    method === "append" && (batch as Append[])[0]?.status === "active"
      ? (refused++, failure())
      : call();
  const second = await start("10.0.0.2", desk.linked);
  assert.ok(refused > 0);
  await sim.settle(
    Promise.all(keys.map((key) => first.actor("ticket", key).delete())),
  );
  await sim.advanceAsync(1_000);
  assert.equal(list.text, "live");
  await sim.settle(Promise.all([first.stop(), second.stop()]));
});

Deno.test("a node that has the store to itself shows its deletions of finished actors at once", async () => {
  await using desk = new Desk();
  const node = await desk.writer({ deleteDoneAfterMs: 1_000 });
  await desk.ask(node, "a", { type: "close" });
  const list = await desk.watch(node);
  assert.equal(list.text, "live a");
  for (let waits = 0; await desk.store.countMatches("ticket", {}); waits++) {
    assert.ok(waits < 200);
    await desk.sim.advanceAsync(500);
  }
  await desk.sim.advanceAsync(500);
  assert.equal(list.text, "live");
  await desk.sim.settle(node.stop());
  assert.deepEqual(desk.reported("state_lost"), []);
});

Deno.test("wrong options make a list stale, and the node says why once", async () => {
  await using desk = new Desk();
  const node = await desk.writer();
  const list = await desk.watch(node, { where: { tenannt: "a" } });
  await desk.sim.advanceAsync(20_000);
  assert.equal(list.text, "stale");
  assert.match(list.context.error!, /ticket has no field "tenannt"/);
  assert.match(
    desk.reported("store_warning").join("\n"),
    /^.*A list of ticket is stale: .*tenannt.*$/,
  );

  node.host("memo", ticket, { store: false });
  node.host("memos", fromList("memo", () => ({})), inMemory);
  await desk.sim.settle(node.actor("memos", "a").snapshot());
  await desk.sim.advanceAsync(1_000);
  const memos = await desk.sim.settle(node.actor("memos", "a").snapshot());
  assert.match(memos.context.error, /memo is hosted with store: false/);
});

Deno.test("the subscribers of a list get the error of its function, and the rows once that works", async () => {
  await using desk = new Desk();
  const node = await desk.writer(), tenant = new AsyncLocalStorage<string>();
  await desk.set(node, "a", { tenant: "host" });
  let isMended = false, calls = 0, latest: LiveList | undefined;
  const machine = fromList("ticket", (key) => {
    calls++;
    return isMended
      ? { where: { tenant: tenant.getStore() } }
      : JSON.parse(key);
  });
  tenant.run("host", () => node.host("any", machine, inMemory));
  for (
    const [key, message] of [
      ["{", /JSON/],
      ["null", /must return options, not null/],
      ['{"after":"a"}', /neither after nor fields/],
      ['{"countMax":0}', /countMax must be a whole number/],
      ['{"countMax":100001}', /countMax must be a whole number/],
    ] as const
  ) {
    const { context } = await desk.sim.settle(
      node.actor("any", key).waitFor(({ value }) => value === "stale"),
    );
    assert.match(context.error, message);
  }
  node.actor("any", "{").subscribe(({ context }) => latest = context);
  await desk.sim.advanceAsync(10_000);
  assert.match(desk.reported("store_warning").join(), /is stale: .*JSON/);
  isMended = true;
  calls = 0;
  await desk.sim.advanceAsync(2_000);
  await desk.set(node, "b", { tenant: "host" });
  await desk.sim.advanceAsync(1_000);
  assert.deepEqual(latest!.actors.map(({ key }) => key), ["a", "b"]);
  assert.deepEqual([latest!.error, calls], [undefined, 1]);
});

Deno.test("host refuses a list that would be stored or never end, and a store that can't serve it", async () => {
  await using desk = new Desk();
  const node = await desk.start(), list = fromList("ticket", () => ({}));
  const saved = { store: { everyMs: 9 }, idleMs: 9 };
  const endless = { store: false, idleMs: Infinity } as const;
  for (const options of [{}, saved, { store: false }, endless] as const) {
    for (const machine of [list, list.provide({})]) {
      assert.throws(
        () => node.host("list", machine, options),
        /fromList needs store: false, and idleMs or singleton/,
      );
    }
  }
  const custom = await desk.start(minimalStore(desk.store));
  assert.throws(
    () => custom.host("list", list, inMemory),
    /This store doesn't support fromList/,
  );
  const bare = await desk.sim.settle(
    startNode({ topologies: {} }, desk.sim.host("10.0.1.1")),
  );
  assert.throws(
    () => bare.host("list", list, inMemory),
    /Cannot use fromList without a store/,
  );
  await desk.sim.settle(bare.stop());
  assert.throws(() => fromList("ticket", {} as never), /a function of the key/);
});
