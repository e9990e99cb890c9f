// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic } from "rookery/client";
import { KEPT_PREFIX } from "../../src/durable/format/receipts.ts";
import { someOf } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import {
  Cluster,
  kinds,
  movingKinds,
  outcomeOf,
  storedKinds,
  upTo,
} from "./cluster.ts";
import { change, logAndAnswer, machineOf } from "./machines.ts";
import {
  plainRequest,
  shop,
  Site,
  testPages,
  type Way,
  ways,
} from "./pages.ts";

const buy = (item: string) => ({ type: "buy", item });

/** Returns how long a call takes. */
async function msOf(cluster: Cluster, call: Promise<unknown>): Promise<number> {
  const startMs = cluster.sim.clock.nowMs();
  await cluster.settle(call);
  return cluster.sim.clock.nowMs() - startMs;
}

/** Returns a store that predicts purchases and notes, and each state that it shows. */
async function edited(
  cluster: Cluster,
  actor: any,
): Promise<{ store: any; shown: string[] }> {
  const store: any = optimistic(
    actor,
    ({ sold, notes }: any, { type, item }: any): any =>
      type === "note" ? { notes: notes + item } : { sold: sold + item },
  );
  const shown: string[] = [];
  store.subscribe({
    next(view: any): void {
      const text = `${view.sold}|${view.notes}`;
      if (text !== shown.at(-1)) shown.push(text);
    },
    error() {},
  });
  await cluster.advance(1_000);
  return { store, shown };
}

testPages(
  kinds,
  "a page can send what ends the wait of its own event",
  async (site, cluster) => {
    await site.start();
    for (const server of [0, 1] as const) {
      site.server = server;
      const { actor } = await site.page();
      const bought = actor.ask(buy("ab"[server]!));
      if (server === 0) {
        assert.ok(
          await msOf(cluster, actor.send({ type: "open" })) < 500,
        );
      }
      assert.equal(await cluster.settle(bought), "ab".slice(0, server + 1));
    }
    assert.deepEqual(site.errors, []);
  },
);

testPages(
  kinds,
  "a page on the actor's own node reads the actor while its event waits",
  async (site, cluster) => {
    await site.start();
    site.server = 1;
    const { actor } = await site.page();
    const bought = actor.ask(buy("a"));
    assert.ok(await msOf(cluster, actor.snapshot()) < 500);
    await cluster.settle(actor.send({ type: "open" }));
    assert.equal(await cluster.settle(bought), "a");
  },
);

testPages(
  movingKinds,
  "waiting events use up neither a browser's connections nor its user's allowance",
  async (site, cluster) => {
    await site.start({}, { unansweredEvents: 4 });
    const { actor } = await site.page();
    const bought = [], items = [..."abcdefghijklmnopqrst"];
    for (const item of items) {
      bought.push(outcomeOf(actor.ask(buy(item))));
      await cluster.advance(200);
    }
    assert.ok(await msOf(cluster, actor.send({ type: "open" })) < 500);
    const all = Promise.all(bought);
    assert.ok(await msOf(cluster, all) < 1_000);
    assert.deepEqual(
      await all,
      upTo(20).map((n) => items.slice(0, n).join("")),
    );
  },
);

testPages(
  movingKinds,
  "in a batch, an event that waits briefly is authorized once",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    await cluster.settle(
      Promise.all([actor.ask(buy("a")), actor.send({ type: "open" })]),
    );
    assert.equal(site.authorized, 2);
  },
  ["batches", "socket"],
);

testPages(
  movingKinds,
  "a late reply holds up no later event",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const called = actor.ask({ type: "call" });
    await cluster.advance(100);
    assert.ok(await msOf(cluster, actor.send({ type: "answer" })) < 500);
    assert.equal(await cluster.settle(called), "hello");
    assert.equal(site.authorized, 2);
  },
);

