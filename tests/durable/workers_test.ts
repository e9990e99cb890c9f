/** Pools of workers, and what their handlers, logs and finished actors can do, on a simulated clock. */
import assert from "node:assert/strict";
import { fromHandlers, type NodeEvent, reply, startNode } from "rookery";
import { append, logOf, MemoryStore, now, refTo } from "rookery/durable";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import {
  createActor,
  createMachine,
  enqueueActions,
  fromCallback,
  fromPromise,
  setup,
} from "xstate";
import { shareOf, termsOf } from "../../src/durable/host/slots.ts";
import type { DurableStore } from "../../src/ports/store.ts";
import type { World } from "../../src/ports/world.ts";
import {
  changed,
  failure,
  hidingWriters,
  intercepted,
} from "../support/store_link.ts";
import {
  build,
  cases,
  once,
  type Pool,
  repo,
  until,
  type Untyped,
} from "./workers_cases.ts";

interface SimulatedPool extends Pool {
  store: DurableStore;
  readonly world: Pick<World, "clock" | "random">;
  readonly events: NodeEvent[];
  readonly sim: ReturnType<typeof simulation>;
}

function test(name: string, check: (pool: SimulatedPool) => Promise<void>) {
  Deno.test(name, async () => {
    const sim = simulation({ seed: 1 });
    await using stack = new AsyncDisposableStack();
    let count = 0;
    const pool: SimulatedPool = {
      store: new MemoryStore(),
      world: sim.host("10.0.1.1"),
      events: [],
      sim,
      jobMs: 2_000,
      sleep: (ms) => new Promise((done) => sim.clock.setTimeout(done, ms)),
      async start() {
        let isCut = false;
        const link = intercepted(
          pool.store,
          (call) => isCut ? failure() : call(),
        );
        const node = await startNode(
          {
            topologies: {},
            durable: { store: hidingWriters(link) },
            drain_ms: 0,
          },
          sim.host(`10.0.0.${++count}`),
          (event) => pool.events.push(event),
        );
        stack.defer(() => sim.settle(node.stop()));
        return Object.assign(node, { cut: () => void (isCut = true) });
      },
    };
    await sim.clock.settle(check(pool), 600_000);
  });
}

for (const [name, check] of Object.entries(cases)) test(name, check);

const quick = setup({
  actors: {
    run: fromPromise(() => Promise.resolve()),
    listen: fromCallback(() => {}),
  },
});
const slots = (concurrency: number) => ({
  work: { run: { perNode: { concurrency } } },
});
const reported = ({ events }: SimulatedPool, pattern: RegExp) =>
  events.filter((event) => pattern.test(JSON.stringify(event))).length;

Deno.test("a share grows by what the slots and versions of other nodes leave", () => {
  const policy = { concurrency: 9 }, shares = { q: termsOf(policy) };
  const share = (...others: object[]) => shareOf("q", policy, others as never);
  assert.equal(share({ shares }, { shares }), 3);
  assert.equal(share({ shares }, {}), 5);
  assert.equal(share({ shares }, { shares, slots: { q: 1 } }), 4);
  assert.equal(
    share({ shares, slots: { q: 7 } }, { shares, slots: { q: 0 } }),
    5,
  );
  assert.equal(shareOf("q", {}, [{}] as never), Infinity);
});

test("replicas that share a limit on a slow store keep to it, with few rounds and conflicts", async (pool) => {
  let reads = 0, writes = 0, losses = 0, running = 0, peak = 0, left = 150;
  pool.store = intercepted(pool.store, async (call, method) => {
    await pool.sleep(2 * pool.world.random.next());
    const answer = await call();
    if (method === "readQueue") reads++;
    if (method === "writeLedger") answer ? writes++ : losses++;
    return answer;
  });
  const gate = Promise.withResolvers<void>();
  const run = fromPromise(async () => {
    peak = Math.max(peak, ++running);
    await gate.promise.then(() => pool.sleep(10 + pool.world.random.next()));
    running--;
    left--;
  });
  const nodes = [await pool.start(), await pool.start(), await pool.start()];
  for (const node of nodes) {
    node.host("job", setup({ actors: { run } }).createMachine(once()), {
      work: { run: { concurrency: 9 } },
    });
  }
  await pool.sleep(2_000);
  await Promise.all(
    Array.from(
      { length: left },
      (_, key) => nodes[0].actor("job", `${key}`).create(),
    ),
  );
  await pool.sleep(1_000);
  const startMs = pool.world.clock.nowMs();
  reads = writes = losses = 0;
  gate.resolve();
  await until(pool, () => left === 0);
  const tookMs = pool.world.clock.nowMs() - startMs;
  assert.equal(peak, 9);
  assert.ok(writes < 75 && tookMs < 450, `${writes} writes in ${tookMs} ms`);
  assert.ok(reads < 100 && losses < 25, `${reads} rounds, ${losses} lost`);
});

