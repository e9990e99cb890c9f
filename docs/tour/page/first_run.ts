/**
 * The run of visitors who come without a link.
 *
 * @module
 */
import type { Run } from "../../../src/sim/run_link.ts";

export const firstRun: Run = { seed: 3, steps: [] };