testPages(
  movingKinds,
  "a late reply holds up no retry with the id of an error",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page(), answer = { type: "answer" };
    site.reroute(undefined);
    const lost = actor.send(answer, { timeoutMs: 100 }).catch(Object);
    const { id } = await cluster.settle<any>(lost);
    site.reroute(0);
    await cluster.advance(5_000);
    const called = actor.ask({ type: "call" });
    await cluster.advance(100);
    assert.ok(await msOf(cluster, actor.send(answer, { id })) < 2_000);
    assert.equal(await cluster.settle(called), "hello");
  },
);

testPages(
  movingKinds,
  "a retry that waits for its late reply holds up no later event",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page(), call = { type: "call" };
    const lost = actor.ask(call, { timeoutMs: 2_000 }).catch(Object);
    const { id } = await cluster.settle<any>(lost);
    const called = outcomeOf(actor.ask(call, { id }));
    await cluster.advance(500);
    assert.ok(await msOf(cluster, actor.send({ type: "answer" })) < 500);
    assert.equal(await cluster.settle(called), "hello");
  },
);

testPages(
  movingKinds,
  "more late replies than a browser has connections hold up no later event",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const calls = upTo(8).map(() => outcomeOf(actor.ask({ type: "hold" })));
    await cluster.advance(1_000);
    assert.ok(await msOf(cluster, actor.send({ type: "release" })) < 500);
    const answers = Promise.all(calls);
    assert.ok(await msOf(cluster, answers) < 500);
    assert.deepEqual(await answers, upTo(8).map(() => "hello"));
  },
  ["alone"],
);

testPages(
  movingKinds,
  "a late reply that is a refusal fails its call, although the response has begun",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const called = actor.ask({ type: "call" }).catch(Object);
    await cluster.settle(actor.send({ type: "refuse" }));
    const { code, isUncertain } = await cluster.settle<any>(called);
    assert.deepEqual([code, isUncertain], ["refused", false]);
  },
  ["alone"],
);

testPages(
  movingKinds,
  "events keep their places through a long wait and a change of server, and nothing is reported",
  async (site, cluster) => {
    await site.start();
    const bought = [];
    for (const item of "abc") {
      const { actor } = await site.page();
      bought.push(outcomeOf(actor.ask(buy(item), { timeoutMs: 600_000 })));
      await cluster.advance(100);
    }
    site.own.send(buy("d"));
    await cluster.advance(70_000);
    site.reroute(undefined);
    await cluster.advance(5_000);
    site.reroute(1);
    await cluster.advance(70_000);
    assert.equal(await site.open(), "abcd");
    assert.deepEqual(await cluster.settle(Promise.all(bought)), [
      "a",
      "ab",
      "abc",
    ]);
    assert.deepEqual(site.errors, []);
  },
);

testPages(
  movingKinds,
  "an event that was withdrawn while its page was offline is handled once when that is back",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const bought = outcomeOf(actor.ask(buy("a"), { timeoutMs: 600_000 }));
    await cluster.advance(1_000);
    site.reroute(undefined);
    await cluster.advance(61_000);
    assert.equal(await site.open(), "");
    site.reroute(1);
    assert.equal(await cluster.settle(bought), "a");
    await cluster.advance(30_000);
    assert.equal((await cluster.contextOf(site.own)).sold, "a");
  },
);

testPages(
  kinds,
  "a page withdraws an ask when it times out, aborts or closes",
  async (site, cluster) => {
    await site.start();
    const stop = new AbortController();
    const { actor } = await site.page(), other = await site.page();
    const outcomes = Promise.all([
      actor.ask(buy("a"), { timeoutMs: 500 }),
      actor.ask(buy("b"), { signal: stop.signal }),
      other.actor.ask(buy("c")),
      actor.ask(buy("d")),
    ].map(outcomeOf));
    await cluster.advance(1_000);
    stop.abort();
    other.client.close();
    await cluster.advance(100);
    assert.equal(await site.open(), "d");
    assert.deepEqual(await cluster.settle(outcomes), [
      "timeout",
      "AbortError",
      "closed",
      "d",
    ]);
  },
);

