/**
 * fast-check, with a seed for every property that names none. `deno.json` gives this module to tests that import `fast-check`.
 * A failure prints its seed, and `ROOKERY_SEED` repeats it.
 *
 * @module
 */
import * as fc from "unseeded-fast-check";
import { propertySeed } from "./sim_scenario.ts";

fc.configureGlobal({ seed: propertySeed });

export * from "unseeded-fast-check";
