/** A page's event counts as processed only if the actor has stored its outcome. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone, reply } from "rookery";
import { connect, optimistic } from "rookery/client";
import { serve } from "rookery/serve";
import { SeededRandom } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { Cluster, movingKinds, name, upTo } from "../postpone/cluster.ts";
import { testStores } from "../postpone/stores.ts";
import { isFullRun, someOf } from "../support/sim_scenario.ts";
import { failure, intercepted, lostAnswer } from "../support/store_link.ts";

const add = (text: string) => ({ type: "add", text });

function boardWith(padding: string) {
  const adds = assign(({ context, event }: any) => ({
    notes: [...context.notes, event.text].filter(Boolean),
  }));
  const counts = reply((({ context }: any) => context.notes.length) as never);
  return createMachine({
    context: { notes: [], padding },
    initial: "open",
    states: {
      open: { on: { add: { actions: adds }, lock: "locked", shut: "shut" } },
      locked: { on: { add: postpone, open: "open" } },
      shut: { on: { open: "open" } },
    },
    on: { count: { actions: counts } },
  } as any);
}

/** One node that hosts and serves a board. A state with `padding` is so large that its lanes have rows of their own. */
async function siteOn(cluster: Cluster, padding = "", options = {}) {
  const node = await cluster.start(), { clock } = cluster.sim;
  cluster.host(node, boardWith(padding), options);
  await cluster.meet();
  const view = {
    snapshot: ({ context: { notes } }: any) => ({ notes }),
    replies: { count: (n: number) => n },
  };
  const spawned = cluster.kind === "named", events = ["add", "count"];
  const exposed = { events, spawned, authorize: () => true, view };
  const api = serve(node, { [name]: exposed } as any, { clock, onError() {} });
  const clients: { close(): void }[] = [], own = cluster.actorAt(node);
  function page(aheadMs = 0) {
    let link = new AbortController(), losesAnswer = false;
    const cut = () => link.abort(new TypeError("Failed to fetch"));
    const client = connect<any>("http://localhost/api", {
      clock: {
        nowMs: () => clock.nowMs(),
        wallMs: () => clock.wallMs() + aheadMs,
        setTimeout: (task, ms) => clock.setTimeout(task, ms),
        clearTimeout: (timer) => clock.clearTimeout(timer),
      },
      random: new SeededRandom(clients.length + 1),
      async fetch(url, init) {
        const signal = AbortSignal.any([init.signal!, link.signal]);
        signal.throwIfAborted();
        const response = await api(new Request(url, { ...init, signal }));
        if (losesAnswer) cut();
        const through = new TransformStream();
        const body = response.body!.pipeThrough(through, { signal });
        return new Response(body, response);
      },
    });
    clients.push(client);
    return {
      actor: (client as any).actor(name, spawned ? undefined : "1"),
      cut,
      cutAfterRequest: () => losesAnswer = true,
      mend: () => (link = new AbortController(), losesAnswer = false),
    };
  }
  return {
    node,
    own,
    page,
    notes: async () => (await cluster.contextOf(own)).notes.join(),
    [Symbol.dispose]: () => clients.forEach((client) => client.close()),
  };
}

const errorOf = (cluster: Cluster, call: Promise<unknown>): Promise<any> =>
  cluster.settle(call.then(() => assert.fail("It has resolved"), Object));

const briefly = { timeoutMs: 1_000 };

let link: "up" | "down" | "breaks at the next commit" = "up";

testStores(
  "an edit that was turned away in a repeated batch doesn't pass for processed once a later call is stored",
  async (cluster) => {
    using site = await siteOn(cluster);
    const edits: any = optimistic(site.page().actor, (view: any) => view);
    const other = site.page().actor;
    edits.subscribe(() => {});
    await cluster.settle(other.send(add("first")));
    await cluster.advance(1_000);
    link = "down";
    const edited = edits.send(add("edit"));
    await cluster.advance(100);
    const sent = other.send(add("other"));
    await cluster.advance(200);
    link = "breaks at the next commit";
    await cluster.settle(Promise.all([edited, sent]));
    assert.equal(await site.notes(), "first,edit,other");
  },
  {
    link: (store, { clock }) =>
      intercepted(store, (call, method) => {
        if (method === "watchWriters") return call();
        if (link === "down") return failure();
        if (link === "up" || method !== "append") return call();
        link = "down";
        clock.setTimeout(() => link = "up", 10);
        return lostAnswer(call);
      }),
  },
);

