import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { PostgresStore } from "rookery/durable";
import { createMachine } from "xstate";
import { CountingPool } from "../durable/counting_pool.ts";
import { counter } from "../durable/fleet.ts";
import { patient } from "../durable/store_cluster.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, withPort } from "../support/postgres.ts";
import { needsRelease, released } from "./checkout.ts";
import { withRelease } from "./released_code.ts";

Deno.test({
  name:
    "ten idle replicas with 50 types receive under 2 kB/s of rows, and exchange new types with a released replica",
  ignore: needs("postgres", "pgbouncer") || needsRelease(),
}, () =>
  withRelease(released, async (old) => {
    await using server = await PostgresServer.start();
    await using pooler = await server.pooler();
    const url = withPort(await server.newDatabase(), pooler.port);
    await using pool = new CountingPool(url);
    await using stack = new AsyncDisposableStack();
    const nodes: Node[] = [];
    for (let n = 0; n < 10; n++) {
      const store = n === 0 ? url : new PostgresStore(pool);
      const start = n === 0 ? old.startNode : startNode;
      const node = stack.use(
        await start({ topologies: {}, durable: { store, lease_ms: 60_000 } }),
      );
      for (let type = 0; type < 50; type++) {
        node.host(`workflow_${type}`, createMachine({}));
      }
      nodes.push(node);
    }

    // Counted by renewals, so that the speed of the machine doesn't matter. The first attempts include the changes above.
    await eventually(async () => {
      pool.renewals = pool.receivedChars = 0;
      await eventually(() => Promise.resolve(assert.ok(pool.renewals >= 45)));
      const perSecond = 2 * pool.receivedChars / pool.renewals;
      assert.ok(perSecond < 2_000, `${perSecond} bytes a second`);
    });

    // The nodes aren't connected, so only a lease's text tells the caller who hosts the type.
    for (const [host, caller] of [[0, 1], [1, 0]] as const) {
      nodes[host]!.host(`counter_${host}`, counter);
      const actor = nodes[caller]!.actor(`counter_${host}`, "1");
      assert.equal(await actor.ask({ type: "add" }, patient), 1);
    }
  }));
