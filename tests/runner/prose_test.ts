/** What a resumed release repeats after a change of wording, and the parts of the tests on Node and Bun. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { root } from "../architecture/source.ts";
import { unitFiles, unitFilesIn } from "../runtimes/unit_files.ts";
import { someOf } from "../support/sim_scenario.ts";
import { testFiles } from "./files.ts";
import { documentsReadBy } from "./prose.ts";
import { isTrial } from "./tiers.ts";

const guide = "docs/guides/actors.md";

/** The documents of a test with this code, in a project that has the guide and these other files. */
function documentsOf(
  code: string,
  others: Readonly<Record<string, string>> = {},
): readonly string[] | "all" {
  const folder = Deno.makeTempDirSync(), test = "tests/wire/a_test.ts";
  try {
    const files = { [guide]: "", [test]: code, ...others };
    for (const [path, text] of Object.entries(files)) {
      Deno.mkdirSync(dirname(`${folder}/${path}`), { recursive: true });
      Deno.writeTextFileSync(`${folder}/${path}`, text);
    }
    return documentsReadBy([test], pathToFileURL(`${folder}/`));
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
}

Deno.test("a test reads the documents that it, its modules or its programs name", () => {
  const reads = `read("../../${guide}");`;
  for (
    const [code, path] of [
      [reads, "unused.ts"],
      [`/** One line. */ ${reads}\n/** Another. */`, "unused.ts"],
      ['import "./b.ts";', "tests/wire/b.ts"],
      ['run("tests/programs/b.js");', "tests/programs/b.js"],
      ['run("src/npm/build.ts");', "src/npm/build.ts"],
    ] as const
  ) assert.deepEqual(documentsOf(code, { [path]: reads }), [guide], code);
});

Deno.test("a test reads no document that only a comment, a link or the product names", () => {
  const product = { "src/advice.ts": `throw new Error("See ${guide}");` };
  for (
    const code of [
      `// See ${guide}`,
      `/**\n * See ${guide}\n */`,
      `assert.match(advice, /a.md#heading/);`,
      'import "../../src/advice.ts";',
      'import "./missing.ts";',
    ]
  ) assert.deepEqual(documentsOf(code, product), [], code);
});

Deno.test("in doubt, a test reads all documents", () => {
  for (
    const code of [
      "read(`docs/guides/${name}.md`);",
      'read("a.md");',
      'read("docs/start.md");', // that project lacks it
      'filesUnder(["docs"], ".md");',
      'import "../support/repository.ts";',
    ]
  ) assert.equal(documentsOf(code), "all", code);
  assert.equal(documentsReadBy(["tests/examples/a_test.ts"], root), "all");
});

Deno.test("a change of wording repeats no trial, unless the trial follows that very document", () => {
  const trials = testFiles().map(({ path }) => path).filter(isTrial);
  assert(trials.length > 50);
  assert.deepEqual(
    trials.filter((path) => documentsReadBy([path], root) === "all"),
    [],
    "Name each document in these trials by its whole path in docs",
  );
});

Deno.test("each unit test is in one part, and those that read documents are in the last", () => {
  const parts = ["1/3", "2/3", "3/3"].map(unitFilesIn);
  assert.deepEqual(parts.flat().sort(), unitFiles());
  assert(parts[0]!.length > 100 && parts[1]!.length > 100);
  assert.deepEqual(documentsReadBy([...parts[0]!, ...parts[1]!], root), []);
  for (const part of ["0/3", "4/3", "1/1", "2"]) {
    assert.throws(() => unitFilesIn(part), /must look like 2\/8/);
  }
});

Deno.test("the unit tests on Node and Bun get all cases of someOf", () => {
  const before = Deno.env.get("ROOKERY_RUNTIMES");
  Deno.env.set("ROOKERY_RUNTIMES", "all");
  try {
    assert.deepEqual(someOf("cases", [1, 2, 3]), [1, 2, 3]);
  } finally {
    if (before === undefined) Deno.env.delete("ROOKERY_RUNTIMES");
    else Deno.env.set("ROOKERY_RUNTIMES", before);
  }
});
