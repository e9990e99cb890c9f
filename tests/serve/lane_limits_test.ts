import assert from "node:assert/strict";
import {
  ENTRIES_MAX,
  Lanes,
  type PackedLanes,
  type Step,
  Try,
} from "../../src/protocol/messaging/lanes.ts";
import { scenario } from "../support/sim_scenario.ts";
import { randomOf } from "./trial/values.ts";

const lanesOf = (all: PackedLanes["all"] = []) =>
  new Lanes({ hasForgotten: false, all }, () => {});
const packed = (lanes: Lanes) => lanes.packed([4, ""]).all;
const step = (
  n: number,
  lane = "a",
): Step => [lane, null, n, 0, 0, Try.AGAIN, 0];
const take = (lanes: Lanes, step: Step) =>
  lanes.begin(step, "id", "add", {} as never)("snapshot");

scenario(
  "skipped numbers stay skipped through a move",
  (seed) => {
    const random = randomOf(seed), lanes = lanesOf(), taken = new Set<number>();
    let last = 0;
    for (let count = 0; count < 40; count++) {
      const n = count > 0 && random(3) === 0
        ? 1 + random(last)
        : last += 1 + random([1, 8, 200][random(3)]!);
      taken.add(n);
      take(lanes, step(n));
    }
    const moved = lanesOf(packed(lanes));
    for (let n = 1; n <= last; n++) {
      const expected = taken.has(n) ? "snapshot" : { turn: "passed" };
      for (const each of [lanes, moved]) {
        assert.deepEqual(each.find(step(n), "add"), expected);
      }
    }
  },
  { count: 32 },
);

Deno.test("a gap costs about as much as an event", () => {
  const lanes = lanesOf();
  take(lanes, step(257));
  assert(JSON.stringify(packed(lanes)).length < 100);
  for (let n = 3; n < 1_000; n++) take(lanes, step(n * 100));
  assert.equal(packed(lanes)[0]![6]![1].length, 256);
  assert.deepEqual(lanes.find(step(350), "add"), { turn: "forgotten" });
});

Deno.test("unconfirmed events have a limit for the whole actor, beyond which the silent lanes go", () => {
  const lanes = lanesOf();
  for (let lane = 0; lane < 300; lane++) {
    for (let n = 1; n <= 250; n++) take(lanes, step(n, `${lane}`));
  }
  assert.equal(packed(lanes).length, Math.floor(ENTRIES_MAX / 251));
  assert.deepEqual(
    ["0", "299"].map((lane) => lanes.find(step(1, lane), "add")),
    [{ turn: "forgotten" }, "snapshot"],
  );
});
