/** The only test that depends on the texts of problems. */
import assert from "node:assert/strict";
import { linkOf } from "../../src/inspector/node/problem_table.ts";
import { placeOf } from "../../src/inspector/page/problems/subject_place.ts";
import type { About, Cause } from "../../src/problems/finding.ts";
import { subjectOf, textOf } from "../../src/problems/wording.ts";

/** Released subjects must stay: they are fields of the JSON log. */
const subjects: readonly (readonly [About, string])[] = [
  [{ part: "store" }, "store"],
  [{ part: "database" }, "database"],
  [{ part: "lease" }, "lease"],
  [{ part: "durable" }, "durable actors"],
  [{ part: "cluster" }, "cluster"],
  [{ part: "distribution" }, "distribution"],
  [{ part: "connections" }, "refused a connection"],
  [{ part: "epmd" }, "EPMD"],
  [{ part: "address" }, "address"],
  [{ part: "event_loop" }, "event loop"],
  [{ part: "listener" }, "an event listener"],
  [{ part: "serve" }, "serve"],
  [{ part: "http", route: "/metrics" }, "HTTP server, /metrics"],
  [
    { part: "certificate", of: "http", authority: "CN=ca" },
    "certificate of CN=ca in http.tls",
  ],
  [{ part: "overlay", name: "town", detail: "bridge" }, "overlay town, bridge"],
  [
    { part: "topology", name: "town", detail: "bridge" },
    "topology town, bridge",
  ],
  [{ part: "node", name: "b@host" }, "node b@host"],
  [{ part: "discovery", name: "town" }, "discovery in town"],
  [{ part: "global_name", name: "town" }, "global name town"],
  [{ part: "setup", name: "short_cookie" }, "short cookie"],
  [{ part: "queue", name: "order/charge" }, "queue order/charge"],
  [{ part: "actor", actor: "order/7" }, "order/7"],
  [{ part: "next_attempt", actor: "order/7" }, "next attempt of order/7"],
  [{ part: "state", actor: "order/7", node: "b@host" }, "order/7 on b@host"],
  [{ part: "message", actor: "order/7", event: "pay" }, "pay for order/7"],
  [{ part: "actors", type: "order" }, "actors of order"],
  [{ part: "work", type: "order" }, "work of order"],
  [{ part: "steps", type: "order" }, "steps of order"],
  [{ part: "calls", type: "order" }, "calls to order"],
  [{ part: "new_keys", type: "order" }, "new keys of order"],
  [{ part: "sent_events", type: "order" }, "events for order"],
  [{ part: "stored_events", type: "order" }, "stored events of order"],
  [{ part: "run", type: "order", name: "charge" }, "a run of charge of order"],
  [
    { part: "operation", type: "order", name: "event pay" },
    "event pay of order",
  ],
];

const fields = {
  message: "MESSAGE",
  advice: "ADVICE",
  reason: "REASON",
  names: "a@host, b@host",
  holder: "b@host",
  node: "b@host",
  seconds: 8,
  of: "http",
  atMs: 0,
  suggestion: "paid",
  restartInMs: 1500,
  keysMax: 9,
  canEvict: false,
  leaseMs: 5000,
  actor: "order/7",
  type: "order",
  count: 3,
  isSaved: false,
  work: "charge",
  event: "pay",
  servedPerSecond: 9.5,
  refusedPerSecond: 40.2,
} as const;

