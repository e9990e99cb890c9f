/**
 * Runs tests that the inspector has written.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { root } from "../../architecture/source.ts";

/** Returns the first line of each test's error, or undefined if it passes. All run in one process. */
export async function runCopiedTests<Name extends string>(
  tests: Readonly<Record<Name, string>>,
  check: "--check" | "--no-check" = "--no-check",
): Promise<Partial<Record<Name, string>>> {
  const folder = await Deno.makeTempDir();
  try {
    const names = Object.keys(tests) as Name[];
    for (const name of names) {
      const text = tests[name].replace(/^test\(".*", /m, `test("${name}", `);
      await Deno.writeTextFile(`${folder}/${name}.ts`, text);
    }
    const file = `${folder}/all_test.ts`;
    await Deno.writeTextFile(
      file,
      names.map((name) => `import "./${name}.ts";`).join("\n"),
    );
    const config = fileURLToPath(new URL("deno.json", root));
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["test", "--config", config, check, "--allow-env", file],
      env: { NO_COLOR: "1" },
    }).output();
    const output = [stdout, stderr]
      .map((bytes) => new TextDecoder().decode(bytes)).join("\n");
    assert.match(output, new RegExp(`running ${names.length} tests? from`));
    return Object.fromEntries(
      output.matchAll(/^(\w+) => .*\nerror: (.*)/gm)
        .map(([, name, error]) => [name, error]),
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}
