/** What a page does after `busy`. A full actor gives that code at will, so most of these tests need no rush. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone, reply } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { SeededRandom } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { EntryFlag } from "../../src/protocol/served.ts";
import {
  Cluster,
  kinds,
  name,
  outcomeOf,
  slowAppends,
  upTo,
} from "../postpone/cluster.ts";
import {
  plainRequest,
  shop,
  Site,
  testPages,
  ways,
} from "../postpone/pages.ts";
import { scenario, someOf } from "../support/sim_scenario.ts";

const buy = (item: string) => ({ type: "buy", item });

/** Starts a closed shop without room, and returns a page. Opening the shop sells "0". */
async function pageAtFullShop(site: Site): Promise<any> {
  await site.start({ postponedMax: 1 });
  site.own.send(buy("0"));
  return await site.page();
}

testPages(
  kinds,
  "a page retries refused asks after pauses, once and in their order",
  async (site, cluster) => {
    const { actor } = await pageAtFullShop(site);
    const event = buy("a");
    const asks = [actor.ask(event), actor.ask(buy("b"), { id: "b" })];
    event.item = "changed";
    await cluster.advance(5_000);
    assert.ok(
      site.authorized >= 6 && site.authorized <= 20,
      `${site.authorized}`,
    );
    await site.open();
    assert.deepEqual(await cluster.outcomes(asks), ["0a", "0ab"]);
    assert.deepEqual(site.errors, []);
  },
);

testPages(
  kinds,
  "an ask that stays refused rejects with busy by half of its timeout, and can be repeated with the error's id",
  async (site, cluster) => {
    const { actor } = await pageAtFullShop(site), { clock } = cluster.sim;
    const startMs = clock.nowMs();
    const error = await cluster.settle<any>(
      actor.ask(buy("a"), { timeoutMs: 8_000 }).catch((it: any) => it),
    );
    assert.deepEqual([error.code, error.isUncertain], ["busy", false]);
    const tookMs = clock.nowMs() - startMs;
    assert.ok(tookMs > 1_000 && tookMs < 4_100, `${tookMs}`);
    assert.equal(await site.open(), "0");
    assert.equal(
      await cluster.settle(actor.ask(buy("a"), { id: error.id })),
      "0a",
    );
  },
);

testPages(
  kinds,
  "a refused ask holds up no later event, and never runs behind one",
  async (site, cluster) => {
    const { actor } = await pageAtFullShop(site), { clock } = cluster.sim;
    for (const operation of ["send", "ask"]) {
      const refused = outcomeOf(actor.ask(buy("a")));
      await cluster.advance(100);
      const startMs = clock.nowMs();
      await cluster.settle(actor[operation]({ type: "note", item: "x" }));
      assert.ok(clock.nowMs() - startMs < 100);
      assert.equal(await cluster.settle(refused), "busy");
      assert.ok(clock.nowMs() - startMs < 500);
    }
    assert.equal(await site.open(), "0");
  },
);

testPages(
  kinds,
  "an abort, reconnect() and close() each end the retries",
  async (site, cluster) => {
    const { actor, client } = await pageAtFullShop(site);
    const stop = new AbortController(), outcomes = [];
    const ends = [() => stop.abort(), client.reconnect, client.close];
    for (const [at, end] of ends.entries()) {
      const options = at === 0 ? { signal: stop.signal } : {};
      const outcome = actor.ask(buy("a"), options).catch((it: any) => it);
      await cluster.advance(100);
      const { authorized } = site;
      end.call(client);
      await cluster.advance(2_000);
      assert.equal(site.authorized, authorized);
      const { name, code } = await outcome;
      outcomes.push(name === "ClientError" ? code : name);
    }
    assert.deepEqual(outcomes, ["AbortError", "busy", "closed"]);
  },
);

testPages(
  kinds,
  "a retry keeps the timeout of its call",
  async (site, cluster) => {
    await site.start({ postponedMax: 1 });
    const { actor } = await site.page(), { clock } = cluster.sim;
    void outcomeOf(site.own.ask(buy("0"), { timeoutMs: 1_000 }));
    await cluster.advance(100);
    const startMs = clock.nowMs();
    await cluster.settle(
      assert.rejects(actor.ask(buy("a"), { timeoutMs: 9_000 }), {
        code: "timeout",
        message: /9000 ms/,
      }),
    );
    assert.equal(Math.round(clock.nowMs() - startMs), 9_000);
  },
);

testPages(
  kinds,
  "a plain request gets 503, busy and Retry-After",
  async (site) => {
    await pageAtFullShop(site);
    const response = await site.post("ask", {
      event: buy("a"),
      key: site.cluster.kind === "named" ? undefined : "1",
    });
    assert.equal(response.status, 503);
    assert.equal(response.headers.get("retry-after"), "1");
    assert.equal((await response.json()).code, "busy");
  },
  ["alone"],
);

