import assert from "node:assert/strict";
import type { PipeBatch } from "../../src/durable/format/logs.ts";
import type { Append } from "../../src/ports/store.ts";
import { alsoFrozen } from "../freeze/also_frozen.ts";
import { inFullRun } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import type { Mutation } from "./model_cluster.ts";
import { logViolationsOf } from "./model_logs.ts";

alsoFrozen("logs and steps lose nothing and repeat nothing", async (seed) => {
  assert.deepEqual(await logViolationsOf(seed), []);
}, { count: 24, known: [223, 366] });

/** Changes what one method of the store gets. */
function changing<Given>(
  method: string,
  change: (each: Given) => Given,
): Mutation {
  return (store) =>
    intercepted(store, (call, name, given) => {
      if (name === method) given[0] = (given[0] as Given[]).map(change);
      return call();
    });
}

const mutations: Record<string, Mutation> = {
  "all pipes of a lease have one generation": changing<PipeBatch>(
    "writeLogs",
    (batch) => ({ ...batch, generation: 1 }),
  ),
  "a failure is recorded as a success": changing<Append>(
    "append",
    (append) =>
      JSON.parse(
        JSON.stringify(append).replace('"ended":"failed"', '"ended":"done"'),
      ),
  ),
  "a question leaves the previous answer": changing<Append>(
    "append",
    (append) =>
      JSON.parse(JSON.stringify(append).replace('"begun":', '"ignored":')),
  ),
  "a new run loses the results of earlier ones": changing<{ name: string }>(
    "readLogs",
    (query) => ({ ...query, name: query.name.replace("rookery.", "") }),
  ),
};

// These check the model, not the product.
for (const [rule, mutation] of Object.entries(mutations)) {
  Deno.test(inFullRun(`the model of logs notices that ${rule}`), async () => {
    for (let seed = 1; seed <= 100; seed++) {
      if ((await logViolationsOf(seed, mutation, "rough")).length > 0) return;
    }
    assert.fail("it has noticed nothing");
  });
}