testPages(
  movingKinds,
  "a page's next event doesn't overtake the withdrawal of its ask",
  async (site, cluster) => {
    await site.start();
    const stop = new AbortController(), { actor } = await site.page();
    const opened = actor.ask(buy("a"), { signal: stop.signal })
      .catch(() => actor.send({ type: "open" }));
    await cluster.advance(1_000);
    stop.abort();
    await cluster.settle(opened);
    assert.equal((await cluster.contextOf(site.own)).sold, "");
  },
);

testPages(
  movingKinds,
  "the events of a page that vanishes wait until their deadlines, also on the actor's next host",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    void outcomeOf(actor.ask(buy("a"), { timeoutMs: 20_000 }));
    void outcomeOf(actor.send(buy("b"), { timeoutMs: 20_000 }));
    void outcomeOf(actor.ask(buy("c")));
    void outcomeOf(actor.ask(buy("d"), { timeoutMs: 2_000, id: "mine" }));
    await cluster.advance(1_000);
    const untilMs = cluster.sim.clock.nowMs() + 20_000;
    site.reroute(undefined);
    await cluster.startHost(shop);
    await cluster.stop(site.host);
    await cluster.advance(untilMs - cluster.sim.clock.nowMs());
    assert.equal(await site.open(), "cd");
  },
);

testPages(
  movingKinds,
  "closing a client withdraws neither a send nor an ask with the program's id",
  async (site, cluster) => {
    await site.start();
    const { actor, client } = await site.page();
    void outcomeOf(actor.send(buy("a")));
    void outcomeOf(actor.ask(buy("b"), { id: "mine" }));
    await cluster.advance(1_000);
    client.close();
    await cluster.advance(1_000);
    assert.equal(await site.open(), "ab");
    const next = await site.page();
    assert.equal(
      await cluster.settle(next.actor.ask(buy("b"), { id: "mine" })),
      "ab",
    );
  },
);

testPages(
  movingKinds,
  "an ask that has timed out runs once if the program repeats it with the error's id",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const { id } = await cluster.settle<any>(
      actor.ask(buy("a"), { timeoutMs: 500 }).catch((error: unknown) => error),
    );
    const bought = actor.ask(buy("a"), { id });
    await cluster.settle(actor.send({ type: "open" }));
    assert.equal(await cluster.settle(bought), "a");
    assert.equal(await cluster.settle(actor.ask(buy("a"), { id })), "a");
  },
);

testPages(
  kinds,
  "a full actor refuses a page at once, and has room again after the page that filled it has left",
  async (site, cluster) => {
    await site.start({ postponedMax: 2 });
    const { actor, client } = await site.page();
    for (const item of "ab") void outcomeOf(actor.ask(buy(item)));
    await cluster.advance(500);
    const refused = assert.rejects(actor.ask(buy("c"), { timeoutMs: 300 }), {
      code: "busy",
      message: /busy/,
      isUncertain: false,
    });
    assert.ok(await msOf(cluster, refused) < 500);
    site.reroute(undefined);
    client.close();
    await cluster.advance(30_000);
    site.reroute(0);
    const bought = (await site.page()).actor.ask(buy("d"));
    await cluster.advance(500);
    assert.equal(await site.open(), "d");
    await cluster.settle(bought);
  },
);

testPages(
  movingKinds,
  "edits stay on the page while they wait, also when a later one overtakes them",
  async (site, cluster) => {
    await site.start();
    await site.open();
    const { store, shown } = await edited(cluster, (await site.page()).actor);
    const edits = [..."abc"].map((item) => store.send({ type: "slow", item }));
    await cluster.settle(store.send({ type: "note", item: "x" }));
    assert.equal((await cluster.contextOf(site.own)).sold, "a");
    await cluster.settle(Promise.all(edits));
    await cluster.advance(5_000);
    assert.deepEqual(shown, ["|", "a|", "ab|", "abc|", "abc|x"]);
    assert.equal(store.getSnapshot().unconfirmed, 0);
  },
);

testPages(
  movingKinds,
  "an edit is taken back if there is no room for it, or if its turn comes in a state that ignores it",
  async (site, cluster) => {
    await site.start({ postponedMax: 1 });
    const { store, shown } = await edited(cluster, (await site.page()).actor);
    const outcomes = Promise.all(
      [..."ab"].map((item) => outcomeOf(store.send(buy(item)))),
    );
    await cluster.advance(100_000);
    site.own.send({ type: "leave" });
    assert.deepEqual(await cluster.settle(outcomes), ["unhandled", "busy"]);
    assert.deepEqual(shown, ["|", "a|", "ab|", "a|", "|"]);
  },
);

