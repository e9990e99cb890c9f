/**
 * Jobs under a limit whose process dies again and again.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { type DurableStore, MemoryStore, SqliteStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine, fromPromise } from "xstate";
import { ran } from "../cli/client_world.ts";
import { eventually } from "../support/eventually.ts";
import { patienceMs } from "../support/netns_process.ts";
import { someOf } from "../support/sim_scenario.ts";

/** Longer than a trial, so that only a pause finds the culprit. */
const POISON_MS = 12_000;

/** One replica. The input of a job is the time that it takes, or `poison`. */
function replica(store: DurableStore) {
  const sim = simulation({ seed: 1 }), world = sim.host("10.0.0.1");
  const convert = fromPromise<void, number | "poison">(({ input }) =>
    new Promise((done) => {
      if (input === "poison") world.clock.setTimeout(it.kill, POISON_MS);
      else world.clock.setTimeout(done, input);
    })
  );
  const job = createMachine(
    {
      context: ({ input }) => ({ input }),
      initial: "busy",
      states: {
        busy: {
          invoke: {
            src: "convert",
            input: ({ context }) => context.input,
            onDone: "done",
          },
          on: { cancel: "cleaning" },
        },
        cleaning: { invoke: { src: fromPromise(() => new Promise(() => {})) } },
        done: { type: "final" },
      },
    },
    { actors: { convert } },
  );
  /** A file answers in real time. */
  const settle = <Value>(promise: Promise<Value>): Promise<Value> =>
    store instanceof MemoryStore ? sim.settle(promise) : promise;
  const it = {
    sim,
    node: undefined as Node | undefined,
    deaths: 0,
    kill(): void {
      sim.network.host("10.0.0.1").kill();
      void it.node!.stop();
      it.node = undefined;
      it.deaths++;
    },
    async start(...inputs: readonly (number | "poison")[]): Promise<void> {
      const starting = startNode({
        name: "jobs@10.0.0.1",
        topologies: {},
        warnings: false,
        durable: { store },
      }, world);
      await sim.advanceAsync(10);
      const node: Node = it.node = await settle(starting);
      node.host("job", job, { work: { convert: { concurrency: 1 } } });
      for (const [key, input] of inputs.entries()) {
        await settle(
          node.actor("job", `${key}`).create(input, { timeoutMs: patienceMs }),
        );
      }
    },
    /** Restarts the replica after each death, for at most an hour. */
    async runUntil(holds: () => Promise<boolean> | boolean): Promise<void> {
      for (let round = 0; !await holds(); round++) {
        assert.ok(round < 720 && it.deaths <= 50, `${it.deaths} deaths`);
        await sim.advanceAsync(5_000);
        if (!it.node) await it.start();
      }
    },
    having: async (status: "active" | "done" | "parked") =>
      (await store.list({ status, limit: 99 })).map(({ id }) => id),
    isIdle: async (): Promise<boolean> =>
      (await it.having("active")).length === 0,
    [Symbol.dispose]: (): void => it.node && it.kill(),
  };
  return it;
}

Deno.test("two poison jobs in one queue are parked within 50 crashes, and the others finish", async () => {
  using jobs = replica(new MemoryStore());
  await jobs.start(1_000, "poison", 30_000, "poison", 30_000, 1_000);
  await jobs.runUntil(jobs.isIdle);
  assert.deepEqual(await jobs.having("parked"), ["job/1", "job/3"]);
});

Deno.test("harmless jobs under a limit outlast 30 crashes with another cause", async () => {
  using jobs = replica(new MemoryStore());
  await jobs.start(60_000, 60_000, 60_000);
  while (jobs.deaths < 30) {
    await jobs.sim.advanceAsync(40_000);
    jobs.kill();
    await jobs.start();
  }
  await jobs.runUntil(jobs.isIdle);
  assert.equal((await jobs.having("done")).length, 3);
});

for (const end of someOf("ends of poison", ["deleted", "cancelled"])) {
  Deno.test(`a paused job keeps its place until it is ${end}`, async () => {
    using jobs = replica(new MemoryStore());
    await jobs.start("poison");
    await jobs.runUntil(() => jobs.deaths === 15);
    const { sim } = jobs, node = jobs.node!;
    await sim.advanceAsync(10_000);
    await sim.settle(node.actor("job", "next").create(10));
    await sim.advanceAsync(10_000);
    assert.deepEqual(await jobs.having("done"), []);
    assert.match(
      (await sim.settle(node.actor("job", "0").waiting())).text,
      /^Pauses its work/,
    );
    const paused = node.actor("job", "0");
    if (end === "deleted") await sim.settle(paused.delete());
    else await sim.settle(paused.ask({ type: "cancel" }));
    await sim.advanceAsync(3_000);
    assert.deepEqual(await jobs.having("done"), ["job/next"]);
  });
}

Deno.test("the runbook's commands find and stop two poison jobs", async () => {
  const runbook = await Deno.readTextFile(
    new URL("../../docs/reference/problems.md", import.meta.url),
  );
  const section = runbook.split("## A job that kills its process")[1]!;
  const [list, remove] = section.match(
    /(?<=rookery )durable .*? --store STORE/g,
  )!;
  const [, hidden] = /grep -v "(.*?)"/.exec(section)!;
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const file = `${folder}/jobs.db`;
  const jobs = stack.use(replica(stack.use(new SqliteStore(file))));
  async function run(command: string, id = ""): Promise<string[]> {
    const values: Record<string, string> = {
      "TYPE/KEY": id,
      TYPE: "job",
      STORE: file,
    };
    const words = command.split(" ").map((word) => values[word] ?? word);
    const { code, out, err } = await ran(words, () => assert.fail());
    assert.equal(code, 0, err);
    return out.join("\n").split("\n");
  }
  const until = (holds: () => Promise<boolean> | boolean) =>
    eventually(async () => {
      await jobs.sim.advanceAsync(500);
      assert.ok(await holds());
    });

  await jobs.start(100, "poison", 100, "poison", 100);
  for (const culprit of ["job/1", "job/3"]) {
    await until(() => !jobs.node);
    const [_header, ...rows] = (await run(list!)).filter((line) =>
      !line.includes(hidden!)
    );
    assert.deepEqual(rows.map((row) => row.split(" ")[0]), [culprit]);
    assert.match(rows[0]!, /Waits for "convert"/);
    await run(remove!, culprit);
    await jobs.start();
  }
  await until(jobs.isIdle);
  assert.deepEqual(await jobs.having("done"), ["job/0", "job/2", "job/4"]);
});