const texts: Readonly<Record<Cause["code"], string>> = {
  recovered: "works again",
  connected: "connected",
  over: "the problem is over",
  reported: "MESSAGE",
  refused: "MESSAGE: ADVICE",
  unannounced: "other nodes can't discover this one: ADVICE",
  unregistered: "other nodes can't find this one: ADVICE",
  unreachable: "Cannot connect: ADVICE",
  fell_silent:
    "stopped responding, so its actors are unreachable. It is frozen, cut off or switched off",
  handshake_failed: "unexpected failure (REASON); the node retries",
  nodes_silent:
    "this node is alone, and can't reach a@host, b@host. Check the network and distribution.connect",
  name_taken: "b@host has it",
  postponed_stuck:
    '"pay" has been the oldest postponed event of order/7 for over five minutes. Unless that is intended, give its state a way out, such as after or onError',
  postponed_full:
    `order/7 is full of postponed events, and "pay" has been the oldest for over five minutes. The event that would end the wait may be held up in its inbox or a sender's outbox. Send that with ask, or raise postponedMax`,
  blocked:
    "blocked or paused for 8 s, so others may have taken this node for dead. Look for long synchronous code, or a lack of CPU",
  tls_expiring:
    "expires at 1970-01-01T00:00:00.000Z. Renew it, then call reconfigureHttp or send SIGHUP to the CLI",
  tls_expired:
    "expired at 1970-01-01T00:00:00.000Z, so clients that verify it can't connect. Renew it, then call reconfigureHttp or send SIGHUP to the CLI",
  expired:
    "lost events: a member did not acknowledge them in time. Check that it runs, or increase redelivery_age_max",
  too_many_attempts:
    "lost events: a member did not acknowledge them within redelivery_retry_max attempts. Check that it runs",
  queue_full:
    "lost events: a member is absent, or takes them more slowly than they are published. Check it, or publish more slowly",
  slow_subscriber:
    "lost events: a loop of this program reads them too slowly. Move slow work out of the loop",
  stopped:
    "lost events: it stopped before all members had acknowledged them. Await flush() before stopping",
  stopped_after_flush:
    "lost events: it stopped while a member was silent. Check that the member runs, and that nothing blocks its event loop",
  too_large:
    "lost events: a member that runs gossiperl takes only about 12,000 bytes. Publish smaller events",
  wrong_key:
    'cannot decrypt datagrams: give all members the same symmetric_key, cipher and name for the overlay. A line break at the end of a key counts. The daemons of gossiperl need cipher: "aes-256-cbc". If the datagrams belong to someone else, rename your overlay',
  wrong_secret:
    "refused a member: give all nodes the same secret, and each client a name of its own",
  subscriptions_full:
    "refused subscriptions: use fewer types, or increase subscriptions_max",
  missed:
    "missed events: their publisher dropped them while this member was unreachable or too slow, or had stopped",
  met_late:
    "missed events: they were published before their publisher and this member had met, as when DNS lags, a seed restarts, the network comes up late or a client waits for its node",
  seeds_silent: "no other node answers, so events reach none. ADVICE",
  multicast_silent:
    "multicast has found no other node, although b@host is connected. If that one has this overlay too, set seeds: most clouds have no multicast",
  typo: "nobody subscribes to this type; did you mean paid?",
  failed: "failed: REASON",
  crashed: "crashed: REASON",
  survived: "keeps running after an error: REASON",
  dropped: "dropped: REASON",
  unanswered:
    "more than a fifth get no answer (REASON). Check its hosts, and what its replies wait for",
  suspended: "in 1.5 s, after this failure: REASON",
  start_loop:
    "the start keeps failing. Fix the error, or handle it with onError",
  work_loop:
    "a timer, invoked work or a child keeps failing. Fix the error, or handle it with onError",
  overloaded:
    "overloaded: it takes 9.5 events a second, and refuses 40 asks a second as busy. Make its steps faster, or spread its work over more keys or a group",
  state_lost: "lost its state: MESSAGE",
  host_gone: "their host b@host is gone, so their states may be lost",
  host_full:
    "refused, because this node is full at 9 keys. Set idleMs, raise keysMax, or add a node",
  store_failed: "check the database: REASON",
  undelivered: "not delivered yet, and kept by their senders: REASON",
  rewound:
    "the database has gone back in time, and its latest writes are lost. This node continues from what is stored, so work may run again. Compare your records with those of the services that your work calls",
  unusable: "their stored states can't be used. Other warnings say why",
  unsaved:
    "changes are overdue to be saved, and a crash would lose them. An earlier warning may have the cause",
  unsavable:
    "3 can't be saved (a@host, b@host), so even a graceful restart loses changes. REASON",
  overdue:
    "they are overdue, and no node hosts their type. Host it, or delete them",
  stranded:
    'they are overdue. A connected node hosts their type, but on another store or without a lease. See "Events in the wrong store" in docs/guides/production.md',
  lease_lost:
    "this node was blocked or without its store for more than 5000 ms, so its work runs again. If the program must block for so long, raise durable.lease_ms",
  store_blocked:
    "the store fails or hangs for order/7. Look for a lock or a constraint in the database",
  outbox_full:
    "events wait, since its outbox is full. The oldest there is for order/7",
  awaited:
    "they wait at their senders. Check the spelling, that a node hosts order, and that its actors answer",
  kept:
    "refused, and kept for two weeks. See rookery durable refused order --store …",
  throttled:
    "after crashes, only few actors start at a time. Once the cause is fixed, run rookery durable retry --all order",
  parked:
    "3 are parked, one after this error: REASON. Fix it, and then use rookery durable retry",
  retrying: "keeps failing: REASON",
  always_fails: "fails each time: REASON",
  schedule_fails: "scheduled events keep failing: REASON",
  attempts_fail: "no attempt of charge succeeds: REASON",
  hanging:
    "has lasted for over five minutes, and may hang. Give it a timeoutMs, also if it is meant to take so long",
  queue_slow:
    "work waits for over five minutes. If rookery_work_waiting grows, raise the limit or check what the work calls",
  queue_unserved:
    "work waits, and its perNode.concurrency is 0 on all nodes that host its type. Start a node that runs it",
  queue_stuck:
    "work waits, and none has started for minutes. The running work may hang: give it a timeoutMs, also if it is meant to take so long",
};

Deno.test("each cause has its text", () => {
  for (const [code, text] of Object.entries(texts)) {
    assert.equal(textOf({ ...fields, code } as Cause), text);
  }
});

Deno.test("the advice depends on the kind of actor and of certificate", () => {
  assert.equal(
    textOf({ ...fields, code: "parked", count: 1, isSaved: true }),
    "1 is parked after this error: REASON. An event starts new attempts",
  );
  assert.match(
    textOf({ ...fields, code: "host_full", canEvict: true }),
    /None of them can stop now/,
  );
  assert.match(
    textOf({ ...fields, code: "tls_expired", of: "distribution" }),
    /so nodes that .* reconfigureDistribution/,
  );
});

Deno.test("each part has its subject", () => {
  for (const [about, subject] of subjects) {
    assert.equal(subjectOf(about), subject);
  }
});

Deno.test("the link of a problem leads to the view of its subject", () => {
  const order = { durable: "order" }, cluster = { view: "cluster" };
  const expected: Readonly<Record<string, object>> = {
    store: { path: "durable/store" },
    lease: { path: "durable/lease" },
    epmd: { path: "distribution/epmd" },
    http: { path: "http" },
    overlay: { ...cluster, subject: "overlay town" },
    node: cluster,
    actor: { durable: "order/7" },
    actors: order,
    queue: order,
    run: order,
  };
  for (const [part, place] of Object.entries(expected)) {
    const [about] = subjects.find(([about]) => about.part === part)!;
    const row = { link: linkOf(about) };
    assert.deepEqual(placeOf(row, ["order"], new Map()), place, part);
  }
});
