/**
 * What pools of workers and their handlers, logs and finished actors must do on every store.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromHandlers, reply } from "rookery";
import { append, logOf, refTo } from "rookery/durable";
import { createMachine, fromCallback, fromPromise, setup } from "xstate";

// deno-lint-ignore no-explicit-any
export type Untyped = any;

export interface Pool {
  /** Starts a node on the shared store. After `cut`, it no longer reaches the store. */
  start(): Promise<Untyped>;
  sleep(ms: number): Promise<void>;
  /** How long a job takes, in ms. */
  readonly jobMs: number;
}

const patient = { timeoutMs: 120_000 };
const jobs = ["lint", "test", "build"];
const each = (make: (job: string) => unknown): never =>
  Object.fromEntries(jobs.map((job) => [job, make(job)])) as never;
const valuesOf = (entries: Untyped[]) => entries.map(({ value }) => value);
const slots = (concurrency: number) => ({ perNode: { concurrency } });

/** A state that runs `run` once, with this id and input. */
export const once = (id = "job"): never => ({
  initial: "running",
  states: {
    running: { invoke: { id, src: "run", input: id, onDone: "ok" } },
    ok: { type: "final" },
  },
} as never);

export async function until(
  { sleep }: Pool,
  holds: () => unknown,
): Promise<void> {
  for (let tries = 0; !await holds(); tries++) {
    assert.ok(tries < 3_000, `Never: ${holds}`);
    await sleep(20);
  }
}

/** Starts a node for each policy, and waits until all know each other. */
async function counting(pool: Pool, policies: readonly object[]) {
  const nodes: Untyped[] = [], zeros = () => policies.map(() => 0);
  const running = zeros();
  let seen = { runs: zeros(), peaks: zeros(), peak: 0 };
  for (const [at, policy] of policies.entries()) {
    const node = await pool.start();
    const run = fromPromise(async () => {
      seen.runs[at]!++;
      seen.peaks[at] = Math.max(seen.peaks[at]!, ++running[at]!);
      seen.peak = Math.max(seen.peak, running.reduce((sum, n) => sum + n));
      // Each waits for the others that the limits allow, so that a slow machine reaches the same peaks.
      await until(pool, () => seen.peak >= wanted);
      await pool.sleep(pool.jobMs);
      running[at]!--;
    });
    const { createMachine } = setup({ actors: { run } });
    const nine = Array.from({ length: 9 }, (_, n) => [`p${n}`, once(`p${n}`)]);
    const options = { work: { run: policy } };
    node.host("job", createMachine(once()), options);
    node.host(
      "batch",
      createMachine({ type: "parallel", states: Object.fromEntries(nine) }),
      options,
    );
    nodes.push(node);
  }
  await pool.sleep(1_100);
  let keys = 0, wanted = 0;
  async function burst(type: string, length: number, peak: number) {
    [seen, wanted] = [{ runs: zeros(), peaks: zeros(), peak: 0 }, peak];
    await Promise.all(Array.from({ length }, async () => {
      const job = nodes[0]!.actor(type, `${keys++}`);
      await job.create(undefined, patient);
      await job.result(patient);
    }));
    assert.equal(seen.peak, peak, "the most jobs at once");
    return seen;
  }
  return { nodes, burst };
}

function pipeline(pool: Pool, failures: number) {
  const attempts: Record<string, number> = each(() => 0);
  const run = fromPromise<void, string>(async ({ self, input: job }) => {
    await logOf(self, job).pipe([`${job} ${++attempts[job]!}`]);
    await pool.sleep(pool.jobMs);
    if (attempts[job]! <= failures) throw new Error("flaky");
  });
  return setup({ actors: { run } })
    .createMachine({ type: "parallel", states: each(once) });
}

export const build = createMachine({
  context: ({ input }) => ({ sha: Object(input).sha.toString() }),
  initial: "queued",
  on: { charge: { actions: reply(() => "charged" as never) } },
  states: {
    queued: { on: { go: "passed" } },
    passed: {
      type: "final",
      on: {
        report: {
          actions: reply(({ context }) => `${context.sha} passed` as never),
        },
      },
    },
  },
});

export const repo = fromHandlers({
  context: {},
  handlers: {
    record({ enqueue, refuse }, { n }: { n: number }) {
      enqueue.append("builds", n);
      if (n < 0) return refuse("negative");
    },
    misplace: () => void append("builds", 1),
    push({ enqueue, refuse }, { key, sha }: { key: string; sha?: string }) {
      enqueue.sendTo(refTo("build", key), { type: "go" });
      enqueue.create(refTo("build", key), { sha });
      if (sha === "bad") return refuse("bad");
    },
  },
});

