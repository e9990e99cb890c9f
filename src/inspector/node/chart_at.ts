/**
 * Finds the chart of a running actor.
 *
 * @module
 */
import { type AnyRef, logicOf } from "../../otp/mod.ts";
import { type ChartNode, chartOf } from "../chart/chart.ts";
import { actorAt } from "./actor_tree.ts";

/** Returns `missing` if there is no such actor, `chartless` if it is not a state machine. */
export function chartAt(
  root: AnyRef,
  path: string,
): ChartNode | "missing" | "chartless" {
  // The inspector names the program's actors without their supervisor.
  const ref = actorAt(root, path) ?? actorAt(root, `actors/${path}`);
  return ref ? chartOf(logicOf(ref)) ?? "chartless" : "missing";
}