test("a replica that waits for more of its jobs to end goes on without them, and leaves no timer when it stops", async (pool) => {
  let isSlow = true, losses = 0;
  pool.store = intercepted(pool.store, async (call, method) => {
    if (isSlow) await pool.sleep(2);
    const answer = await call();
    if (method === "writeLedger" && !answer) losses++;
    return answer;
  });
  const nodes = [await pool.start(), await pool.start()];
  const ends = nodes.map((node) => {
    const own: (() => void)[] = [];
    const run = fromPromise(() => new Promise<void>((end) => own.push(end)));
    node.host("job", setup({ actors: { run } }).createMachine(once()), {
      work: { run: { concurrency: 6 } },
    });
    return own;
  });
  await pool.sleep(2_000);
  await createJobs(nodes[0], 40);
  await pool.sleep(2_000);
  losses = 0;
  for (let n = 0; n < 4; n++) {
    for (const own of ends) own.shift()!();
    await pool.sleep(100);
    assert.deepEqual(ends.map(({ length }) => length), [3, 3]);
  }
  assert.ok(losses > 0);
  isSlow = false;
  await pool.sleep(10);
  for (const own of ends) own.shift()!();
  await pool.sleep(1);
  await Promise.all(nodes.map((node) => node.stop()));
  assert.equal(pool.sim.clock.timersWaiting, 0);
});

/** Hosts jobs of a second each. `starts` gets the node of each run. */
function hostJobs(pool: Pool, node: Untyped, run: object, starts: unknown[]) {
  const work = fromPromise(() => (starts.push(node), pool.sleep(1_000)));
  const machine = setup({ actors: { run: work } }).createMachine(once());
  node.host("job", machine, { work: { run } });
}

const createJobs = (node: Untyped, length: number) =>
  Promise.all(
    Array.from({ length }, (_, key) => node.actor("job", `${key}`).create()),
  );

for (
  const other of [
    { concurrency: 1 },
    { concurrency: 12, rate: { count: 1, perMs: 60_000 } },
    { concurrency: 12, perKey: { key: () => "all", concurrency: 1 } },
  ]
) {
  test(`a replica leaves no share to one with the limits ${JSON.stringify(other)}`, async (pool) => {
    const node = await pool.start(), starts: unknown[] = [];
    hostJobs(pool, node, { concurrency: 12 }, starts);
    hostJobs(pool, await pool.start(), other, starts);
    await pool.sleep(2_000);
    await createJobs(node, 12);
    await pool.sleep(900);
    assert.equal(starts.length, 12);
  });
}

test("a replica leaves a share to a newcomer only once that has stayed", async (pool) => {
  const server = await pool.start(), starts: unknown[] = [];
  hostJobs(pool, server, { concurrency: 4 }, starts);
  await createJobs(server, 120);
  await pool.sleep(12_500);
  const script = await pool.start();
  hostJobs(pool, script, { concurrency: 4 }, starts);
  await pool.sleep(8_000);
  assert.equal(starts.indexOf(script), -1);
  await pool.sleep(6_000);
  assert.equal(starts.slice(-4).filter((it) => it === script).length, 2);
});

for (
  const limit of [
    { concurrency: 2 },
    { perKey: { key: () => "all", concurrency: 2 } },
  ]
) {
  test(`with slots and ${Object.keys(limit)}, another node's backlog doesn't starve an actor that can't move`, async (pool) => {
    const [holder, busy] = [await pool.start(), await pool.start()];
    const starts: unknown[] = [];
    const run = fromPromise((
      { input },
    ) => (starts.push(input), pool.sleep(1_000)));
    const machine = setup({ actors: { run, listen: fromCallback(() => {}) } })
      .createMachine({
        initial: "idle",
        on: { go: ".free", listen: ".pinned" },
        states: {
          idle: {},
          free: once(),
          pinned: {
            invoke: { src: "listen" },
            initial: "idle",
            states: { idle: { on: { go: "busy" } }, busy: once("pinned") },
          },
        },
      });
    const work = { run: { ...limit, perNode: { concurrency: 2 } } };
    const go = (key: string) => busy.actor("job", key).ask({ type: "go" });
    holder.host("job", machine, { work });
    await holder.actor("job", "pinned").ask({ type: "listen" });
    busy.host("job", machine, { work });
    await pool.sleep(2_050);
    for (const key of ["a", "b", "pinned", ..."cdefghijkl"]) await go(key);
    await pool.sleep(4_000);
    assert.equal(
      starts.length > 5 && starts.slice(0, 5).includes("pinned"),
      true,
      `${starts}`,
    );
  });
}

