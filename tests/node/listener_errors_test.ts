import assert from "node:assert/strict";
import { listenerErrors } from "../../src/api/listener_failed.ts";

Deno.test("errors of listeners that are left out leave a trace at once, and are counted with a later error", () => {
  let nowMs = 0;
  const counts: number[] = [];
  const failed = listenerErrors(() => nowMs, ({ reason, count }) => {
    if (reason.includes("left out")) counts.push(count);
  });
  for (let n = 0; n < 30; n++) failed(new Error(`error ${n}`));
  assert.deepEqual(counts, [1]);
  nowMs = 1_000;
  failed(new Error("later"));
  assert.deepEqual(counts, [1, 13]);
});
