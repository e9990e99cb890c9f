import assert from "node:assert/strict";
import type { NodeEvent } from "rookery";
import { sql } from "../support/postgres.ts";
import { alarmsIn, testDatabases } from "./databases.ts";
import { crashedAtMs, minuteMs, unusual } from "./stored/bank.ts";
import { startTemple } from "./stored/streams/oracle.ts";

const patient = { timeoutMs: 60_000 };

testDatabases("stored/streams", async (t, source, before) => {
  if (t.name.endsWith(".pgdump continue")) {
    const marks = await sql(source, "SELECT * FROM durable_mark");
    assert(marks.length > 0, "the release has left no marks");
  }
  const runs: [question: string, id: string][] = [], events: NodeEvent[] = [];
  async function* answer(question: string, id: string): AsyncGenerator<string> {
    runs.push([question, id]);
    yield `new ${question}`;
  }
  await using node = await startTemple(
    source,
    crashedAtMs + 5 * minuteMs,
    answer,
    (event) => events.push(event),
  );
  const oracle = (key: string) => node.actor("oracle", key);
  const idle = (key: string) =>
    oracle(key).waitFor(({ value }) => value === "idle", patient);

  /** The entries of the latest run, and the code with which the loop ends. */
  async function follow(key: string): Promise<unknown[]> {
    const seen: unknown[] = [];
    try {
      const entries = oracle(key).log("answer").follow({ untilEnd: true });
      for await (const { value } of entries) seen.push(value);
      return [...seen, "returns"];
    } catch (error) {
      return [...seen, `throws ${(error as { code: string }).code}`];
    }
  }

  await t.step("a loop gets the entries of a run, and its end", async () => {
    for (
      const [key, expected] of Object.entries({
        done: ["old done", unusual, "returns"],
        empty: ["returns"],
        twice: ["old second", "returns"],
        failed: ["old failed", "throws failed"],
        cancelled: ["old cancelled", "throws cancelled"],
        parked: ["old parked", "throws parked"],
        deleted: ["throws deleted"],
        unasked: ["throws norun"],
      })
    ) assert.deepEqual(await follow(key), expected, key);
  });

  await t.step("an interrupted run and a parked one go on", async () => {
    await oracle("parked").retry(patient);
    for (const key of ["cut", "parked"]) {
      await idle(key);
      assert.deepEqual(await follow(key), [`new ${key}`, "returns"]);
    }
    assert.deepEqual(runs.sort(), [
      ["cut", before.cut],
      ["parked", before.parked],
    ]);
  });

  await t.step("a new run replaces one that has ended", async () => {
    for (const key of ["done", "failed", "cancelled", "deleted"]) {
      await oracle(key).ask({ type: "ask", question: "again" }, patient);
      assert.deepEqual(await follow(key), ["new again", "returns"], key);
    }
  });

  await t.step("the store reports no loss and no failure", () => {
    assert.deepEqual(alarmsIn(events, /^store_(rewound|failed)/), []);
  });
});
