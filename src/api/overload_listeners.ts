/**
 * Lets each line of asks tell its node what an overloaded actor does.
 *
 * @module
 */
import {
  LoadShedder,
  type OverloadListener,
} from "../protocol/general/load_shedder.ts";
import { Attached } from "../xstate/attached.ts";

/** By the clock of a node, which all its actors share. */
export const overloadListeners: Attached<OverloadListener> = new Attached(
  "overloadListener",
);

/** Returns a shedder that reports to the node with this clock. */
export function loadShedderFor(clock: object, actor: string): LoadShedder {
  return new LoadShedder(actor, overloadListeners.get(clock));
}
