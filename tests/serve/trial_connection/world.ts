/**
 * All that a scene plays with.
 *
 * @module
 */
import { networkOf } from "./network.ts";
import { pagesOf } from "./pages.ts";
import { programOf } from "./program.ts";
import { serversOf } from "./servers.ts";
import { trialOf } from "./trial.ts";

export type World = ReturnType<typeof worldOf>;

export function worldOf(seed: number, scene: number) {
  const trial = trialOf(seed, scene),
    program = programOf(trial),
    network = networkOf(trial);
  return {
    ...trial,
    ...program,
    ...network,
    ...serversOf(trial, program, network),
    ...pagesOf(trial, program, network),
  };
}
