import assert from "node:assert/strict";
import { AnsweredViews } from "../../src/serve/answered_views.ts";

/** The patch in the answer that shows `n`, if it has one. */
function patchOf(views: AnsweredViews, n: number, hasHashes = true): unknown {
  const snapshot = { n, status: "active", possibleEvents: [] };
  const text = views.textOf(
    { version: ["", n], snapshot },
    hasHashes ? [1, 256, ""] : undefined,
  );
  return JSON.parse(text).patch;
}

Deno.test("an answer is a patch of the one before, but only for a client that sends hashes", () => {
  const views = new AnsweredViews(undefined);
  assert.deepEqual([1, 2, 2].map((n) => patchOf(views, n)), [
    undefined,
    { n: 2 },
    {},
  ]);
  assert.deepEqual(
    [patchOf(views, 3, false), patchOf(views, 2)],
    [undefined, undefined],
  );
});

Deno.test("a socket keeps the views of eight requests at most", () => {
  const socket = {},
    all = Array.from({ length: 9 }, () => new AnsweredViews(socket));
  for (const views of all) patchOf(views, 1);
  assert.deepEqual(
    [patchOf(all[1]!, 2), patchOf(all[0]!, 2)],
    [{ n: 2 }, undefined],
  );
});
