import assert from "node:assert/strict";
import config from "../../deno.json" with { type: "json" };
import manifest from "../../package.json" with { type: "json" };
import { importMap, repositoryManifest } from "../../src/npm/manifest.ts";
import { counterPrograms } from "../../src/npm/template.ts";
import template from "../../src/cli/commands/counter_template.json" with {
  type: "json",
};

Deno.test("package.json and the imports of rookery are up to date (deno task manifest)", () => {
  assert.deepEqual(manifest, repositoryManifest());
  assert.deepEqual(config.imports, importMap());
});

Deno.test("the programs of `rookery new` are up to date (deno task template)", () => {
  assert.deepEqual(template, counterPrograms());
});

Deno.test("the packages on JSR and npm accept the same versions of what they share with a program", () => {
  const imports: Readonly<Record<string, string>> = config.imports;
  const shared = { ...manifest.peerDependencies, ...manifest.dependencies };
  for (const [name, range] of Object.entries(shared)) {
    assert.equal(imports[name], `npm:${name}@${range}`);
  }
});
