/**
 * Deno neither runs nor compiles an example that is marked `ts ignore`. Doc comments use that mark for examples that need a
 * server or never end, and tests/check_types.ts compiles them from here.
 *
 * @module
 */
import { examplesOf } from "./documents.ts";
import { filesUnder, root } from "./source.ts";

/** Writes each of these examples to a file that is named after its place, and returns the paths. */
export function writeIgnoredExamples(folder: string): string[] {
  const examples = filesUnder(["mod.ts", "src"]).flatMap((path) => {
    const source = Deno.readTextFileSync(new URL(path, root));
    return examplesOf({ path, text: source.replace(/^ +\* ?/gm, "") });
  }).filter(({ language }) => language === "ts ignore");
  return examples.map(({ code, place }) => {
    const file = `${folder}/${place.replace(/\W/g, "_")}.ts`;
    Deno.writeTextFileSync(file, code);
    return file;
  });
}
