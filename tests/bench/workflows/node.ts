/**
 * Runs workflows of three steps on PostgreSQL, and prints what they cost as JSON. It also runs in a copy of the latest release.
 *
 * Takes the URL, the number of workflows, and `ids` if each step is to ask one of 16 accounts with its `effectId`.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import process from "node:process";
import pg from "pg";
import { nodeOf, startNode } from "rookery";
import { effectId, PostgresStore } from "rookery/durable";
import { assign, createMachine, fromPromise } from "xstate";

const WIDTH = 64, ACCOUNTS = 16, patient = { timeoutMs: 120_000 };
const [url, count, variant] = process.argv.slice(2);

let deposits = 0;
const work = fromPromise(async ({ self }) => {
  if (variant !== "ids") return;
  await nodeOf(self).actor("account", `${deposits++ % ACCOUNTS}`)
    .ask({ type: "deposit" }, { ...patient, id: effectId(self) });
});
const step = (onDone: string) => ({ invoke: { src: work, onDone } });
const flow = createMachine({
  initial: "first",
  states: {
    first: step("second"),
    second: step("third"),
    third: step("done"),
    done: { type: "final" },
  },
});
const account = createMachine({
  context: { n: 0 },
  on: { deposit: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
});

const pool = new pg.Pool({ connectionString: url, max: 10 });
let statements = 0;
pool.on("acquire", () => statements++);
const durable = { store: new PostgresStore(pool) };
const node: any = await startNode({ topologies: {}, warnings: false, durable });
node.host("flow", flow);
node.host("account", account);

async function runAll(name: string, total: number): Promise<void> {
  let next = 0;
  await Promise.all(Array.from({ length: WIDTH }, async () => {
    while (next < total) {
      const actor = node.actor("flow", `${name}${next++}`);
      await actor.create(undefined, patient);
      await actor.result(patient);
    }
  }));
}

const total = Number(count), warmUp = total >> 1;
await runAll("warm", warmUp);
const before = statements,
  cpu = process.cpuUsage(),
  startMs = performance.now();
await runAll("timed", total);
const { user, system } = process.cpuUsage(cpu);
const result = {
  rate: 1_000 * total / (performance.now() - startMs),
  cpuUs: (user + system) / total,
  statements: (statements - before) / total,
};
let booked = 0;
for (let key = 0; key < ACCOUNTS; key++) {
  booked += (await node.actor("account", `${key}`).snapshot()).context.n;
}
assert.equal(booked, variant === "ids" ? 3 * (warmUp + total) : 0);
await node.stop();
await pool.end();
console.log(JSON.stringify(result));
