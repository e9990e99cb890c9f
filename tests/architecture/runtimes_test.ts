import assert from "node:assert/strict";
import { layerOf } from "./layers.ts";
import { filesUnder, placesOf, readSource, scan } from "./source.ts";

/** The code that runs on Deno, Node and Bun. The page runs in browsers. */
const sources = filesUnder(["actors", "src", "docs/tour", "mod.ts", "main.ts"])
  .map(readSource)
  .filter(({ path }) =>
    !/^(npm|inspector\/(page|bundles)|tour\/page)$/.test(layerOf(path))
  );

const builtIns = "src/wire/built_ins.ts";

/** Imports `Worker` from `node:worker_threads`. */
const worker = "src/durable/store/sqlite/sqlite_store.ts";

/** What Deno 2.9 has and Node 22 lacks, as far as a program like this one could use it. */
const lacking =
  /\.(?:toHex|toBase64|fromHex|fromBase64|setFromHex|setFromBase64|getOrInsert|getOrInsertComputed|getFloat16|setFloat16|f16round|sumPrecise|isError|textStream)\b|\b(?:Promise\s*\.\s*try|RegExp\s*\.\s*escape|Iterator\s*\.\s*concat|(?:Async)?DisposableStack|SuppressedError|Float16Array|Temporal|URLPattern|CloseEvent|ErrorEvent|EventSource|Worker|reportError|localStorage)\b/g;

Deno.test("only ports and the command line use Deno's own API", () => {
  const places = sources
    .filter(({ path }) => !["ports", "cli"].includes(layerOf(path)))
    .flatMap((source) => placesOf(source, /\bDeno\b/g));
  assert.deepEqual(places, [], "Use a port, so that it runs on Node and Bun");
});

Deno.test("no code needs a built-in function that Node 22 lacks", () => {
  const places = sources
    .filter(({ path }) => path !== builtIns && path !== worker)
    .flatMap((source) => placesOf(source, lacking));
  assert.deepEqual(places, [], `Use or extend ${builtIns}`);
});

Deno.test("missing built-in functions are recognised, and similar names are not", () => {
  const hits = (text: string) => placesOf(scan("x.ts", text), lacking).length;
  const missing = [
    "bytes.toHex()",
    "Uint8Array.fromBase64(text)",
    "map.getOrInsertComputed(key, create)",
    "using stack = new DisposableStack();",
    "Promise.try(act)",
    "RegExp.escape(text)",
  ];
  const present = ["hexOf(bytes)", "// bytes.toHex()", "retry(act)", "a.try()"];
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
