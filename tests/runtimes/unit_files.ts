/**
 * The unit tests that can run on Node and Bun, and the parts in which a release runs them.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { filesUnder, root } from "../architecture/source.ts";
import { documentsReadBy } from "../runner/prose.ts";
import { staysOnDeno } from "./exceptions.ts";

/** The test that runs these files. */
export const unitsTest = "tests/runtimes/units_test.ts";

/** They need other programs or minutes, or replace timers or a function of XState, which would affect all tests. */
const separate =
  /^tests\/((chaos|command|fake_timers|hostile|interop|recovery|sim\/large)\/|sim\/pure_transitions|durable\/model_mutations)/;

export function unitFiles(): readonly string[] {
  return filesUnder(["tests"], "_test.ts")
    .filter((path) => !staysOnDeno(path) && !separate.test(path)).sort();
}

/**
 * The files of a part, such as `2/8`. The last part has those that read documents, so that a change of wording doesn't
 * repeat the others. A file's part depends on no other file, so a new test moves none from a waiting part to a passed one.
 */
export function unitFilesIn(part: string): readonly string[] {
  const [number = 0, count = 0] = part.split("/").map(Number);
  if (!(count >= 2 && number >= 1 && number <= count)) {
    throw new Error(`ROOKERY_UNITS_PART must look like 2/8, but is ${part}`);
  }
  const numberOf = (path: string): number => {
    const documents = documentsReadBy([path], root);
    if (documents === "all" || documents.length > 0) return count;
    const hash = createHash("sha256").update(path).digest().readUInt32BE();
    return 1 + hash % (count - 1);
  };
  return unitFiles().filter((path) => numberOf(path) === number);
}
