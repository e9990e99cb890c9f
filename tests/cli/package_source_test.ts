import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { npmrcFor, sourceOf } from "../../src/cli/package_source.ts";

Deno.test("a new project takes over a source only if other computers can reach it", async () => {
  const project = await Deno.makeTempDir();
  function taken(rookery: string): string | undefined {
    const manifest = JSON.stringify({ dependencies: { rookery } });
    writeFileSync(`${project}/package.json`, manifest);
    return sourceOf(join(project, "node_modules/rookery/dist/npm/"));
  }
  try {
    const shared = [
      "^0.3.0",
      "~0.3.0",
      "ada/rookery",
      "git+ssh://git@example.com/rookery.git",
      "https://example.com/rookery.tgz",
    ];
    assert.deepEqual(shared.map(taken), shared);
    const local = [
      "file:r.tgz",
      "r.tgz",
      "./r.tgz",
      "../rookery",
      "/srv/rookery",
      "~/rookery",
      "C:\\rookery",
      "git+file:///srv/rookery",
      "workspace:*",
    ];
    assert.deepEqual(local.filter(taken), []);
  } finally {
    await Deno.remove(project, { recursive: true });
  }
});

Deno.test("a project gets an .npmrc only for a source that npm 12 refuses", () => {
  const settings = {
    "git+ssh://git@example.com/rookery.git": "allow-git=root\n",
    "owner/rookery#0123abc": "allow-git=root\n",
    "https://example.com/rookery.tgz": "allow-remote=root\n",
    "file:vendor/rookery": undefined,
    "^0.9.0": undefined,
  };
  for (const [source, text] of Object.entries(settings)) {
    assert.equal(npmrcFor(source)[".npmrc"], text, source);
  }
});
