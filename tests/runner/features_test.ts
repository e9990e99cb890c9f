/** The commands in tests/README.md select tests. The runner ignores a path that matches no file. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { needs } from "../support/needs.ts";
import { testFiles } from "./files.ts";

Deno.test("each path in the table of features selects a test", {
  ignore: needs("bash"),
}, () => {
  const page = Deno.readTextFileSync(new URL("../README.md", import.meta.url));
  const rows = [...page.matchAll(/\| `(tests\/[\w/{}, ]+)` +\|$/gm)].map((
    [, paths],
  ) => paths);
  assert(rows.length >= 14);
  const paths = execFileSync("bash", ["-c", `echo ${rows.join(" ")}`], {
    encoding: "utf8",
  }).trim().split(" ");
  const files = testFiles();
  assert.deepEqual(
    paths.filter((start) => !files.some(({ path }) => path.startsWith(start))),
    [],
  );
});
