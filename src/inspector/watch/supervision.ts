/**
 * The strategy of a supervisor, and what remains of restart budgets.
 *
 * @module
 */
import { contextOf } from "../../otp/children.ts";
import { type AnyRef, type Intensity, parentOf } from "../../otp/mod.ts";
import type { ActorDetail, RestartBudget } from "./frame.ts";

export function asSupervisor(
  ref: AnyRef,
): Pick<ActorDetail, "strategy" | "sharedBudget"> {
  const context = contextOf(ref);
  if (!context) return {};
  const { strategy, intensity, restarts, specs, nowMs } = context;
  if (specs.size > 0 && specs.values().every((child) => child.intensity)) {
    return { strategy };
  }
  return { strategy, sharedBudget: budgetOf(intensity, restarts, nowMs()) };
}

export function asChild(ref: AnyRef): Pick<ActorDetail, "ownBudget"> {
  const parent = parentOf(ref), context = parent && contextOf(parent);
  const intensity = context?.specs.get(ref.id)?.intensity;
  if (!context || !intensity) return {};
  const restarts = context.spent.get(ref.id)?.restarts ?? [];
  return { ownBudget: budgetOf(intensity, restarts, context.nowMs()) };
}

function budgetOf(
  { restarts, withinMs }: Intensity,
  history: readonly number[],
  nowMs: number,
): RestartBudget {
  const spent = history.filter((atMs) => nowMs - atMs <= withinMs).length;
  const left = restarts - spent;
  return {
    restarts: finite(restarts),
    withinMs: finite(withinMs),
    left: finite(left),
  };
}

/** JSON has no Infinity. */
function finite(limit: number): number {
  return Math.min(limit, Number.MAX_SAFE_INTEGER);
}
