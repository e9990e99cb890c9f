/**
 * Puts `stand_ins.ts` in the place of JSR's packages, so that the tests in `tests/std` and `docs/examples/testing` can run and
 * have their types checked without JSR.
 *
 * @module
 */
import { filesUnder, root } from "../../architecture/source.ts";

const modules = ["assert", "testing/bdd", "testing/mock", "testing/time"];

/** The entries for an import map. */
export const standIns: Readonly<Record<string, string>> = Object.fromEntries(
  modules.map((
    name,
  ) => [`@std/${name}`, import.meta.resolve("./stand_ins.ts")]),
);

/** Writes copies of these tests that need only the project's own `deno.json`, and returns their paths. */
export function writeWithStandIns(folder: string): string[] {
  return filesUnder(["tests/std", "docs/examples/testing"]).map((path) => {
    const url = new URL(path, root);
    const code = Deno.readTextFileSync(url).replace(
      /(?<= from ")[^"]+/g,
      (name) =>
        name.startsWith(".") ? new URL(name, url).href : standIns[name] ?? name,
    );
    const file = `${folder}/${path.replaceAll("/", "_")}`;
    Deno.writeTextFileSync(file, code);
    return file;
  });
}