testPages(
  storedKinds,
  "a waiting edit stays on the page and runs once when its host is killed",
  async (site, cluster) => {
    await site.start();
    const { store, shown } = await edited(cluster, (await site.page()).actor);
    const edit = store.send(buy("a"));
    await cluster.advance(1_000);
    await cluster.startHost(shop);
    cluster.kill(site.host);
    await cluster.advance(70_000);
    await cluster.settle(store.send({ type: "note", item: "x" }));
    assert.equal(await site.open(), "a");
    await cluster.settle(edit);
    await cluster.advance(5_000);
    assert.deepEqual(shown, ["|", "a|", "a|x"]);
  },
);

testPages(
  ["keyed"],
  "a waiting event that crashes its actor doesn't reach the next actor with that key",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const outcomes = Promise.all(
      [actor.ask(buy("a")), actor.send({ type: "crash" })].map(outcomeOf),
    );
    await cluster.advance(1_000);
    site.own.send({ type: "open" });
    assert.ok(await msOf(cluster, outcomes) < 1_000);
    assert.equal(await site.open(), "");
    assert.equal((await cluster.settle(site.own.snapshot())).value, "open");
  },
);

testPages(
  kinds,
  "a server reports no error when a page withdraws its ask",
  async (site, cluster) => {
    await site.start();
    const stop = new AbortController(), { actor } = await site.page();
    void outcomeOf(actor.ask(buy("a"), { signal: stop.signal }));
    await cluster.advance(500);
    stop.abort();
    await cluster.advance(40_000);
    assert.deepEqual(site.errors, []);
  },
);

testPages(
  movingKinds,
  "a withdrawal never delivers an event that the actor doesn't have",
  async (site, cluster) => {
    await site.start();
    await site.open();
    const place = {
      lane: "abcde",
      n: 1,
      keep: 0,
      attempt: 1,
      patience: [0, 0],
    };
    const { status } = await site.post(
      "send",
      { event: buy("a"), place },
      "~abcde.1",
    );
    assert.equal(status, 200);
    assert.equal((await cluster.contextOf(site.own)).sold, "");
  },
  ["alone"],
);

testPages(
  movingKinds,
  "an event that has had its step isn't withdrawn while it waits for its reply",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const ordered = outcomeOf(
      actor.ask({ type: "order", item: "a" }, { timeoutMs: 600_000 }),
    );
    await cluster.advance(1_000);
    site.reroute(undefined);
    assert.equal(await site.open(), "a");
    await cluster.advance(70_000);
    site.reroute(0);
    await cluster.advance(10_000);
    site.own.send({ type: "answer" });
    assert.deepEqual(await cluster.settle(ordered), "hello");
    assert.equal((await cluster.contextOf(site.own)).sold, "a");
  },
);

testPages(
  ["keyed"],
  "waiting events that need several requests aren't gathered again and again",
  async (site, cluster) => {
    await site.start({}, { batchEvents: 1 });
    const { actor } = await site.page();
    for (const item of "abc") void outcomeOf(actor.ask(buy(item)));
    await cluster.advance(5_000);
    assert.ok(site.authorized <= 6, `${site.authorized} attempts`);
    assert.equal(await site.open(), "abc");
  },
  ["batches"],
);

testPages(
  ["named"],
  "an ask that its page aborts during authorize doesn't wait",
  async (site, cluster) => {
    await site.start();
    site.authorizeMs = 400;
    const stop = new AbortController(), { actor } = await site.page();
    void outcomeOf(actor.ask(buy("a"), { signal: stop.signal }));
    await cluster.advance(50);
    stop.abort();
    await cluster.advance(1_000);
    assert.equal(await site.open(), "");
  },
);

