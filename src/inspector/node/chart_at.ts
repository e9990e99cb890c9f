/**
 * Finds the chart of a running actor, or of a type of actors by key.
 *
 * @module
 */
import { type AnyRef, type Logic, logicOf } from "../../otp/mod.ts";
import { type ChartNode, chartOf } from "../chart/chart.ts";
import { actorAt } from "./actor_tree.ts";

/** Returns `missing` if there is no such actor, `chartless` if it is not a state machine. */
export function chartAt(
  root: AnyRef,
  path: string,
  machineOf: (type: string) => Logic | undefined,
): ChartNode | "missing" | "chartless" {
  const logicAt = (path: string): Logic | undefined => {
    const ref = actorAt(root, path);
    return ref && logicOf(ref);
  };
  // The inspector writes `order/42` for an actor by key, and `counter` for `actors/counter`.
  const logic = logicAt(path) ?? machineOf(path.split("/")[0]!) ??
    logicAt(`actors/${path}`);
  return logic ? chartOf(logic) ?? "chartless" : "missing";
}