for (const size of isFullRun ? [0, 5_000] : [5_000]) {
  testStores(
    `an edit that was withdrawn while its page was offline counts as new, and one that was released doesn't (${size} characters)`,
    async (cluster) => {
      using site = await siteOn(cluster, "x".repeat(size));
      const { actor, cut, mend } = site.page();
      const edits: any = optimistic(actor, (view: any) => view);
      edits.subscribe({ error() {} });
      for (const offlineMs of [80_000, 5_000]) {
        await cluster.settle(site.own.ask({ type: "lock" }));
        const edited = edits.send(add(`${offlineMs}`));
        await cluster.advance(1_000);
        cut();
        await cluster.advance(offlineMs);
        await cluster.settle(site.own.ask({ type: "open" }));
        mend();
        await cluster.settle(edited);
      }
      assert.equal(await site.notes(), "80000,5000");
    },
  );
}

async function retriesCountOnce(cluster: Cluster): Promise<void> {
  using site = await siteOn(cluster);
  const { actor, cut, cutAfterRequest, mend } = site.page();
  cutAfterRequest();
  const arrived = await errorOf(cluster, actor.send(add("a"), briefly));
  cut();
  const lost = await errorOf(cluster, actor.send(add("b"), briefly));
  assert.ok(arrived.isUncertain && lost.isUncertain);
  mend();
  await cluster.settle(actor.send(add("c")));
  const others = upTo(300).map((n) => site.own.ask(add(""), { id: `${n}` }));
  await cluster.settle(Promise.all(others));
  for (const _ of "12") {
    await cluster.settle(actor.send(add("a"), { id: arrived.id }));
    await cluster.settle(site.page().actor.send(add("b"), { id: lost.id }));
  }
  assert.equal(await site.notes(), "a,c,b");
}

const once =
  "a retry with the id of its error counts once at a busy actor, whether or not the event had arrived";
testStores(once, retriesCountOnce);

for (const kind of ["keyed", "saved"] as const) {
  Deno.test(`${once} (${kind})`, async () => {
    await using cluster = new Cluster(kind);
    await retriesCountOnce(cluster);
  });
}

for (const kind of someOf("undecided retries", movingKinds)) {
  Deno.test(`a retry that its lane can no longer decide rejects as uncertain (${kind})`, async () => {
    await using cluster = new Cluster(kind);
    using site = await siteOn(cluster);
    const { actor, cutAfterRequest, mend } = site.page();
    cutAfterRequest();
    const { id } = await errorOf(cluster, actor.send(add("a"), briefly));
    mend();
    const later = upTo(1_030).map(() => actor.send(add("")));
    await cluster.settle(Promise.all(later));
    const error = await errorOf(cluster, actor.send(add("a"), { id }));
    assert.deepEqual([error.code, error.isUncertain], ["unavailable", true]);
    assert.equal(await site.notes(), "a");
  });

  Deno.test(`an event that found no room counts when it is retried with the id of its error, after later ones (${kind})`, async () => {
    await using cluster = new Cluster(kind);
    using site = await siteOn(cluster, "", { postponedMax: 1 });
    const { actor } = site.page();
    await cluster.settle(site.own.ask({ type: "lock" }));
    site.own.send(add("a"));
    const error = await errorOf(cluster, actor.send(add("b")));
    assert.deepEqual([error.code, error.isUncertain], ["busy", false]);
    await cluster.settle(site.own.ask({ type: "open" }));
    await cluster.settle(actor.send(add("c")));
    await cluster.settle(actor.send(add("b"), { id: error.id }));
    assert.equal(await site.notes(), "a,c,b");
  });
}

