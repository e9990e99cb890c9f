import assert from "node:assert/strict";
import { metricsPage } from "../../docs/reference/generate_metrics.ts";
import { filesUnder, root } from "./source.ts";

const read = (path: string) => Deno.readTextFileSync(new URL(path, root));
const page = read("docs/reference/metrics.md");

Deno.test("docs/reference/metrics.md is current", async () => {
  assert(page === await metricsPage(), "Run deno task metrics");
});

Deno.test("docs/reference/metrics.md also has the metrics that an idle node doesn't use", () => {
  const defined = filesUnder(["src/metrics"])
    .flatMap((path) => read(path).match(/(?<=")rookery_\w+(?=")/g) ?? []);
  assert.deepEqual(
    new Set(page.split("\n## ")[0]!.match(/(?<=^\| `)\w+/gm)),
    new Set(defined),
  );
});
