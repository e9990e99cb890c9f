/**
 * The unit tests that can run on Node and Bun.
 *
 * @module
 */
import { filesUnder } from "../architecture/source.ts";
import { staysOnDeno } from "./exceptions.ts";

/** They need other programs or minutes, or replace timers or a function of XState, which would affect all tests. */
const separate =
  /^tests\/((chaos|command|fake_timers|hostile|interop|recovery|sim\/large)\/|sim\/pure_transitions|durable\/model_mutations)/;

export function unitFiles(): readonly string[] {
  return filesUnder(["tests"], "_test.ts")
    .filter((path) => !staysOnDeno(path) && !separate.test(path)).sort();
}
