import assert from "node:assert/strict";
import { testDatabases } from "./databases.ts";
import { crashedAtMs, minuteMs } from "./stored/bank.ts";
import { startTrips } from "./stored/journals/trips.ts";

const patient = { timeoutMs: 60_000 };

testDatabases("stored/journals", async (t, source) => {
  const ran: Record<string, string[]> = {};
  await using node = await startTrips(source, crashedAtMs + 2 * minuteMs, {
    isOpen: (key) => key !== "late" && key !== "closed",
    perform: (key, step) => (ran[key] ??= []).push(step) && key !== "declined",
  });
  const trip = (key: string) => node.actor("trip", key);
  const buy = (key: string) =>
    node.actor("seat", key).ask({ type: "buy", key }, { id: "1", ...patient });
  await Promise.all(
    ["refunded", "branches"].map((key) => trip(key).retry(patient)),
  );

  await t.step(
    "interrupted steps run again, and finished ones don't",
    async () => {
      assert.equal(await trip("booking").result(patient), "booked");
      assert.equal(await buy("sold"), "sold");
      await assert.rejects(buy("declined"), { reason: "declined" });
      assert.deepEqual([ran.booking, ran.sold], [["book"], ["charge"]]);
    },
  );

  await t.step("an end before a begun step parks, until a retry", async () => {
    await assert.rejects(trip("late").result(patient), /without calling "pay"/);
    await trip("late").retry(patient);
    assert.equal(await trip("late").result(patient), "too late");
    // 0.14.0 didn't store the name of a handler's first step.
    const begun = t.name.includes("a1ac1bda") ? "its first step" : '"charge"';
    await assert.rejects(buy("closed"), RegExp(`without calling ${begun}`));
    await node.actor("seat", "closed").retry(patient);
    await assert.rejects(buy("closed"), { reason: "closed" });
  });

  await t.step(
    "a retry repeats the failure of an independent branch",
    async () => {
      assert.equal(await trip("branches").result(patient), "booked");
      assert.deepEqual(ran.branches, ["book"]);
    },
  );

  await t.step("a retry books no trip after its refund", async () => {
    await assert.rejects(trip("refunding").result(patient), /sold out/);
    await trip("refunding").retry(patient);
    for (const key of ["refunding", "refunded"]) {
      await assert.rejects(trip(key).result(patient), /"book" .* stays failed/);
    }
    assert.deepEqual([ran.refunding, ran.refunded], [["refund"], undefined]);
  });
});