test("a node without any policy runs what a node with 0 leaves", async (pool) => {
  const [server, agent] = [await pool.start(), await pool.start()];
  server.host("job", quick.createMachine(once()), slots(0));
  agent.host("job", quick.createMachine(once()));
  for (let key = 0; key < 8; key++) {
    await pool.sleep(3_000);
    await server.actor("job", `${key}`).create();
    await server.actor("job", `${key}`).result({ timeoutMs: 1_000 });
  }
});

test("an old node that can't run the jobs leaves its share to the new one", async (pool) => {
  let running = 0;
  const run = fromPromise(() => (running++, pool.sleep(20_000)));
  const [old, node] = [await pool.start(), await pool.start()];
  const gate = setup({ actors: { run } }).createMachine({
    ...once() as object,
    version: "1",
  });
  node.host("job", gate, { ...slots(0), replace: true });
  for (const key of "abcd") await node.actor("job", key).create();
  const work = { run: { concurrency: 4 } };
  old.host(
    "job",
    setup({ actors: { run } }).createMachine({
      ...once() as object,
      version: "0",
    }),
    { work },
  );
  await pool.sleep(1_500);
  node.host("job", gate, { work, replace: true });
  await pool.sleep(1_000);
  assert.equal(running, 4);
});

test("work for which no node has a slot is a problem until one comes", async (pool) => {
  const server = await pool.start();
  server.host("job", quick.createMachine(once()), slots(0));
  await server.actor("job", "1").create();
  await pool.sleep(9_000);
  assert.deepEqual(await server.problems(), []);
  await pool.sleep(60_000);
  assert.match(
    JSON.stringify(await server.problems()),
    /queue_stalled.*is 0 on all nodes/,
  );
  (await pool.start()).host("job", quick.createMachine(once()), slots(1));
  await server.actor("job", "1").result();
  await pool.sleep(400_000);
  assert.deepEqual(await server.problems(), []);
});

test("a node warns once if a callback keeps an actor from its work", async (pool) => {
  const node = await pool.start();
  node.host("job", quick.createMachine(once()), slots(0));
  const listening = {
    ...once() as object,
    invoke: { src: "listen" as const },
    on: { poke: {} },
  };
  node.host("pinned", quick.createMachine(listening), slots(0));
  node.host("fine", quick.createMachine(listening), slots(1));
  for (const type of ["job", "pinned", "fine"]) {
    for (const _ of [1, 2]) {
      await node.actor(type, "1").ask({ type: "poke" }).catch(() => {});
    }
  }
  const warnings = pool.events.filter(({ type }) => type === "store_warning");
  assert.equal(warnings.length, 1);
  assert.match(
    Object(warnings[0]).message,
    /^pinned: "run" can't start while "listen" keeps/,
  );
});

test("perNode starts nothing on a store that can't count a node's work", async (pool) => {
  const { store } = pool;
  pool.store = changed(store, {
    readQueue: async (...given) => ({
      ...await store.readQueue!(...given),
      runningByLease: undefined!,
    }),
  });
  const node = await pool.start();
  node.host("job", quick.createMachine(once()), slots(1));
  await node.actor("job", "1").create();
  await until(pool, () => reported(pool, /perNode needs a store/));
  assert.equal((await node.actor("job", "1").waiting()).for, "limit");
});

test("host refuses invalid slots and logs", async (pool) => {
  const node = await pool.start(), machine = quick.createMachine(once());
  for (
    const [options, problem] of [
      [slots(-1), /perNode.concurrency: expected a whole number from 0/],
      [slots(1.5), /perNode.concurrency: expected a whole number from 0/],
      [{ work: { run: { perNode: {} } } }, /perNode.concurrency: is missing/],
      [{ logs: { out: { keepAttempts: true } } }, /no effect without pipedBy/],
      [{ logs: { out: { pipedBy: "jobs" } } }, /No invoke of work has this id/],
    ] as const
  ) assert.throws(() => node.host("job", machine, options as never), problem);
  const parent = createMachine({ invoke: { id: "child", src: machine } });
  assert.throws(
    () => node.host("job", parent, { logs: { out: { pipedBy: "child" } } }),
    /No invoke/,
  );
  node.host("job", parent, { logs: { out: { pipedBy: "job" } } });
});