testPages(
  kinds,
  "the busy of a nested ask doesn't reach a page as busy",
  async (site, cluster) => {
    const front = createMachine({
      context: { sold: "", notes: "" },
      on: {
        buy: {
          actions: [
            assign({ sold: ({ context }) => context.sold + "x" }),
            reply(() => (site.host as any).actor("full").ask({ type: "go" })),
          ] as any,
        },
      },
    });
    await site.start({}, {}, front);
    const full = createMachine({ on: { go: postpone } });
    site.host.spawn("full", full, { postponedMax: 1 }).send({ type: "go" });
    const { actor } = await site.page();
    assert.deepEqual(await cluster.outcomes([actor.ask(buy("a"))]), [
      "refused",
    ]);
    assert.equal((await cluster.contextOf(site.own)).sold, "x");
  },
);

const replySold = (reply as any)(() => "sold");

/** Sells one item in 100 ms. */
const slowShop = createMachine({
  context: { sold: "", notes: "" },
  initial: "open",
  states: {
    open: {
      on: {
        buy: {
          target: "packing",
          actions: [
            assign({
              sold: ({ context, event }) => `${context.sold}${event.item} `,
            }),
            replySold,
          ],
        },
      },
    },
    packing: { on: { buy: postpone }, after: { 100: "open" } },
  },
});

const all = kinds.flatMap((kind) => ways.map((way) => ({ kind, way })));

for (const { kind, way } of someOf("a rush of pages with cuts", all)) {
  scenario(
    `in a rush with broken connections, no refused ask runs, no send is refused, and each page's events run once and in order (${kind}, ${way})`,
    async (seed) => {
      await using cluster = new Cluster(kind, { seed });
      const site = new Site(cluster, way), random = new SeededRandom(seed);
      await site.start({}, {}, slowShop);
      const pages = [];
      for (const _ of upTo(6)) pages.push((await site.page()).actor);
      const calls = [];
      let refusals = 0;
      // A cut turns refusals into `unavailable`, so a rush with many cuts goes on until enough have arrived.
      for (let n = 0; n < (refusals > 20 ? 300 : 1_500); n++) {
        const page = Math.floor(random.next() * pages.length);
        // A `send` to an actor without a key resolves before it is processed.
        const isSend = kind !== "named" && random.next() < 0.05;
        const options = {
          timeoutMs: isSend ? 60_000 : 3_000,
          ...random.next() < 0.3 && { id: `order ${n}` },
        };
        calls.push(
          pages[page][isSend ? "send" : "ask"](buy(`${n}`), options).then(
            () => ({ n, page, isSend, code: "ok" }),
            ({ code, isUncertain }: any) => {
              if (code === "busy") refusals++;
              return { n, page, isSend, code, isUncertain };
            },
          ),
        );
        if (random.next() < 0.02) site.reroute(random.next() < 0.5 ? 0 : 1);
        await cluster.advance(Math.round(random.next() * 70));
      }
      const outcomes: any[] = await cluster.settle(Promise.all(calls));
      await cluster.advance(30_000);
      site.close();
      const { sold } = await cluster.contextOf(site.own);
      const ran: number[] = sold.trim().split(" ").map(Number);
      assert.equal(new Set(ran).size, ran.length, "processed twice");
      const refused = outcomes.filter(({ code }) => code === "busy");
      assert.ok(refused.length > 20, `only ${refused.length} were refused`);
      assert.deepEqual(
        refused.filter((it) =>
          it.isSend || it.isUncertain || ran.includes(it.n)
        ),
        [],
      );
      const done = outcomes.filter(({ code }) => code === "ok");
      assert.deepEqual(done.filter(({ n }) => !ran.includes(n)), []);
      // Only a socket keeps the order of concurrent asks to an actor without a key.
      if (kind === "named" && way !== "socket") return;
      const known = ran.filter((n) => outcomes[n].code === "ok");
      for (const ns of Map.groupBy(known, (n) => outcomes[n].page).values()) {
        assert.deepEqual(ns, ns.toSorted((a, b) => a - b), "out of order");
      }
    },
    { count: 2 },
  );
}

