import assert from "node:assert/strict";
import { FolderWatch, TIMESTAMP_MS } from "../../src/ports/folder_watch.ts";

Deno.test("a folder counts as unchanged only once a change could not have kept its timestamp", () => {
  let nowMs = 5_000, ctime: Date | null = null;
  const watch = new FolderWatch(
    { statSync: () => ({ nlink: 2, mtime: null, ctime }), close() {} },
    { now: () => nowMs },
  );
  const answers = () =>
    [0, TIMESTAMP_MS - 1, 0, 1, 0, 0].map((ms) => {
      nowMs += ms;
      return watch.isUnchanged();
    });
  assert(!answers().includes(true), "without timestamps");
  for (ctime of [new Date(2_000), new Date(1_000)]) {
    assert.deepEqual(answers(), [false, false, false, false, true, true]);
  }
});
