import assert from "node:assert/strict";
import { LeastBusy } from "../../src/protocol/messaging/least_busy.ts";

Deno.test("the least busy member is next, and equally busy ones alternate", () => {
  const members = new LeastBusy<string>();
  for (const name of ["a", "b", "c"]) members.add(name, name.toUpperCase());
  const next = () => members.next(() => true);
  assert.deepEqual([next(), next(), next(), next()], ["A", "B", "C", "A"]);
  members.count("b", 1);
  assert.deepEqual([next(), next(), next()], ["C", "A", "C"]);
  members.count("a", 1);
  members.count("a", 1);
  members.count("c", 1);
  assert.deepEqual([next(), next(), next()], ["B", "C", "B"]);
  assert.equal(members.next((key) => key === "a"), "A");
  assert.equal(members.next(() => false), undefined);
  members.count("a", -1);
  members.count("a", -1);
  assert.equal(next(), "A");
  assert.equal(members.remove("a"), true);
  members.count("a", -1);
  assert.deepEqual(members.values(), ["B", "C"]);
});

Deno.test("a member that fails rests for twice as many rounds each time, up to eight", () => {
  const members = new LeastBusy<string>();
  members.add("a", "a");
  members.add("b", "b", "bad");
  members.count("a", 1);
  /** Requests until the failing member gets one. */
  const gap = () => {
    let turns = 1;
    while (turns < 99 && members.next(() => true) === "a") turns++;
    return turns;
  };
  const gaps = Array.from({ length: 5 }, () => {
    members.judge("b", false);
    return gap();
  });
  assert.deepEqual(gaps, [2, 4, 8, 16, 16]);
  assert.equal(gap(), 16, "it rests while the outcome is open");
  assert.equal(members.next((key) => key === "b"), "b", "nobody else is left");
  members.remove("b");
  members.add("b2", "b", "bad");
  assert.equal(gap(), 16, "a restart changes nothing");
  members.count("b2", 1);
  members.count("b2", -1);
  members.judge("b2", true);
  assert.deepEqual([gap(), gap()], [1, 1]);
});
