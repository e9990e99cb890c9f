/**
 * Jobs in a pool of workers on PostgreSQL, from `create` to `result`, with 16 callers and 4 slots. The floor is a queue in
 * plain SQL that runs the same machine: it inserts a row, claims it with `SKIP LOCKED`, and stores the last snapshot.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import pg from "pg";
import { type Node, startNode } from "rookery";
import { createActor, fromPromise, setup, toPromise } from "xstate";
import { PostgresServer } from "../../support/postgres.ts";
import { paired, secret, type Side } from "./paired.ts";

const callers = 16, slots = 4, jobs = 96;

const run = fromPromise(() => Promise.resolve());
const job = setup({ types: { input: {} as number }, actors: { run } })
  .createMachine({
    context: ({ input }) => ({ n: input }),
    initial: "running",
    states: {
      running: { invoke: { src: "run", onDone: "passed" } },
      passed: { type: "final" },
    },
    output: ({ context }) => context.n * 2,
  });

let made = 0;

/** `perform` returns the output of a new job. */
function allJobs(perform: (n: number) => Promise<unknown>): Side {
  return () =>
    Promise.all(Array.from({ length: callers }, async () => {
      for (let left = jobs / callers; left > 0; left--) {
        const n = made++;
        assert.equal(await perform(n), n * 2);
      }
    }));
}

async function plainQueue(pool: pg.Pool): Promise<Side> {
  await pool.query(`
    CREATE TABLE job (id int PRIMARY KEY, is_claimed bool DEFAULT false, state text);
    CREATE INDEX ON job (id) WHERE NOT is_claimed`);
  const query = (name: string, text: string, ...values: unknown[]) =>
    pool.query({ name, text, values });
  const results = new Map<number, (output: unknown) => void>();
  async function work(): Promise<void> {
    const { rows: [claimed] } = await query(
      "claim",
      `UPDATE job SET is_claimed = true WHERE id = (
        SELECT id FROM job WHERE NOT is_claimed ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
      ) RETURNING id`,
    );
    const { id } = claimed, actor = createActor(job, { input: id }).start();
    const output = await toPromise(actor);
    const state = JSON.stringify(actor.getPersistedSnapshot());
    await query("end", "UPDATE job SET state = $2 WHERE id = $1", id, state);
    results.get(id)!(output);
    results.delete(id);
  }
  const lines = Array.from({ length: slots }, () => Promise.resolve());
  return allJobs(async (n) => {
    const result = new Promise((done) => results.set(n, done));
    await query("add", "INSERT INTO job (id) VALUES ($1)", n);
    lines[n % slots] = lines[n % slots]!.then(work);
    return await result;
  });
}

function jobsOf(node: Node, type: string): Side {
  return allJobs(async (n) => {
    const actor = node.actor(type, `${n}`);
    await actor.create(n);
    return await actor.result();
  });
}

{
  await using stack = new AsyncDisposableStack();
  const store = await stack.use(await PostgresServer.start()).newSchema();
  const pool = new pg.Pool({ connectionString: store });
  stack.defer(() => pool.end());
  const start = async (name: string, concurrency: number): Promise<Node> => {
    const node = stack.use(
      await startNode({
        name: `${name}@127.0.0.1`,
        topologies: {},
        warnings: false,
        distribution: { cookie: secret },
        durable: { store, lease_ms: 60_000 },
      }),
    );
    node.host("pooled", job, {
      requireCreate: true,
      work: { run: { perNode: { concurrency } } },
    });
    return node;
  };
  const worker = await start("worker", slots);
  const coordinator = await start("coordinator", 0);
  await coordinator.connect("worker@127.0.0.1");
  worker.host("free", job, { requireCreate: true });
  await paired(`${jobs} jobs`, 1, {
    "plain SQL": await plainQueue(pool),
    "without slots": jobsOf(worker, "free"),
    "from the worker": jobsOf(worker, "pooled"),
    "from a coordinator": jobsOf(coordinator, "pooled"),
  });
}
process.exit();
