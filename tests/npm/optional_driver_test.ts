import assert from "node:assert/strict";

// webpack fails the build for any other form of this import, also for one with `.catch`.
Deno.test("pg is imported in a try block, so that webpack bundles a program that lacks it", async () => {
  const path = "../../src/durable/store/postgres/postgres_pool.ts";
  const source = await Deno.readTextFile(new URL(path, import.meta.url));
  const imports = source.match(/(try \{\s+[^\n]*)?await import\("pg"\)/g) ?? [];
  assert.deepEqual(imports.map((text) => text.startsWith("try")), [true]);
});
