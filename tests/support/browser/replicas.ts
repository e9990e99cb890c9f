/**
 * Chooses among the tests that keep pages open while the replicas behind them are replaced.
 *
 * @module
 */
import { someOf } from "../sim_scenario.ts";

/** The gate has game_test.ts, and one of these. */
export const replicated: readonly string[] = someOf("replicas with pages", [
  "agent",
  "expenses",
  "slow board",
]);
