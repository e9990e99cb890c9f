/**
 * `deno task template` copies the programs of docs/examples/counter into the JSON file from which `rookery new` writes them.
 *
 * The command can't import them as text: JSR refuses text imports, and `deno publish` rewrites the imports in each module.
 *
 * @module
 */
const root = new URL("../../", import.meta.url);

/** The text of each program, by the name of its file. */
export function counterPrograms(): Readonly<Record<string, string>> {
  const names = ["counter.ts", "host.ts", "caller.ts", "counter_test.ts"];
  return Object.fromEntries(names.map((name) => [
    name,
    Deno.readTextFileSync(new URL(`docs/examples/counter/${name}`, root)),
  ]));
}

if (import.meta.main) {
  await Deno.writeTextFile(
    new URL("src/cli/commands/counter_template.json", root),
    `${JSON.stringify(counterPrograms(), undefined, 2)}\n`,
  );
}
