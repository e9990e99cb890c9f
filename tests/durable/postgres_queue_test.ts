/** Statements at a server's limit of connections. The test plays the server. */
import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { StatementQueue } from "../../src/durable/store/postgres/postgres_queue.ts";

const full = Object.assign(new Error("too many"), { code: "53300" });

/** Runs two statements. Each step answers or refuses the attempt with that number. */
async function play(...steps: [number, "answer" | "refuse"][]) {
  const attempts: PromiseWithResolvers<[]>[] = [];
  const query = () => {
    attempts.push(Promise.withResolvers());
    return attempts.at(-1)!.promise;
  };
  const queue = new StatementQueue(query, 2, 1_000);
  const results = Promise.allSettled(
    ["a", "b"].map((text) => queue.run({ text }, 1_000, false)),
  );
  for (const [index, step] of steps) {
    assert(attempts[index], `attempt ${index} was not made`);
    if (step === "answer") attempts[index].resolve([]);
    else attempts[index].reject(full);
    await nextTurn();
  }
  assert.equal(attempts.length, steps.length);
  return (await results).map((each) => "reason" in each ? each.reason : "ok");
}

Deno.test("a refused statement waits for a connection that is in use", async () => {
  const results = await play([1, "refuse"], [0, "answer"], [2, "answer"]);
  assert.deepEqual(results, ["ok", "ok"]);
});

Deno.test("a refused statement takes a connection that became free while it connected", async () => {
  const results = await play([0, "answer"], [1, "refuse"], [2, "answer"]);
  assert.deepEqual(results, ["ok", "ok"]);
});

Deno.test("a refused statement fails if no other has a connection to pass on", async () => {
  assert.deepEqual(
    await play([0, "answer"], [1, "refuse"], [2, "refuse"]),
    ["ok", full],
  );
  assert.deepEqual(
    await play([0, "refuse"], [1, "refuse"], [2, "refuse"]),
    [full, full],
  );
});