export const cases: Record<string, (pool: Pool) => Promise<void>> = {
  async "each node fills its own slots, and one with 0 runs nothing"(pool) {
    const { burst } = await counting(pool, [0, 2, 4].map(slots));
    const { peaks, runs } = await burst("job", 18, 6);
    assert.deepEqual([peaks, runs[1]! + runs[2]!], [[0, 2, 4], 18]);
  },

  async "nodes with slots also obey the limit for all"(pool) {
    const policies = [0, 2, 2].map((n) => ({ concurrency: 3, ...slots(n) }));
    const { burst } = await counting(pool, policies);
    const { peaks } = await burst("job", 9, 3);
    assert.deepEqual([peaks[0], Math.max(...peaks)], [0, 2]);
  },

  async "replicas share a limit evenly, but one actor may use all of it"(pool) {
    const policies = Array(3).fill({ concurrency: 9 });
    const { nodes, burst } = await counting(pool, policies);
    const { runs } = await burst("job", 45, 9);
    assert.ok(Math.min(...runs) >= 9, `The replicas have run ${runs}`);
    await burst("batch", 1, 9);
    await Promise.all(nodes.slice(1).map((node) => node.stop()));
    await burst("job", 9, 9);
  },

  async "a farm needs no protocol of its own"(pool) {
    const runs: { on: string; signal: AbortSignal; isOver: boolean }[] = [];
    const active = (name: string) =>
      runs.filter((it) => it.on === name && !it.isOver && !it.signal.aborted);
    const deployedOn: string[] = [], nodes = [];
    let mayEnd = false, peak = 0;
    for (const name of ["server", "east", "west"]) {
      const run = fromPromise<void, string>(async ({ self, input, signal }) => {
        const own = { on: name, signal, isOver: false };
        runs.push(own);
        peak = Math.max(peak, active(name).length);
        await logOf(self, input).pipe((async function* () {
          yield "started";
          await until(pool, () => mayEnd || signal.aborted);
          yield "ended";
        })());
        own.isOver = true;
      });
      const deploy = fromPromise(() => Promise.resolve(deployedOn.push(name)));
      const machine = setup({ actors: { run, deploy } }).createMachine({
        initial: "jobs",
        on: { cancel: ".over" },
        states: {
          jobs: { type: "parallel", states: each(once), onDone: "deploying" },
          deploying: { invoke: { src: "deploy", onDone: "over" } },
          over: { type: "final" },
        },
      });
      const node = await pool.start(), isServer = name === "server";
      node.host("pipeline", machine, {
        work: { run: slots(isServer ? 0 : 3), deploy: slots(isServer ? 1 : 0) },
      });
      nodes.push(node);
    }
    const [server, east] = nodes, keys = ["a", "b", "c"];
    const at = (key: string) => server!.actor("pipeline", key);
    for (const key of keys) await at(key).create();
    await until(
      pool,
      () => active("east").length + active("west").length === 6,
    );
    await until(pool, async () => (await at("a").log("lint").read()).length);

    east!.cut();
    mayEnd = true;
    for (const key of keys) {
      await at(key).result(patient);
      for (const job of jobs) {
        const lines = valuesOf(await at(key).log(job).read());
        assert.deepEqual(lines, ["started", "ended"]);
      }
    }

    mayEnd = false;
    await at("d").create();
    await until(pool, () => active("west").length === 3);
    await at("d").ask({ type: "cancel" }, patient);
    await until(pool, () => active("west").length === 0);
    assert.ok(runs.every(({ on }) => on !== "server"));
    assert.deepEqual([peak, deployedOn], [3, ["server", "server", "server"]]);
  },

  async "work that can't start says why, and holds up no other"(pool) {
    const machine = setup({
      actors: {
        run: fromPromise(() => Promise.resolve()),
        listen: fromCallback(() => {}),
      },
    });
    const free = machine.createMachine(once());
    const host = async (concurrency: number) => {
      const node = await pool.start();
      node.host(
        "job",
        machine.createMachine({
          initial: "idle",
          states: {
            idle: { on: { go: "free", listen: "pinned" } },
            free: { ...free.config as object, onDone: "over" },
            pinned: { ...once("other") as object, invoke: { src: "listen" } },
            over: { type: "final" },
          },
        }),
        { work: { run: slots(concurrency) } },
      );
      return node;
    };
    const server = await host(0);
    const pinned = server.actor("job", "pinned"),
      next = server.actor("job", "next");
    await pinned.ask({ type: "listen" });
    await next.ask({ type: "go" });
    assert.partialDeepStrictEqual(await next.waiting(), {
      for: "limit",
      slots: 0,
    });
    assert.match((await next.waiting()).text, /ago\. No node runs it/);

    await host(1);
    await next.result(patient);
    const waiting = await pinned.waiting();
    assert.partialDeepStrictEqual(waiting, { slots: 0, node: server.name });
    assert.match(waiting.text, /Its other work keeps it on/);
  },

  async "a handler appends in its commit, and not if it refuses"(pool) {
    const node = await pool.start();
    node.host("repo", repo);
    const web = node.actor("repo", "web");
    await web.ask({ type: "record", n: 1 });
    await assert.rejects(web.ask({ type: "record", n: -1 }), {
      code: "refused",
    });
    await assert.rejects(web.ask({ type: "misplace" }), /Use enqueue\.append/);
    assert.deepEqual(valuesOf(await web.log("builds").read()), [1]);
  },

  async "a handler creates an actor once, and each later call finds it"(pool) {
    const [one, other] = [await pool.start(), await pool.start()];
    for (const node of [one, other]) {
      node.host("repo", repo);
      node.host("build", build, { requireCreate: true });
    }
    const push = (key: string, sha: string) =>
      one.actor("repo", "web").ask({ type: "push", key, sha });
    for (const key of ["1", "2", "3"]) {
      const actor = other.actor("build", key);
      await assert.rejects(push(key, "bad"), { code: "refused" });
      await assert.rejects(actor.snapshot(), { code: "noproc" });
      for (const sha of ["abc", "def"]) {
        await push(key, sha);
        assert.equal((await actor.snapshot()).context.sha, "abc");
        await actor.result(patient);
      }
      await actor.delete();
      await assert.rejects(actor.snapshot(), { code: "noproc" });
      await push(key, "ghi");
      assert.equal((await actor.snapshot()).context.sha, "ghi");
    }
  },

  async "a follower finds the run of an actor that a handler has created"(
    pool,
  ) {
    const [server, agent] = [await pool.start(), await pool.start()];
    agent.host("build", pipeline(pool, 0), {
      requireCreate: true,
      logs: { lint: { pipedBy: "lint" } },
    });
    server.host("repo", repo);
    await pool.sleep(1_100);
    const actor = server.actor("build", "1");
    const follow = () =>
      Array.fromAsync(actor.log("lint").follow({ untilEnd: true }));
    await assert.rejects(follow(), { code: "norun" });
    for (const line of ["lint 1", "lint 2"]) {
      await server.actor("repo", "web").ask({ type: "push", key: "1" });
      assert.deepEqual(valuesOf(await follow()), [line]);
      await actor.delete();
    }
  },

  async "a finished actor answers only from its final state"(pool) {
    const node = await pool.start();
    node.host("build", build, { requireCreate: true });
    const actor = node.actor("build", "1");
    await actor.create({ sha: "abc" });
    await actor.ask({ type: "go" });
    assert.equal(await actor.ask({ type: "report" }), "abc passed");
    await assert.rejects(actor.ask({ type: "charge" }), { code: "exit" });
  },

  async "parallel runs of one promise pipe to a log each"(pool) {
    const node = await pool.start();
    node.host("three", pipeline(pool, 0), {
      logs: each((job) => ({ pipedBy: job })),
    });
    const actor = node.actor("three", "1");
    await actor.create();
    const all = await Promise.all(
      jobs.map((job) =>
        Array.fromAsync(actor.log(job).follow({ untilEnd: true }))
      ),
    );
    assert.deepEqual(all.map(valuesOf), [["lint 1"], ["test 1"], ["build 1"]]);
  },

  async "with keepAttempts, a retry adds to the failed attempt's output"(pool) {
    const node = await pool.start();
    node.host("flaky", pipeline(pool, 1), {
      logs: each((job) => ({ pipedBy: job, keepAttempts: job === "test" })),
      work: { run: { attempts: 2, pauseMs: 10 } },
    });
    const actor = node.actor("flaky", "1"), log = actor.log("test");
    await actor.create();
    const followed: Untyped[] = await Array.fromAsync(
      log.follow({ untilEnd: true }),
    );
    assert.deepEqual(followed.map(({ value, isFirst }) => [value, isFirst]), [
      ["test 1", true],
      ["test 2", undefined],
    ]);
    await actor.result(patient);
    assert.deepEqual(await log.read(), followed);
    assert.deepEqual(valuesOf(await actor.log("lint").read()), ["lint 2"]);
  },
};
