import assert from "node:assert/strict";
import { layerOf } from "./layers.ts";
import { filesUnder, placesOf, readSource, scan } from "./source.ts";

/** The code that runs on Deno, Node and Bun. The page runs in browsers. */
const sources = filesUnder(["actors", "src", "docs/tour", "mod.ts", "main.ts"])
  .map(readSource)
  .filter(({ path }) =>
    !/^(npm|inspector\/(page|bundles)|tour\/page)$/.test(layerOf(path))
  );

/** Imports `Worker` from `node:worker_threads`. */
const worker = "src/durable/store/sqlite/sqlite_store.ts";

/** What Deno 2.9 has and Node 26.0 or Bun 1.5 lacks, as far as a program like this one could use it. */
const lacking =
  /\.(?:sumPrecise|textStream)\b|\b(?:EventSource|Worker|reportError|localStorage)\b/g;

Deno.test("only ports and the command line use Deno's own API", () => {
  const places = sources
    .filter(({ path }) => !["ports", "cli"].includes(layerOf(path)))
    .flatMap((source) => placesOf(source, /\bDeno\b/g));
  assert.deepEqual(places, [], "Use a port, so that it runs on Node and Bun");
});

Deno.test("no code needs a built-in function that Node or Bun lacks", () => {
  const places = sources
    .filter(({ path }) => path !== worker)
    .flatMap((source) => placesOf(source, lacking));
  assert.deepEqual(places, []);
});

Deno.test("missing built-in functions are recognised, and similar names are not", () => {
  const hits = (text: string) => placesOf(scan("x.ts", text), lacking).length;
  const missing = ["Math.sumPrecise(all)", "new EventSource(url)"];
  const present = ["sumPrecise(all)", "// new Worker()", "startWorker()"];
  assert.deepEqual(missing.filter((text) => hits(text) === 0), []);
  assert.deepEqual(present.filter((text) => hits(text) > 0), []);
});

Deno.test("the examples use neither nested CSS nor light-dark(), which Safari 16.4 lacks", () => {
  const newer = /light-dark\(|;\n *[^;{}<]+\{/;
  const paths = [".css", ".html"].flatMap((end) =>
    filesUnder(["docs/examples"], end)
  );
  assert.deepEqual(
    paths.filter((path) => newer.test(readSource(path).text)),
    [],
  );
});