test("in pipedBy, a name from setup wins over an equal id", async (pool) => {
  const piping = (text: string) =>
    fromPromise(({ self }) => logOf(self, "out").pipe([text]));
  const machine = setup({
    actors: { run: piping("named"), other: piping("id") },
  }).createMachine({
    invoke: [{ src: "run" }, { id: "run", src: "other", onError: {} }],
  });
  const node = await pool.start();
  node.host("job", machine, { logs: { out: { pipedBy: "run" } } });
  await node.actor("job", "1").create();
  const all: Untyped[] = await Array.fromAsync(
    node.actor("job", "1").log("out").follow({ untilEnd: true }),
  );
  assert.deepEqual(all.map(({ value }) => value), ["named"]);
});

test("keepAttempts works for a run that began before it was deployed", async (pool) => {
  const run = fromPromise(({ self }) => logOf(self, "out").pipe(["line"]));
  const machine = setup({ actors: { run } }).createMachine(once());
  const node = await pool.start(), job = node.actor("job", "1");
  node.host("job", machine, slots(0));
  await job.create();
  const logs = { out: { pipedBy: "job", keepAttempts: true } };
  node.host("job", machine, { ...slots(1), logs, replace: true });
  await job.result();
  assert.equal((await job.log("out").read()).length, 1);
});

test("in work, a bad entry or creation fails its call of enqueue", async (pool) => {
  const mistakes: [RegExp, (enqueue: Untyped) => unknown][] = [
    [/Invalid name for a log/, ({ append }) => append("rookery.x", 1)],
    [/An entry of the log "out"/, ({ append }) => append("out", () => {})],
    [/"piped"/, ({ append }) => append("piped", 1)],
    [/without a key/, ({ create }) => create("build/1")],
    [/hosts its type as durable/, ({ create }) => create(refTo("nobody", "1"))],
    [/hosts its type as durable/, ({ create }) => create(refTo("memory", "1"))],
    [/function/, ({ create }) => create(refTo("build", "1"), () => {})],
    [
      /the limit is 1000000/,
      ({ create }) => create(refTo("build", "1"), "x".repeat(1e6)),
    ],
    [/Use enqueue\.append/, () => append("out", 1)],
  ];
  const machine = fromHandlers({
    context: {},
    work: {
      async go({ enqueue, step }) {
        await step("charge", () => pool.sleep(1));
        for (const [error, make] of mistakes) {
          assert.throws(() => make(enqueue), error);
        }
        enqueue.append("out", "good");
        enqueue.create(refTo("build", "1"), { sha: "abc" });
      },
    },
  });
  const node = await pool.start();
  node.host("shop", machine, {
    logs: { piped: { pipedBy: "go" } },
    ...{ work: { go: slots(1).work.run } },
  });
  node.host("build", build, { requireCreate: true });
  node.host("memory", repo, { store: false });
  await node.actor("shop", "1").ask({ type: "go" });
  assert.equal((await node.actor("shop", "1").log("out").read()).length, 1);
  assert.equal((await node.actor("build", "1").snapshot()).context.sha, "abc");

  const inMemory = node.actor("memory", "1");
  await assert.rejects(
    inMemory.ask({ type: "record", n: 1 }),
    /saved or in-memory/,
  );
  await assert.rejects(
    inMemory.ask({ type: "push", key: "2" }),
    /only a durable actor/,
  );
});

test("statecharts that a handler calls may still append", async (pool) => {
  const chart = createMachine({
    on: {
      say: {
        actions: enqueueActions(({ enqueue }) =>
          enqueue(append("said", 1) as never)
        ),
      },
    },
  });
  const node = await pool.start();
  let later: Promise<unknown> | undefined;
  node.host("chart", chart);
  node.host(
    "caller",
    fromHandlers({
      context: {},
      work: {
        async go() {
          await node.actor("chart", "1").ask({ type: "say" });
          later = pool.sleep(10).then(() => append("said", 2));
        },
      },
    }),
  );
  await node.actor("caller", "1").ask({ type: "go" });
  await later;
  assert.equal((await node.actor("chart", "1").log("said").read()).length, 1);
});

