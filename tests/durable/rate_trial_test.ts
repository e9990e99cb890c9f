/**
 * The rules of a `rate`, while the store answers so late that actors miss their timers:
 *
 * 1. No period has more starts than the rate allows.
 * 2. Work doesn't start if a missed timer cancels it.
 * 3. All other work starts exactly once.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine, fromPromise } from "xstate";
import { MISSED_MS } from "../../src/durable/format/codes.ts";
import type { Append } from "../../src/ports/store.ts";
import { SeededRandom } from "../../src/sim/random.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";

interface Job {
  readonly key: string;
  /** The delay of a timer that changes nothing. */
  readonly tickMs: number;
  /** The delay of a timer that cancels the work. */
  readonly deadlineMs: number;
}

const neverMs = 86_400_000;

/** Creates the jobs, and returns the starts of their work. The answer to an append that uses a grant takes `lateMs()`. */
async function startsOf(
  jobs: readonly Job[],
  rate: { count: number; perMs: number },
  lateMs: () => number,
) {
  await using replicas = new Replicas();
  const { sim } = replicas, { clock } = sim;
  const store = intercepted(replicas.store, async (call, method, [batch]) => {
    const answer = await call();
    const usesGrant = method === "append" &&
      (batch as Append[]).some(({ commit }) => commit?.tickets?.[0]?.lease);
    if (usesGrant) {
      await new Promise<void>((done) => clock.setTimeout(done, lateMs()));
    }
    return answer;
  });
  const starts: { key: string; atMs: number; overdueMs: number }[] = [];
  const pay = fromPromise(({ input }: { input: Job & { sinceMs: number } }) => {
    const atMs = clock.wallMs(), { key, sinceMs, deadlineMs } = input;
    starts.push({ key, atMs, overdueMs: atMs - sinceMs - deadlineMs });
    return Promise.resolve();
  });
  const machine = createMachine({
    context: ({ input }) => ({ ...input as Job, sinceMs: clock.wallMs() }),
    initial: "paying",
    states: {
      paying: {
        invoke: { src: "pay", input: ({ context }) => context, onDone: "over" },
        after: { deadline: "over" },
        initial: "ticking",
        states: {
          ticking: { after: { tick: { target: "ticking", reenter: true } } },
        },
      },
      over: {},
    },
  }, {
    actors: { pay },
    delays: {
      tick: ({ context }) => context.tickMs,
      deadline: ({ context }) => context.deadlineMs,
    },
  });
  const node = await replicas.start(store);
  node.host("job", machine, { work: { pay: { rate } } });
  await sim.settle(
    Promise.all(jobs.map((job) => node.actor("job", job.key).create(job))),
  );
  await sim.advanceAsync(jobs.length * (rate.perMs + 10_000));
  return starts;
}

Deno.test("work that waits for a missed timer counts for the rate when it starts", async () => {
  const jobs = ["a", "b"].map((key) => ({
    key,
    tickMs: 500,
    deadlineMs: neverMs,
  }));
  const delays = [2_000];
  const [first, second] = await startsOf(
    jobs,
    { count: 1, perMs: 60_000 },
    () => delays.pop() ?? 0,
  );
  assert.equal(Math.floor((second!.atMs - first!.atMs) / 1_000), 60);
});

Deno.test("work that a missed timer cancels leaves its part of the rate to the next", async () => {
  const delays = [2_000];
  const starts = await startsOf(
    [
      { key: "a", tickMs: neverMs, deadlineMs: 500 },
      { key: "b", tickMs: neverMs, deadlineMs: 10_000 },
    ],
    { count: 1, perMs: 60_000 },
    () => delays.pop() ?? 0,
  );
  assert.deepEqual(starts.map(({ key }) => key), ["b"]);
});

scenario("a rate holds while actors miss their timers", async (seed) => {
  const random = new SeededRandom(seed);
  const pick = (...all: number[]) =>
    all[Math.floor(random.next() * all.length)]!;
  const jobs = Array.from({ length: 8 }, (_, at) => ({
    key: `${at}`,
    tickMs: pick(400, 1_500, neverMs),
    deadlineMs: pick(500, 4_000, neverMs, neverMs),
  }));
  const rate = {
    count: pick(1, 2, 3),
    perMs: pick(1_000, 5_000),
  };
  const starts = await startsOf(
    jobs,
    rate,
    () => pick(0, 50, 1_600, 3_000),
  );
  starts.slice(rate.count).forEach(({ atMs }, at) =>
    assert(atMs - starts[at]!.atMs >= rate.perMs, "work started too often")
  );
  assert.deepEqual(starts.filter(({ overdueMs }) => overdueMs > MISSED_MS), []);
  for (const { key, deadlineMs } of jobs) {
    const { length } = starts.filter((start) => start.key === key);
    assert(
      length === 1 || length === 0 && deadlineMs < neverMs,
      `the work of job ${key} started ${length} times`,
    );
  }
}, { count: isFullRun ? 64 : 32 });
