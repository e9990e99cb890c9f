/**
 * A pool of workers under kills, stops, a rollout and changing limits.
 *
 * No node exceeds its `perNode.concurrency`, no job is lost, and no job waits for over a second while a node that could run it
 * has room. A node could run a job if it has the actor's version, and no other node holds the actor.
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { fromPromise, setup } from "xstate";
import { parseRecord } from "../../src/durable/format/record.ts";
import { scenario } from "../support/sim_scenario.ts";
import {
  delayBy,
  hidingWriters,
  intercepted,
  mortalStore,
} from "../support/store_link.ts";
import type { Untyped } from "./workers_cases.ts";

const TICK_MS = 100, TICKS = 400, PATIENCE_MS = 1_000;

function migrate<State>(state: State, version: string): State {
  assert.equal(version, "1");
  return state;
}

scenario("work runs where there is room, whatever happens to the nodes", async (
  seed,
) => {
  const sim = simulation({ seed }), store = new MemoryStore();
  const { random } = sim.host("10.0.1.1");
  const below = (count: number) => Math.floor(random.next() * count);
  const concurrency = [undefined, 5][below(2)];
  const faults: string[] = [], finished = new Set<string>();
  const workers: Awaited<ReturnType<typeof start>>[] = [];
  const open = new Map<string, string[]>();
  const running = () =>
    workers.reduce((sum, { runs, isUp }) => sum + (isUp ? runs.size : 0), 0);
  let started = 0;
  // So that the rounds of several nodes overlap.
  const slow = intercepted(store, (call) => delayBy(sim.clock, below(5))(call));

  async function start(slots: number, version: string) {
    const address = `10.0.0.${++started}`, world = sim.host(address);
    const runs = new Set<AbortSignal>();
    // A lower limit holds for the work that is granted after the change.
    const own = { slots, allowed: slots, isUp: true, isTaking: true };
    const link = hidingWriters(mortalStore(slow, () => own.isUp));
    const durable = { store: link, lease_ms: 2_000 };
    const node: Untyped = await sim.settle(
      startNode({ topologies: {}, durable, drain_ms: 1_000 }, world),
    );
    const job = fromPromise<void, string>(async ({ input, signal }) => {
      if (!own.isUp) return await new Promise(() => {});
      runs.add(signal);
      signal.addEventListener("abort", () => runs.delete(signal));
      if (runs.size > own.allowed) {
        faults.push(`${address} runs ${runs.size} of ${own.allowed} jobs`);
      }
      if (running() > (concurrency ?? Infinity)) {
        faults.push(`${running()} jobs run at once`);
      }
      const ms = [10, 700, 4_000][below(3)]!;
      await new Promise<void>((done) => world.clock.setTimeout(done, ms));
      runs.delete(signal);
      if (!signal.aborted) finished.add(input);
    });
    const part = (at: number) => ({
      initial: "new",
      states: {
        new: {
          always: [
            {
              guard: ({ context }: Untyped) => at < context.length,
              target: "running",
            },
            { target: "done" },
          ],
        },
        running: {
          invoke: {
            src: "job",
            input: ({ context }: Untyped) => context[at],
            onDone: "done",
          },
        },
        done: { type: "final" },
      },
    } as never);
    const machine: Untyped = setup({ actors: { job } }).createMachine({
      version,
      context: ({ input }) => ({ ...input!, length: Object(input).length }),
      type: "parallel",
      states: { a: part(0), b: part(1), c: part(2) },
    });
    const limit = (slots: number) => {
      Object.assign(own, { slots, allowed: Math.max(slots, own.allowed) });
      node.host("batch", machine, {
        replace: true,
        requireCreate: true,
        work: { job: { concurrency, perNode: { concurrency: slots } } },
        ...version === "2" && { migrate },
      });
    };
    limit(slots);
    const kill = () => {
      own.isUp = own.isTaking = false;
      sim.network.host(address).kill();
    };
    const stop = () => {
      own.isTaking = false;
      return node.stop();
    };
    return Object.assign(own, {
      ...{ address, version, node, runs, limit, kill, stop },
    });
  }

  /** Since when each pair of a waiting job and a node with room for it has existed. */
  let pairs = new Map<string, number>();
  async function check(): Promise<void> {
    const before = pairs, nowMs = sim.clock.nowMs();
    pairs = new Map();
    const queue = await store.readQueue("batch/job", 0);
    // The jobs of a killed node keep their places until its lease has ended, also those that it was about to start.
    const dead = (await store.renewLease("", "")).filter(({ about }) =>
      workers.some(({ isUp, node }) =>
        !isUp && JSON.parse(about).node === node.name
      )
    );
    const { grants = [] } = JSON.parse(queue.text ?? "{}");
    const unstarted = grants.filter(({ lease, offeredUntilMs }: Untyped) =>
      offeredUntilMs === undefined && dead.some(({ id }) => id === lease)
    );
    const taken = queue.running.values().reduce(
      (sum, n) => sum + n,
      unstarted.length,
    );
    for (const key of open.keys()) {
      const row = await store.load(`batch/${key}`);
      if (!row) continue;
      const { bookkeeping, machine } = parseRecord(row.state);
      if (machine?.snapshot.status === "done") open.delete(key);
      // After a crash, work is delayed on purpose.
      if (bookkeeping.recoveries || taken >= (concurrency ?? Infinity)) {
        continue;
      }
      const able = workers.filter((worker) =>
        worker.isTaking && worker.runs.size < worker.slots &&
        worker.version >= bookkeeping.version &&
        (!row.head!.holder || row.writer === worker.node.name)
      );
      for (
        const [work, { lease }] of Object.entries(bookkeeping.tickets ?? {})
      ) {
        for (const { address } of lease ? [] : able) {
          const pair = `${key} (${work}) waits although ${address} has room`;
          pairs.set(pair, before.get(pair) ?? nowMs);
          if (nowMs - pairs.get(pair)! > PATIENCE_MS) faults.push(pair);
        }
      }
    }
    for (const worker of workers) worker.allowed = worker.slots;
    assert.deepEqual(faults, [], `at ${nowMs} ms`);
  }

  const servers = [await start(0, "1")], calls: Promise<unknown>[] = [];
  for (const slots of [1, 2, 3]) workers.push(await start(slots, "1"));
  const all: string[] = [];
  for (let tick = 0; tick < TICKS; tick++) {
    if (tick === TICKS / 4) servers.push(await start(0, "2"));
    if (below(7) === 0) {
      const key = `k${tick}`;
      const jobs = ["a", "b", "c"].slice(below(3)).map((part) => key + part);
      all.push(...jobs);
      open.set(key, jobs);
      const { node } = servers[below(servers.length)]!;
      calls.push(node.actor("batch", key).create(jobs, { timeoutMs: 60_000 }));
    }
    const alive = workers.filter(({ isTaking }) => isTaking);
    const victim = alive[below(alive.length)]!, action = below(100);
    if (action < 3) victim.limit(below(4));
    else if (action < 5) {
      if (action === 3) victim.kill();
      else calls.push(victim.stop());
      workers.push(await start(1 + below(3), tick < TICKS / 3 ? "1" : "2"));
    }
    await sim.advanceAsync(TICK_MS);
    await check();
  }

  workers.push(await start(3, "2"));
  for (let tick = 0; open.size > 0; tick++) {
    assert.ok(tick < 6_000, `${[...open.keys()]} never finish`);
    await sim.advanceAsync(TICK_MS);
    await check();
  }
  await sim.settle(Promise.all(calls));
  assert.deepEqual([...finished].sort(), all.sort());
  const left = [...servers, ...workers].filter(({ isTaking }) => isTaking);
  await sim.settle(Promise.all(left.map(({ stop }) => stop())));
}, { count: 32, known: [3853460915, 3980843759, 1218706220] });
