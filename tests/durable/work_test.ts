import assert from "node:assert/strict";
import type { Node } from "rookery";
import { type DurableStore, effectId, type WorkPolicy } from "rookery/durable";
import { assign, fromCallback, fromPromise, setup } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { keysUpTo } from "./fleet.ts";
import { Replicas } from "./replicas.ts";
import { minimalStore } from "./world.ts";
import { someOf } from "../support/sim_scenario.ts";

interface Job {
  readonly key: string;
  readonly tenant?: string;
  readonly ms?: number;
  /** Of the first attempts. */
  readonly errors?: readonly string[];
  /** Whether a callback keeps the actor on its node. */
  readonly listens?: boolean;
}

interface Attempt extends Job {
  readonly id: string;
  readonly atMs: number;
  readonly signal: AbortSignal;
  /** The attempts that ran when it started. */
  readonly beside: readonly Job[];
}

const byTenant = ({ input }: { input: Job }): string => input.tenant!;

class Jobs extends Replicas {
  readonly attempts: Attempt[] = [];
  readonly #running = new Set<Job>();
  readonly machine = setup({
    types: { input: {} as Job, context: {} as Job & { error?: string } },
    actors: {
      listen: fromCallback(() => {}),
      run: fromPromise<void, Job>(async ({ input, self, signal }) => {
        const { clock } = this.sim;
        const error = input.errors?.[
          this.attempts.filter(({ key }) => key === input.key).length
        ];
        const attempt = {
          ...input,
          id: effectId(self),
          atMs: clock.nowMs(),
          signal,
          beside: [...this.#running],
        };
        this.attempts.push(attempt);
        this.#running.add(attempt);
        await new Promise<void>((resolve) =>
          clock.setTimeout(resolve, input.ms ?? 100)
        );
        this.#running.delete(attempt);
        if (error) throw new Error(error);
      }),
    },
  }).createMachine({
    context: ({ input, spawn }) => {
      if (input.listens) spawn("listen");
      return input;
    },
    initial: "working",
    states: {
      working: {
        on: { cancel: "cancelled" },
        invoke: {
          src: "run",
          input: ({ context }) => context,
          onDone: "finished",
          onError: {
            guard: ({ event }) => !String(event.error).includes("unhandled"),
            target: "failed",
            actions: assign({ error: ({ event }) => String(event.error) }),
          },
        },
      },
      finished: { type: "final" },
      failed: { type: "final" },
      cancelled: { type: "final" },
    },
  });

  get keys(): readonly string[] {
    return this.attempts.map(({ key }) => key);
  }

  async host(run?: WorkPolicy<Job>, store?: DurableStore): Promise<Node> {
    const node = await this.start(store);
    node.host("job", this.machine, {
      requireCreate: true,
      ...(run && { work: { run } }),
    });
    await this.sim.advanceAsync(600);
    return node;
  }

  async create(node: Node, jobs: readonly Job[]): Promise<void> {
    await this.sim.settle(
      Promise.all(jobs.map((job) => node.actor("job", job.key).create(job))),
    );
  }

  async counts(afterMs: number): Promise<Record<string, number>> {
    await this.sim.advanceAsync(afterMs);
    return Object.fromEntries(
      (await this.store.counts("job")).map((
        { status, value, count },
      ) => [status === "parked" ? status : value, count]),
    );
  }
}

function assertRate(
  attempts: readonly Attempt[],
  count: number,
  perMs: number,
): void {
  assert.ok(attempts.length > count);
  for (const [at, { atMs }] of attempts.slice(count).entries()) {
    assert.ok(atMs - attempts[at]!.atMs >= perMs, `start ${at + count}`);
  }
}

for (const isMinimal of [false, true]) {
  Deno.test(`attempts share an effect id across nodes, pause ever longer, and end in onError (minimal store: ${isMinimal})`, async () => {
    await using all = new Jobs();
    const store = isMinimal ? minimalStore(all.store) : all.store;
    const policy = { attempts: 12, pauseMs: 4_000, pauseMsMax: 16_000 };
    const first = await all.host(policy, store);
    await all.create(first, [{ key: "a", ms: 0, errors: keysUpTo(20) }]);
    await all.sim.settle(first.stop());
    const node = await all.host(policy, store);
    assert.deepEqual(await all.counts(200_000), { failed: 1 });
    assert.equal(
      (await all.sim.settle(node.actor("job", "a").snapshot())).context.error,
      "Error: 11",
    );
    assert.equal(new Set(all.attempts.map(({ id }) => id)).size, 1);
    const shares = all.attempts.slice(1).map(({ atMs }, at) =>
      (atMs - all.attempts[at]!.atMs) / Math.min(4_000 * 2 ** at, 16_000)
    );
    assert.ok(shares.every((share) => share >= 0.5 && share <= 1), `${shares}`);
    assert.ok(new Set(shares).size > 5);
    assert.equal(all.reported("actor_suspended").length, 11);
  });
}

Deno.test("retryIf and events end the attempts, and an error that nothing handles parks the actor", async () => {
  await using all = new Jobs();
  const node = await all.host({
    attempts: 2,
    retryIf: (error) => !String(error).includes("declined"),
  });
  await all.create(node, [
    { key: "a", errors: ["declined"] },
    { key: "b", errors: ["busy"] },
    { key: "c", errors: ["busy"] },
    { key: "d", errors: ["unhandled", "unhandled"] },
  ]);
  await all.sim.advanceAsync(200);
  await all.sim.settle(node.actor("job", "c").ask({ type: "cancel" }));
  assert.deepEqual(await all.counts(60_000), {
    failed: 1,
    finished: 1,
    cancelled: 1,
    parked: 1,
  });
  assert.equal(all.keys.toSorted().join(""), "abbcdd");
  await all.sim.settle(node.actor("job", "d").retry());
  assert.equal((await all.counts(1_000)).finished, 2);
  assert.equal(new Set(all.attempts.map(({ id }) => id)).size, 4);
});

Deno.test("a timeout aborts each attempt, ignores its late result, and doesn't count the wait for a limit", async () => {
  await using all = new Jobs();
  const node = await all.host({
    attempts: 2,
    timeoutMs: 1_000,
    concurrency: 1,
  });
  await all.create(node, [{ key: "a", ms: 2_500 }, { key: "b", ms: 900 }]);
  assert.deepEqual(await all.counts(9_000), { failed: 1, finished: 1 });
  assert.deepEqual(all.attempts.map(({ signal }) => signal.aborted), [
    true,
    false,
    true,
  ]);
  const { context } = await all.sim.settle(node.actor("job", "a").snapshot());
  assert.equal(
    context.error,
    "TimeoutError: run did not finish within 1000 ms",
  );
});

for (const listens of someOf("limits of three replicas", [false, true])) {
  Deno.test(`limits hold for three replicas together (actors are held: ${listens})`, async () => {
    await using all = new Jobs();
    const policy = { concurrency: 4, rate: { count: 6, perMs: 1_000 } };
    const nodes = [
      await all.host(policy),
      await all.host(policy),
      await all.host(policy),
    ];
    for (let at = 0; at < 60; at++) {
      await all.create(nodes[at % 3]!, [{
        key: `${at}`,
        listens,
        ms: at < 30 ? 900 : 10,
      }]);
      await all.sim.advanceAsync(1);
    }
    assert.deepEqual(await all.counts(14_000), { finished: 60 });
    assert.equal(
      Math.max(...all.attempts.map(({ beside }) => beside.length)),
      3,
    );
    assertRate(all.attempts, 6, 1_000);
    assert.deepEqual(
      listens ? all.keys.toSorted((a, b) => +a - +b) : all.keys,
      keysUpTo(60),
    );
  });
}

Deno.test("a tenant with a long queue keeps to its own limits, and delays no other", async () => {
  await using all = new Jobs();
  const node = await all.host({
    concurrency: 3,
    perKey: {
      key: byTenant,
      concurrency: 2,
      rate: { count: 10, perMs: 1_000 },
    },
  });
  await all.create(node, keysUpTo(200).map((key) => ({ key, tenant: "big" })));
  await all.create(
    node,
    keysUpTo(150).map((at) => ({ key: `s${at}`, tenant: `ü\0${at}` })),
  );
  assert.deepEqual(await all.counts(30_000), { finished: 350 });
  const big = all.attempts.filter(({ tenant }) => tenant === "big");
  assert.deepEqual(big.map(({ key }) => key), keysUpTo(200));
  assertRate(big, 10, 1_000);
  assert.ok(
    big.every(({ beside }) =>
      beside.filter(({ tenant }) => tenant === "big").length < 2
    ),
  );
  assert.ok(all.keys.findLastIndex((key) => key.startsWith("s")) < 160);
  await assert.rejects(
    all.create(node, [{ key: "x" }]),
    /work.run.perKey.key must return a string or a number, not undefined/,
  );
});

Deno.test("a stream of new tenants doesn't starve an old one", async () => {
  await using all = new Jobs();
  const node = await all.host({ concurrency: 1, perKey: { key: byTenant } });
  await all.create(node, keysUpTo(4).map((key) => ({ key, tenant: "a" })));
  for (let at = 100; at < 140; at++) {
    await all.create(node, [{ key: `${at}`, tenant: `b${at}` }]);
    await all.sim.advanceAsync(90);
  }
  assert.ok(all.keys.includes("3"));
});

Deno.test("waiting work is neither held nor read, and cancelling, deleting or dying frees a place", async () => {
  await using all = new Jobs();
  const calls = new Set<unknown>();
  const node = await all.host(
    { concurrency: 1 },
    intercepted(all.store, (call, method) => (calls.add(method), call())),
  );
  await all.create(node, keysUpTo(6).map((key) => ({ key, ms: 100_000 })));
  await all.sim.advanceAsync(5_000);
  calls.clear();
  await all.sim.advanceAsync(60_000);
  assert.ok(
    !calls.has("load") && !calls.has("append") && !calls.has("writeLedger"),
  );
  assert.deepEqual((await all.store.due(Infinity, 9)).map(({ id }) => id), [
    "job/0",
  ]);
  for (const key of ["1", "0"]) {
    await all.sim.settle(node.actor("job", key).ask({ type: "cancel" }));
  }
  for (const key of ["3", "2"]) {
    await all.sim.settle(node.actor("job", key).delete());
  }
  assert.deepEqual(all.keys, ["0", "2", "4"]);
  await all.host({ concurrency: 1 });
  all.kill(node);
  await all.sim.advanceAsync(7_000);
  assert.equal(all.attempts.length, 4);
  assert.deepEqual(await all.counts(200_000), { cancelled: 2, finished: 2 });
  assert.equal(new Set(all.attempts.map(({ id }) => id)).size, 4);
});

Deno.test("limited work that keeps killing its process is parked, and the queue goes on", async () => {
  await using all = new Jobs();
  let node = await all.host({ concurrency: 1 });
  await all.create(node, [{ key: "poison", ms: 9_000 }, { key: "other" }]);
  for (let runs = 1; runs <= 7; runs++) {
    const hasStarted = () =>
      all.keys.filter((key) => key === "poison").length === runs;
    assert.ok(
      await all.sim.clock.runUntilAsync(hasStarted, 60_000),
      `run ${runs}`,
    );
    all.kill(node);
    node = await all.host({ concurrency: 1 });
  }
  assert.deepEqual(await all.counts(10_000), { parked: 1, finished: 1 });
});

Deno.test("deployments can add a limit to running work, and remove it from waiting work", async () => {
  await using all = new Jobs();
  const first = await all.host();
  await all.create(first, keysUpTo(5).map((key) => ({ key, ms: 20_000 })));
  await all.sim.settle(first.stop());
  const second = await all.host({ concurrency: 1 });
  await all.sim.settle(second.stop());
  assert.equal(all.attempts.length, 6);
  await all.host();
  assert.deepEqual(await all.counts(21_000), { finished: 5 });
  assert.deepEqual(await all.store.findQueues(), []);
});

Deno.test("an actor that no longer fits its machine doesn't block the queue", async () => {
  await using all = new Jobs();
  const first = await all.host({ concurrency: 1 });
  await all.create(first, keysUpTo(4).map((key) => ({ key })));
  await all.sim.settle(first.stop());
  const stored = (await all.store.load("job/1"))!;
  const state = stored.state.replace('"value":"working"', '"value":"gone"');
  await all.store.append([{
    ...stored,
    id: "job/1",
    state,
    status: "active",
    value: "gone",
    steps: [],
    commit: undefined,
  }]);
  await all.host({ concurrency: 1 });
  assert.deepEqual(await all.counts(1_000), { finished: 3, gone: 1 });
});

Deno.test("host lists all bad options with their places", async () => {
  await using all = new Jobs();
  const node = await all.start(minimalStore(all.store));
  const options = {
    deleteDoneAfterMs: -1,
    index: { "a b": 1 },
    work: {
      rnu: { retryIf: () => true },
      run: { attempts: 0, timeout: 5, rate: { count: "5" }, perKey: {} },
    },
  };
  assert.throws(
    () => node.host("job", all.machine, options as never),
    ({ message }: Error) => {
      assert.equal(
        message.split("\n- ").slice(1).map((line) => line.split(":")[0]).join(),
        "work.run.attempts,work.run.rate.count,work.run.rate.perMs,work.run.perKey.key,work.run.timeout," +
          "index.a b,index.a b,work.rnu,work.rnu.retryIf,work.run,index.a b,deleteDoneAfterMs",
      );
      return /doesn't support limits/.test(message);
    },
  );
  const parent = setup({ actors: { child: all.machine } }).createMachine({});
  assert.throws(
    // @ts-expect-error A machine is no work.
    () => node.host("p", parent, { work: { child: {} } }),
    /has no/,
  );
  (await all.start()).host("p", parent, {
    work: { run: { perKey: { key: ({ input }) => input.key } } },
  });
});

Deno.test("host refuses a mistyped or misplaced option, which would leave work without limits", async () => {
  await using all = new Jobs();
  const node = await all.start(), run = { concurrency: 1 };
  for (
    const [place, options] of Object.entries({
      works: { works: { run } },
      indexes: { indexes: {} },
      requirecreate: { requirecreate: true },
      title: { title: "Jobs" },
      concurrency: run,
      limits: { work: {}, limits: { run } },
      "index.rookery.failing": { index: { "rookery.failing": () => true } },
    })
  ) {
    assert.throws(
      () => node.host("job", all.machine, options as never),
      ({ message }: Error) =>
        message.startsWith(`Cannot host job:\n- ${place}: `),
    );
  }
});
