import assert from "node:assert/strict";
import config from "../../deno.json" with { type: "json" };
import manifest from "../../package.json" with { type: "json" };
import { importMap, repositoryManifest } from "../../src/npm/manifest.ts";

Deno.test("package.json and the imports of rookery are up to date (deno task manifest)", () => {
  assert.deepEqual(manifest, repositoryManifest());
  assert.deepEqual(config.imports, importMap());
});