Deno.test("under createActor, a handler's entries stay in memory", async () => {
  const actor = createActor(repo).start();
  actor.send({ type: "record", n: 7 });
  assert.equal((await logOf(actor, "builds").read())[0]!.value, 7);
});

test("a finished actor stores nothing for an answer, and runs nothing else", async (pool) => {
  const ran: string[] = [],
    say = (answer: unknown) => reply(() => answer as never);
  const final = {
    type: "final",
    on: {
      named: { actions: "named" },
      params: {
        actions: { type: "named", params: ({ event }: Untyped) => event.n },
      },
      guarded: [
        { guard: ({ event }: Untyped) => event.n === 1, actions: say("one") },
        { actions: say("other") },
      ],
      time: { actions: reply(() => now() > 0 as never) },
      both: { actions: [say("both"), () => ran.push("both")] },
      custom: { actions: () => ran.push("custom") },
      empty: {},
      moves: { target: "#start", actions: say("moved") },
      late: { actions: reply(() => ran.push("late"), { to: () => undefined }) },
      buggy: { actions: reply(({ context }) => context.absent.field as never) },
      promised: { actions: say(Promise.resolve(1)) },
      throws: { actions: reply(() => assert.fail("no report") as never) },
    },
  };
  const machine = createMachine(
    {
      type: "parallel",
      states: {
        a: { initial: "over", states: { over: { type: "final" } } },
        b: {
          initial: "start",
          on: { above: { actions: say("above") } },
          states: {
            start: { id: "start", always: "over" },
            over: final as never,
          },
        },
      },
    },
    { actions: { named: reply((_, params) => (params ?? "named") as never) } },
  );
  const node = await pool.start(), actor = node.actor("job", "1");
  node.host("job", machine);
  await actor.create();
  const { seq } = (await pool.store.load("job/1"))!;
  const ask = (type: string, n?: number) =>
    actor.ask({ type, n }, { id: `${type} ${n}` });
  assert.deepEqual(
    await Promise.all([
      ask("named"),
      ask("params", 7),
      ask("guarded", 1),
      ask("guarded", 2),
      ask("time"),
    ]),
    ["named", 7, "one", "other", true],
  );
  for (const type of ["both", "custom", "empty", "moves", "late", "above"]) {
    await assert.rejects(ask(type), { code: "exit" }, type);
  }
  await assert.rejects(
    ask("promised"),
    /cannot answer promised with a promise/,
  );
  await assert.rejects(ask("throws"), /no report/);
  assert.equal(reported(pool, /field/), 0);
  await assert.rejects(ask("buggy"), /field/);
  assert.ok(reported(pool, /field/) > 0, "A bug in the reply isn't reported");
  assert.deepEqual([ran, (await pool.store.load("job/1"))!.seq], [[], seq]);

  await actor.enqueue({ type: "named" });
  await until(pool, () => reported(pool, /message_dropped/));
});

test("a finished actor answers a page, whichever replica serves it", async (pool) => {
  const nodes = [await pool.start(), await pool.start()];
  for (const node of nodes) node.host("build", build, { requireCreate: true });
  await pool.sleep(2_000);
  await nodes[0]!.actor("build", "1").create({ sha: "abc" });
  const { clock, random } = pool.world;
  for (const node of nodes) {
    const view = {
      snapshot: ({ value }: { value: unknown }) => ({ value }),
      replies: { report: (answer: unknown) => answer },
    };
    const api = serve(
      node,
      {
        build: {
          events: ["go", "report", "charge"],
          authorize: () => true,
          view,
        },
      },
      { identify: () => "ann", clock },
    );
    const fetch = (url: string, init: RequestInit) =>
      api(new Request(url, init));
    const client = connect("http://localhost/api", { clock, random, fetch });
    const page = client.actor("build", "1");
    page.subscribe(() => {});
    if (node === nodes[0]) await page.ask({ type: "go" });
    await until(pool, () => Object(page.getSnapshot()).value === "passed");
    const { seq } = (await pool.store.load("build/1"))!;
    assert.equal(await page.ask({ type: "report" }), "abc passed");
    await assert.rejects(page.ask({ type: "charge" }), { code: "exit" });
    assert.equal(await page.ask({ type: "report" }), "abc passed");
    assert.equal((await pool.store.load("build/1"))!.seq, seq);
    client.close();
  }
});