Deno.test("a postponed event keeps its place in its lane, however many events follow", async () => {
  await using cluster = new Cluster("durable");
  const node = await cluster.start();
  const isHeld = ({ context, event }: any) => event.text && !context.isOpen;
  const counts = assign(({ context, event }: any) => ({
    count: context.count + (event.text ? 1 : 0),
  }));
  cluster.host(
    node,
    createMachine({
      context: { count: 0, isOpen: false },
      on: {
        add: [{ ...postpone, guard: isHeld }, { actions: counts }],
        open: { actions: assign({ isOpen: true }) },
      },
    } as any),
  );
  const { clock } = cluster.sim, own = cluster.actorAt(node);
  const exposed = { events: ["add"], authorize: () => true, view: () => ({}) };
  const api = serve(node, { [name]: exposed } as any, { clock });
  const actor: any = connect<any>("http://localhost/api", {
    clock,
    fetch: (url, init) => api(new Request(url, init)),
  }).actor(name, "1");
  const held = actor.send(add("a"), { timeoutMs: 60_000 });
  await cluster.settle(Promise.all(upTo(1_030).map(() => actor.send(add("")))));
  await cluster.advance(25_000);
  await cluster.settle(own.ask({ type: "open" }));
  await cluster.settle(held);
  assert.equal((await cluster.contextOf(own)).count, 1);
});

let receipts = new Set<string>();

testStores("the events of a page leave no receipt each", async (cluster) => {
  using site = await siteOn(cluster, "x".repeat(5_000));
  const { actor } = site.page();
  receipts = new Set();
  for (const _ of upTo(20)) {
    await cluster.settle(actor.send(add("")));
    await cluster.settle(actor.ask({ type: "count" }));
  }
  // One is that of the server, and each type of event has one.
  assert.equal(receipts.size, 3);
}, {
  link: (store) =>
    intercepted(store, (call, method, [appends]: any[]) => {
      for (const { commit } of method === "append" ? appends : []) {
        for (const { key } of commit.receipts ?? []) receipts.add(key);
      }
      return call();
    }),
});

const DAY_MS = 86_400_000;

testStores(
  "a retry with the id of its error counts once for six days, and rejects as uncertain when its lane may have expired",
  async (cluster) => {
    using site = await siteOn(cluster, "x".repeat(5_000));
    const { actor, cutAfterRequest, mend } = site.page();
    cutAfterRequest();
    const { id } = await errorOf(cluster, actor.send(add("a"), briefly));
    mend();
    // Simulating the nodes for days would take too long, so only the clock of the page is ahead.
    const retryAfter = (ms: number) =>
      site.page(ms).actor.send(add("a"), { id });
    await cluster.settle(retryAfter(6 * DAY_MS - 60_000));
    for (const days of [6, 9, -9]) {
      const error = await errorOf(cluster, retryAfter(days * DAY_MS));
      assert.deepEqual(
        [error.code, error.isUncertain, error.id],
        ["unavailable", true, id],
      );
    }
    assert.equal(await site.notes(), "a");
  },
);

for (const operation of ["send", "ask"]) {
  Deno.test(`a spawned actor counts a retried ${operation} once: with the program's id it resolves, and otherwise it rejects as uncertain`, async () => {
    await using cluster = new Cluster("named");
    using site = await siteOn(cluster);
    const { actor, cutAfterRequest, mend } = site.page();
    const call = (text: string, id?: string) =>
      actor[operation](add(text), { id });
    const lostAnswer = async (text: string, id?: string) => {
      cutAfterRequest();
      const error = await errorOf(cluster, call(text, id));
      assert.ok(error.isUncertain);
      mend();
      return error;
    };
    await cluster.settle(call("a", (await lostAnswer("a", "own")).id));
    assert.equal(await site.notes(), "a");
    const { id } = await lostAnswer("b");
    const error = await errorOf(cluster, call("b", id));
    assert.deepEqual(
      [error.code, error.isUncertain, error.id],
      ["unavailable", true, id],
    );
    await cluster.settle(call("c"));
    assert.equal(await site.notes(), "a,b,c");
  });
}