testPages(
  ["named"],
  "an ask that isn't postponed doesn't read the signal of its request, of which Deno would warn",
  async (site, cluster) => {
    await site.start();
    let reads = 0;
    const request = new Request("http://localhost/api/ask", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ type: "desk", event: { type: "call" } }),
    });
    const { signal } = request;
    Object.defineProperty(request, "signal", { get: () => (reads++, signal) });
    const response = site.answer(request);
    await cluster.advance(1_000);
    site.own.send({ type: "answer" });
    assert.equal((await cluster.settle(response)).status, 200);
    assert.equal(reads, 0);
  },
  ["alone"],
);

// A machine may have passed the signal on to `fetch`, whose rejection would crash it.
for (const [type, how] of [["call", "at once"], ["order", "after a wait"]]) {
  testPages(
    ["named"],
    `a page that leaves doesn't abort the signal of an ask that was taken ${how}`,
    async (site, cluster) => {
      await site.start();
      const stop = new AbortController(), { actor } = await site.page();
      void outcomeOf(actor.ask({ type, item: "a" }, { signal: stop.signal }));
      await cluster.advance(500);
      await site.open();
      stop.abort();
      await cluster.advance(1_000);
      const isAborted = site.own.ask({ type: "isAborted" });
      assert.equal(await cluster.settle(isAborted), false);
    },
  );
}

testPages(
  ["named"],
  "a page withdraws an ask right after it has made it, on either server",
  async (site, cluster) => {
    await site.start();
    for (const server of [0, 1] as const) {
      site.server = server;
      const stop = new AbortController(), { actor } = await site.page();
      void outcomeOf(actor.ask(buy("a"), { signal: stop.signal }));
      await cluster.advance(20);
      stop.abort();
      await cluster.advance(50);
    }
    assert.equal(await site.open(), "");
    assert.deepEqual(site.errors, []);
  },
);

testPages(
  movingKinds,
  "an event with a client's own id is withdrawn 5 minutes after its last attempt, and a later retry runs once",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const attempt = (item: string) =>
      cluster.outcomes([actor.ask(buy(item), { id: item, timeoutMs: 500 })]);
    await attempt("a");
    await attempt("b");
    await cluster.outcomes([
      site.own.ask(buy("c"), { id: "c", timeoutMs: 500 }),
    ]);
    await cluster.advance(60_000);
    await attempt("b");
    await cluster.advance(280_000);
    assert.equal(await site.open(), "bc");
    assert.deepEqual(await attempt("a"), ["bca"]);
    assert.deepEqual(await attempt("a"), ["bca"]);
    assert.deepEqual(await attempt("b"), ["b"]);
  },
);

testPages(
  movingKinds,
  "a plain request with an Idempotency-Key is withdrawn 5 minutes after its last attempt, also on the actor's next host",
  async (site, cluster) => {
    await site.start();
    const attempt = async (operation: string, item: string) => {
      const body = { event: buy(item), timeoutMs: 500 };
      return (await site.post(operation, body, item)).status;
    };
    assert.equal(await attempt("ask", "a"), 504);
    await attempt("send", "b");
    await attempt("ask", "c");
    await cluster.advance(60_000);
    await attempt("ask", "c");
    await cluster.startHost(shop);
    await cluster.stop(site.host);
    await cluster.advance(260_000);
    assert.equal(await site.open(), "c");
    for (const item of "aac") assert.equal(await attempt("ask", item), 200);
    assert.equal((await cluster.contextOf(site.own)).sold, "ca");
  },
  ["alone"],
);

testPages(
  ["durable"],
  "the ids of waiting requests count towards the limit of characters, until they leave",
  async (site, cluster) => {
    await site.start();
    // Each quote is escaped twice, so that such an id takes over 1,000 of the 262,144 characters.
    const attempt = (n: number) =>
      site.post(
        "ask",
        { event: buy("a"), timeoutMs: 50 },
        `${n}`.padEnd(255, '"'),
      );
    for (const n of upTo(270)) await attempt(n);
    const { postponed } = await cluster.settle(site.own.waiting());
    assert.ok(postponed! > 200 && postponed! < 256, `${postponed} events wait`);
    await assert.rejects(cluster.settle(site.own.ask(buy("b"))), {
      code: "busy",
      message: /its 2\d\d postponed events have reached the limit/,
    });
    await cluster.advance(300_000);
    site.own.send(buy("c"));
    assert.equal(await site.open(), "c");
  },
  ["alone"],
);

