/**
 * For any sequence of API calls, every promise settles. Each event that it publishes is delivered once, refused or reported
 * as dropped, and nothing is left after `stop()`.
 *
 * @module
 */
import { faultsOf, programOf, shortened } from "../support/programs.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";

/** Each takes about 0.1 s of CPU time. An ordinary run has a thirty-second of them. */
const count = isFullRun ? 2_000 : 256;

/**
 * In the first program, a node publishes more events than it remembers. In the second, two clients had the same name. In
 * the third, a client's node is disconnected. In the fourth, a node with a client changes to unicast and back.
 */
const known = [3510, 2972509330, 3692252580, 1059706400];

scenario(
  "all calls of a random program settle, and its events arrive",
  async (seed) => {
    const program = programOf(seed);
    if ((await faultsOf(seed, program)).length === 0) return;
    const [shorter, faults] = await shortened(seed, program);
    const lines = shorter.map(({ at, afterMs, text }) =>
      `  after ${afterMs} ms, n${at + 1}: ${text}`
    );
    throw new Error(
      [...faults, `The program, shortened:`, ...lines].join("\n"),
    );
  },
  { count, known },
);
