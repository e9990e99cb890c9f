/**
 * Chooses the program that installs a project's packages.
 *
 * @module
 */
import { isFullRun } from "../support/sim_scenario.ts";

/**
 * The command for a project whose installation isn't the subject. Bun lays out `node_modules` as npm does, in a fraction of
 * the time.
 */
export const installer: readonly string[] = isFullRun
  ? ["npm", "install", "--no-audit", "--prefer-offline"]
  : ["bun", "install", "--linker=hoisted"];