Deno.test("a durable actor that is full of the smallest asks of pages is busy, and reports no error", async () => {
  await using cluster = new Cluster("durable", { connectsDirectly: true });
  const site = new Site(cluster, "socket");
  using _ = { [Symbol.dispose]: () => site.close() };
  const start = cluster.start.bind(cluster);
  // The cluster adds the store.
  cluster.start = () => start({ durable: { state_bytes_max: 1_024 } } as never);
  await site.start();
  // The server on the actor's own node keeps the stored times whole, and so short.
  site.server = 1;
  const { actor } = await site.page();
  const asks = upTo(24).map(() =>
    outcomeOf(actor.ask({ type: "buy" }).then(() => "bought"))
  );
  await cluster.advance(1_000);
  assert.equal((await cluster.settle(site.own.waiting())).postponed, 17);
  await site.open();
  assert.deepEqual(site.errors, []);
  assert.deepEqual(
    new Set(await cluster.settle(Promise.all(asks))),
    new Set(["bought"]),
  );
});

/** Runs a test with a durable shop. `receipts` has each receipt that a commit has written. */
async function withReceipts(
  way: Way,
  test: (
    site: Site,
    receipts: { key: string; body: string | null }[],
  ) => Promise<void>,
): Promise<void> {
  const receipts: any[] = [];
  await using cluster = new Cluster("durable", {
    link: (store) =>
      intercepted(store, (call, _method, given) => {
        receipts.push(
          ...given.flat().flatMap((each: any) => each?.commit?.receipts ?? []),
        );
        return call();
      }),
  });
  const site = new Site(cluster, way);
  try {
    await site.start();
    await test(site, receipts);
  } finally {
    site.close();
  }
}

const storesNone =
  "a durable actor stores no snapshot for the postponed event of a client";

for (const way of someOf(storesNone, ways)) {
  Deno.test(`${storesNone} (${way})`, () =>
    withReceipts(way, async (site, receipts) => {
      const { cluster } = site, { actor } = await site.page();
      const slow = (item: string) => ({ type: "slow", item });
      const snapshots = () =>
        receipts.filter(({ body }) => body?.includes("sold")).length;
      const answers = Promise.all([
        actor.ask(slow("a")),
        actor.send(slow("b")),
        actor.ask(slow("c"), { id: "mine" }),
      ]);
      await cluster.advance(500);
      const posted = Promise.all(
        [undefined, "key"].map((id) =>
          site.answer(plainRequest("ask", { event: slow("p") }, id))
        ),
      );
      await cluster.advance(500);
      await site.open();
      assert.equal((await cluster.settle(answers))[0].sold, "a");
      for (const response of await cluster.settle(posted)) {
        assert.match((await response.json()).snapshot.sold, /^abcp/);
      }
      assert.equal(snapshots(), 0);
      site.own.send(slow("d"));
      await cluster.settle(site.own.ask(slow("e")));
      assert.equal(snapshots(), 1);
    }));
}

testPages(
  movingKinds,
  "a client that closes its socket withdraws an ask that it doesn't yet know to wait, and no other event",
  async (site, cluster) => {
    await site.start();
    site.authorizeMs = 400;
    const { actor, client } = await site.page();
    void outcomeOf(actor.ask(buy("a")));
    void outcomeOf(actor.send(buy("b")));
    void outcomeOf(actor.ask(buy("c"), { id: "mine" }));
    void outcomeOf(actor.ask({ type: "note", item: "x" }));
    await cluster.advance(50);
    client.close();
    await cluster.advance(2_000);
    assert.equal(await site.open(), "bc");
    assert.equal((await cluster.contextOf(site.own)).notes, "x");
    assert.equal(site.authorized, 4);
    assert.deepEqual(site.errors, []);
  },
  ["socket"],
);

