import assert from "node:assert/strict";
import { resetBugWarnings } from "../../src/durable/store/sqlite/wal_reset.ts";

function locked(): never {
  throw new Error("database is locked");
}

const probe = { exec: locked, close() {} };

Deno.test("a locked file causes a warning only if SQLite's version is known to have the bug", () => {
  const warningsOf = (v: string) =>
    resetBugWarnings({ ...probe, prepare: () => ({ get: () => ({ v }) }) });
  assert.match(String(warningsOf("3.51.2")), /SQLite 3\.51\.2 has a rare bug/);
  assert.deepEqual(warningsOf("3.51.3"), []);
  assert.deepEqual(resetBugWarnings({ ...probe, prepare: locked }), []);
});
