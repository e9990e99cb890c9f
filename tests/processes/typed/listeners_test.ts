import assert from "node:assert/strict";
import { Listeners } from "../../../src/processes/typed/listeners.ts";
import { liveMb } from "../../support/heap.ts";

Deno.test("a node keeps nothing for actors whose last listener has ended", async () => {
  const listeners = new Listeners(() => () => {}), answers: string[] = [];
  const staying = listeners.add("room/0"), beforeMb = await liveMb();
  for (let key = 0; key < 100_000; key++) listeners.add(`room/${key}`).end();
  const grownMb = await liveMb() - beforeMb;
  assert.ok(grownMb < 10, `it has grown by ${grownMb} MB`);
  listeners.afterEvents("room/0", ["epoch", 1], () => answers.push("answer"));
  assert.deepEqual(answers, []);
  staying.reach(["epoch", 1]);
  assert.deepEqual(answers, ["answer"]);
});