testPages(
  movingKinds,
  "a client that closes its socket needs no further request to withdraw an ask",
  async (site, cluster) => {
    await site.start();
    const { actor, client } = await site.page();
    void outcomeOf(actor.ask(buy("a")));
    await cluster.advance(500);
    site.server = undefined;
    client.close();
    await cluster.advance(500);
    assert.equal(await site.open(), "");
    await cluster.advance(40_000);
    assert.deepEqual(site.errors, []);
  },
  ["socket"],
);

testPages(
  movingKinds,
  "an ask keeps its place if its connection breaks before the first answer",
  async (site, cluster) => {
    await site.start();
    site.authorizeMs = 400;
    const { actor } = await site.page();
    const bought = outcomeOf(actor.ask(buy("a")));
    await cluster.advance(50);
    site.reroute(undefined);
    await cluster.advance(2_000);
    site.own.send(buy("b"));
    site.reroute(1);
    await cluster.advance(10_000);
    assert.equal(await site.open(), "ab");
    assert.equal(await cluster.settle(bought), "a");
  },
);

Deno.test("a client's Idempotency-Key is kept by time, apart from the same id in code", () =>
  withReceipts("alone", async (site, receipts) => {
    const event = { type: "note", item: "x" }, id = "a";
    const copies = () =>
      receipts.filter(({ key }) => key.startsWith(KEPT_PREFIX)).length;
    assert.equal((await site.post("ask", { event }, id)).status, 200);
    assert.equal(copies(), 1);
    await site.cluster.settle(site.own.ask(event, { id }));
    assert.equal(copies(), 2);
  }));

for (const [count, chars] of someOf(
  "open attempts",
  [[2_048, 10], [205, 20_000]] as const,
)) {
  testPages(
    ["durable"],
    `a server keeps open only ${count} of a user's attempts with ${chars} characters, and all get their answer`,
    async (site, cluster) => {
      await site.start();
      site.server = 1;
      const { actor } = await site.page();
      const ask = () =>
        outcomeOf(
          actor.ask({ ...buy("a"), pad: "p".repeat(chars) }, { id: "same" }),
        );
      const bought = upTo(count).map(ask);
      await cluster.advance(4_000);
      const beyond = ask();
      await cluster.advance(1_500);
      // Only the last one had to be repeated.
      assert.ok(
        site.authorized > count + 1 && site.authorized < count + 12,
        `${site.authorized} attempts`,
      );
      await cluster.settle(actor.send({ type: "open" }));
      const answers = await cluster.settle(Promise.all([...bought, beyond]));
      assert.deepEqual(new Set(answers), new Set("a"));
      assert.deepEqual(site.errors, []);
    },
    ["socket"],
  );
}

testPages(
  movingKinds,
  "a page's retry with the id of a waiting event holds up no later event",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    await cluster.outcomes([
      actor.ask(buy("a"), { id: "mine", timeoutMs: 500 }),
    ]);
    const bought = outcomeOf(actor.ask(buy("a"), { id: "mine" }));
    const noted = outcomeOf(actor.send({ type: "note", item: "x" }));
    assert.ok(await msOf(cluster, noted) < 500);
    assert.ok(await msOf(cluster, actor.send({ type: "open" })) < 500);
    assert.equal(await cluster.settle(bought), "a");
  },
);

testPages(
  kinds,
  "a page learns at once that its request has got no answer, and doesn't repeat it",
  async (site, cluster) => {
    const sell = change(({ context }) => ({ sold: `${context.sold}a` }));
    const forgetful = machineOf({
      context: { sold: "", notes: "" },
      on: {
        buy: [{ guard: () => false, actions: logAndAnswer }, { actions: sell }],
      },
    });
    await site.start({}, {}, forgetful);
    const { actor } = await site.page();
    const bought = outcomeOf(actor.ask(buy("a")));
    assert.ok(await msOf(cluster, bought) < 500);
    assert.equal(await bought, "exit");
    assert.equal((await cluster.contextOf(site.own)).sold, "a");
    assert.deepEqual(site.errors.map((error: any) => error.code), [
      "unanswered",
    ]);
  },
);
