import assert from "node:assert/strict";
import { createMachine, fromCallback, fromPromise } from "xstate";
import { type Reply, startNode } from "rookery";
import { VirtualClock } from "rookery/sim";
import { realClock } from "../../src/ports/clock.ts";
import { waitUpTo } from "../../src/ports/wait_up_to.ts";
import { cluster } from "../support/sim_cluster.ts";
import { connecting, isMesh } from "../support/sim_distribution.ts";
import { pair } from "../support/typed_pair.ts";

const work = { type: "work" };
const never = new Promise<never>(() => {});

function worker(answer: () => unknown) {
  return fromCallback<{ type: "work"; reply: Reply<unknown> }>(({ receive }) =>
    receive(({ reply }) => reply(answer()))
  );
}

function sleep(clock: VirtualClock, ms: number): Promise<void> {
  return new Promise((resolve) => clock.setTimeout(resolve, ms));
}

for (const workMs of [0, 300]) {
  Deno.test(`no request of ${workMs} ms to a group fails or repeats while its nodes are replaced`, async () => {
    await using nodes = await cluster(6, { seed: 1 }, connecting());
    const { clock } = nodes.sim;
    assert.ok(clock.runUntil(() => isMesh(nodes), 20_000));
    const [caller, ...workers] = nodes.members.map(({ node }) => node);
    let runs = 0;
    const logic = worker(() => (runs++, workMs && sleep(clock, workMs)));
    const asks: Promise<unknown>[] = [];
    const ask = () =>
      asks.push(caller!.group("jobs").ask(work).then(() => "ok", String));
    for (const [i, node] of workers.entries()) {
      node.spawn("worker", logic, { groups: ["jobs"] });
      for (let ms = 0; ms < 100; ms += 0.25) clock.setTimeout(ask, ms);
      await clock.advanceAsync(50);
      if (i > 0) await clock.settle(workers[i - 1]!.stop(), workMs + 100);
      await clock.advanceAsync(50);
    }
    assert.deepEqual(
      new Set(await clock.settle(Promise.all(asks))),
      new Set(["ok"]),
    );
    assert.equal(runs, 2_000);
  });
}

Deno.test("a successor takes the name of an actor that still finishes its work", async () => {
  await using nodes = await pair();
  const { a, b, pass, settle, cluster: { sim: { clock } } } = nodes;
  b.spawn("till", worker(() => sleep(clock, 900).then(() => "old")));
  const first = a.actor("till").ask(work);
  await pass(100);
  const stopped = b.stop();
  assert.throws(() => b.spawn("late", worker(() => 1)), { code: "stopped" });
  await pass(100);
  const second = a.actor("till").ask(work);
  a.spawn("till", worker(() => "new"));
  assert.deepEqual(await settle(Promise.all([first, second, stopped])), [
    "old",
    "new",
    undefined,
  ]);
});

Deno.test("running work still reaches names and groups of its node, and references reach it", async () => {
  await using nodes = await pair();
  const { a, b, pass, settle, cluster: { sim: { clock } } } = nodes;
  const seen: unknown[] = [];
  a.spawn(
    "echo",
    createMachine({
      on: {
        ping: { actions: ({ event }) => event.from.send({ type: "pong" }) },
      },
    }),
  );
  b.spawn("prices", worker(() => 7), { groups: ["lists"] });
  const job = b.spawn(
    "job",
    createMachine({
      on: { pong: { actions: () => seen.push("pong") } },
      invoke: {
        src: fromPromise(async () => {
          await sleep(clock, 500);
          seen.push(await b.actor("prices").ask(work));
          seen.push(await b.group("lists").ask(work));
          await b.actor("echo").ask({ type: "ping", from: job.ref });
        }),
      },
    }),
  );
  await pass(100);
  await settle(b.stop());
  assert.deepEqual(seen, [7, 7, "pong"]);
});

Deno.test("a node that stops waits for its own requests and its functions, but not for subscribers", async () => {
  for (const kind of ["request", "function"]) {
    await using nodes = await pair();
    const { a, b, pass, cluster: { sim: { clock } } } = nodes;
    const slow = () => sleep(clock, 500).then(() => 7);
    a.spawn("far", worker(slow), { groups: ["jobs"] });
    b.spawn("near", worker(slow));
    b.functions({ prices: { slow } });
    a.actor("near").subscribe(() => {});
    b.actor("far").subscribe(() => {});
    const answer = kind === "request"
      ? b.group("jobs").ask(work)
      : a.erlang.rpc(b.name, "prices", "slow", []);
    await pass(100);
    await clock.settle(b.stop(), 600);
    assert.equal(await clock.settle(answer), 7);
  }
});

Deno.test("work that never ends is cut off after 5 s, or at once if nobody advances the clock", async () => {
  await using nodes = await pair();
  const { a, b, pass } = nodes;
  const signals: AbortSignal[] = [];
  const endless = fromPromise(({ signal }) => (signals.push(signal), never));
  a.spawn("one", endless);
  b.spawn("two", endless);
  const aborted = () => signals.map(({ aborted }) => aborted);
  const stopped = [a.stop(), a.stop()];
  await pass(4_990);
  assert.deepEqual(aborted(), [false, false]);
  await pass(20);
  assert.deepEqual(aborted(), [true, false]);
  await Promise.all([...stopped, b.stop()]);
  assert.deepEqual(aborted(), [true, true]);
});

Deno.test("drain_ms sets the limit on the real clock", async () => {
  for (const [drain_ms, expected] of [[0, "failed"], [60_000, 7]] as const) {
    const node = await startNode({ topologies: {}, drain_ms });
    const work = Promise.withResolvers<number>();
    const answer = node.spawn("slow", worker(() => work.promise)).ask(
      { type: "work" },
      { timeoutMs: 60_000 },
    )
      .catch(() => "failed");
    const stopped = node.stop();
    if (drain_ms === 0) await stopped;
    setTimeout(work.resolve, 100, 7);
    await Promise.all([stopped, work.promise]);
    assert.equal(await answer, expected);
  }
});

Deno.test("a clock that fires many timers at one instant doesn't stand still", async () => {
  const clock = new VirtualClock();
  for (let i = 0; i < 20_000; i++) clock.setTimeout(() => {}, 0);
  const waited = waitUpTo(sleep(clock, 10), 20, clock, 12);
  await clock.advanceAsync(10);
  assert.equal(await waited, true);
  assert.equal(clock.timersWaiting, 0);
});

Deno.test("work whose timer came due while the program was blocked counts as finished in time", async () => {
  const work = new Promise((resolve) => setTimeout(resolve, 80));
  const waited = waitUpTo(work, 100, realClock);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150);
  assert.equal(await waited, true);
});