/** Serves a durable shop. */
async function slowDurableShop(cluster: Cluster) {
  const node = await cluster.start(), { clock } = cluster.sim;
  const sell = {
    actions: [
      assign({ sold: ({ context, event }: any) => [...context.sold, event.n] }),
      replySold,
    ],
  };
  cluster.host(
    node,
    createMachine(
      {
        context: { sold: [] },
        on: { tea: sell, cake: sell, wait: postpone },
      } as any,
    ),
    { postponedMax: 1 },
  );
  const replies = { tea: String, cake: String };
  const exposed = {
    events: ["tea", "cake", "wait"],
    authorize: () => true,
    view: { snapshot: () => ({}), replies },
  };
  const api = serve(node, { [name]: exposed } as any, { clock, batches: true });
  const client: any = connect("http://localhost/api", {
    clock,
    random: new SeededRandom(1),
    fetch: (url: string, init: RequestInit) => api(new Request(url, init)),
  } as any);
  const actor = client.actor(name, "1");
  await cluster.settle(actor.ask({ type: "tea", n: -1 }));
  /** Posts a batch, and returns the turn or the error code of each entry that has one. */
  const post = async (events: readonly unknown[]) => {
    const request = plainRequest("events", { lane: "lane-1", events });
    const text = await cluster.settle(api(request).then((it) => it.text()));
    const answers = [
      ...text.matchAll(/^data: \[(\d+),.*"(?:turn|code)":"(\w+)"/gm),
    ];
    return Object.fromEntries(answers.map(([, at, what]) => [at, what]));
  };
  return { actor, post, own: cluster.actorAt(node) };
}

Deno.test("a server refuses the asks of a batch that a durable actor can't reach in time, but no send", async () => {
  await using cluster = new Cluster("durable", { link: slowAppends(100) });
  const { actor, own } = await slowDurableShop(cluster);
  const outcomes = await cluster.outcomes([
    ...upTo(60).map((n) => actor.ask({ type: "tea", n }, { timeoutMs: 2_050 })),
    actor.send({ type: "cake", n: 61 }),
  ]);
  await cluster.advance(10_000);
  const { sold } = await cluster.contextOf(own);
  assert.deepEqual(new Set(outcomes), new Set(["sold", "busy", undefined]));
  assert.deepEqual(sold, [-1, ...upTo(outcomes.indexOf("busy")), 61]);
  assert.ok(sold.length > 18, `${sold}`);
});

for (
  const [type, first, repeat, sold] of [
    ["tea", { 8: "busy" }, { 0: "passed" }, [-1, ...upTo(8), 10]],
    ["cake", { 8: "busy", 9: "early" }, {}, [-1, ...upTo(9)]],
  ] as const
) {
  Deno.test(`an ask whose refusal was lost doesn't run behind a later ${type}`, async () => {
    await using cluster = new Cluster("durable", { link: slowAppends(100) });
    const { post, own } = await slowDurableShop(cluster);
    const { ASK, REPEATED } = EntryFlag, tea = { type: "tea", n: 9 };
    const answers = await post([
      ...upTo(8).map((n) => [n, n > 1 ? 1 : 0, n - 1, ASK, { type: "tea", n }]),
      [9, 1, 8, ASK, tea, null, null, [3_000, 2_900]],
      [10, 1, 9, ASK, { type, n: 10 }],
    ]);
    assert.deepEqual(answers, first);
    assert.deepEqual(await post([[9, 0, 0, ASK | REPEATED, tea]]), repeat);
    assert.deepEqual((await cluster.contextOf(own)).sold, sold);
  });
}

Deno.test("a server leaves a repeated ask to its actor", async () => {
  await using cluster = new Cluster("durable", { link: slowAppends(100) });
  const { post } = await slowDurableShop(cluster),
    { ASK, REPEATED } = EntryFlag;
  const entries = upTo(9).map((
    n,
  ) => [
    n,
    n > 1 ? 1 : 0,
    n - 1,
    ASK | REPEATED,
    { type: "tea", n },
    null,
    null,
    [3_000, 2_900],
  ]);
  assert.deepEqual(await post(entries), {});
});

Deno.test("a retry after busy doesn't run as another user, whose cookie has arrived meanwhile", async () => {
  for (const kind of ["named", "keyed"] as const) {
    await using cluster = new Cluster(kind);
    const { host, actor: own } = await cluster.run(shop, { postponedMax: 1 });
    const { clock } = cluster.sim, spawned = kind === "named";
    own.send(buy("0"));
    await cluster.advance(100);
    let user = "ann";
    const exposed = {
      spawned,
      events: ["buy"],
      authorize: () => true,
      view: () => ({}),
    };
    const api = serve(host, { [name]: exposed } as any, {
      clock,
      identify: () => user,
    });
    const client: any = connect("http://localhost/api", {
      clock,
      fetch: (url: string, init: RequestInit) => api(new Request(url, init)),
    } as any);
    const asked = outcomeOf(
      client.actor(name, spawned ? undefined : "1").ask(buy("a")),
    );
    await cluster.advance(100);
    user = "bob";
    own.send({ type: "open" });
    assert.equal(await cluster.settle(asked), "busy");
    assert.equal((await cluster.contextOf(own)).sold, "0");
  }
});

Deno.test("in a batch, the next event follows one that a durable actor has refused as busy", async () => {
  await using cluster = new Cluster("durable");
  const { post, own } = await slowDurableShop(cluster), { ASK } = EntryFlag;
  await cluster.settle(
    Promise.all([own.send({ type: "wait" }), own.snapshot()]),
  );
  const answers = await post([
    [1, 0, 0, ASK, { type: "wait" }],
    [2, 1, 1, ASK, { type: "cake", n: 2 }],
  ]);
  assert.deepEqual(answers, { 0: "busy" });
  assert.deepEqual((await cluster.contextOf(own)).sold, [-1, 2]);
});
