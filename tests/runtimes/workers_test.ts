import assert from "node:assert/strict";
import { needs, whereIs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { bundle } from "./bundle.ts";

Deno.test({
  name:
    "workers of node:cluster meet as nodes, in overlays and as clients, and still share fixed ports",
  ignore: needs("node26", "ip"),
}, async () => {
  const program = "tests/runtimes/workers_program";
  await using bundles = await bundle([`${program}.ts`]);
  for (const ports of ["own", "fixed"]) {
    await using host = await loneHost();
    const primary = host.spawn([
      whereIs("node26")!,
      `${bundles.folder}/${program}.js`,
      ports,
    ]);
    for (let n = 0; n < 3; n++) await primary.waitFor(/^ready/);
    assert.equal(new Set(primary.lines).size, 3);
  }
});
