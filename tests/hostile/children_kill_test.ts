import assert from "node:assert/strict";
import { startNode } from "rookery";
import { bundled } from "../support/bundled.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs, RunningProcess } from "../support/netns_process.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { hostFamily, lease_ms, settings } from "./children_node.ts";

const program = bundled("tests/hostile/children_node.ts");

Deno.test({
  name:
    "PostgreSQL: a parent from a transaction and its child finish after kill -9 at each step",
  ignore: needs("postgres"),
}, async () => {
  await using server = await PostgresServer.start();
  const store = await server.newDatabase();
  const killed: number[] = [];
  for (let isFinished = false; !isFinished;) {
    const steps = killed.length;
    assert(steps < 30, "the parent never finishes");
    await using process = new RunningProcess(
      [Deno.execPath(), "run", "-A", "--no-check", program, store, `${steps}`],
    );
    assert.equal((await process.status).signal, "SIGKILL");
    isFinished = process.lines.includes("finished");
    killed.push(steps);
  }
  assert(killed.length > 6, `only ${killed.length} steps`);

  await using node = await startNode({
    ...settings,
    durable: { store, lease_ms },
  });
  for (const steps of killed) hostFamily(node, steps);
  // Nobody calls the actors, so the node has to find what is left to do.
  await eventually(async () => {
    assert.deepEqual(
      await sql(
        store,
        "SELECT status, count(*)::int, count(due)::int FROM durable_actor GROUP BY status ORDER BY status",
      ),
      [["deleted", killed.length, 0], ["done", killed.length, 0]],
    );
  });
  for (const steps of killed) {
    const parent = node.actor(`parent${steps}`, "1");
    const output = await parent.result({ timeoutMs: patienceMs });
    assert.deepEqual(output, ["note", 42], `after ${steps} steps`);
  }
  assert.deepEqual(await sql(store, "SELECT * FROM durable_inbox"), []);
});
