/**
 * What can happen next to an actor: the events that its active states accept, and its timers.
 *
 * @module
 */
import type { ChartNode, ChartTransition } from "../../chart/chart.ts";
import { activeStates, StateTree } from "../../chart/state_tree.ts";
import { type ChartTrigger, delayName } from "../../chart/trigger.ts";
import type { ActorTimer, StateValue } from "../../watch/frame.ts";
import { triggerWords } from "../chart/words.ts";
import { delayText } from "../words/durations.ts";
import { choiceFor, choiceOf, orElse } from "./choice.ts";

export interface NextStep {
  readonly type: "event" | "timer" | "other";
  /** The type of an event, or for example `after 4 s` and `charge done`. */
  readonly name: string;
  /** For example `→ paying if amountMatches, else → underpaid`. */
  readonly result: string;
  /** For a timer that runs. */
  readonly timer?: ActorTimer;
  /** The time for which the timer was set, if it is constant. */
  readonly delayMs?: number;
}

/** Events first, then timers, the next first. Without `timers`, it lists those that may run. */
export function nextSteps(
  chart: ChartNode,
  value: StateValue | undefined,
  timers?: readonly ActorTimer[],
): readonly NextStep[] {
  const tree = new StateTree(chart), active = activeStates(chart, value);
  const transitions = transitionsIn(chart, active).filter(({ trigger }) =>
    trigger.type !== "always"
  );
  const waiting = [...timers ?? []];
  const groups = [...Map.groupBy(transitions, keyOf).values()];
  const steps = groups.flatMap((ways): NextStep[] => {
    const { trigger } = ways[0]!;
    const name = triggerName(trigger);
    const { text: result } = trigger.type === "event"
      ? choiceFor(trigger.event, chart, active, tree)
      : ways.map((way) => choiceOf(way, tree)).reduce(orElse);
    if (trigger.type === "event") {
      return [{ type: "event", name: trigger.event, result }];
    }
    if (trigger.type !== "after") return [{ type: "other", name, result }];
    const { delay, delayMs = Number(delay) } = trigger;
    const at = waiting.findIndex((timer) => timer.name === String(delay));
    const [timer] = at < 0 ? [] : waiting.splice(at, 1);
    // It fired already, and the state stayed the same.
    if (timers && !timer) return [];
    return [{
      type: "timer",
      name,
      result,
      ...(timer && { timer }),
      ...(delayMs > 0 && { delayMs }),
    }];
  });
  // The others send an event later.
  const later = waiting.map((timer): NextStep => ({
    type: "timer",
    name: delayName(timer.name),
    result: "",
    timer,
  }));
  const order = ["event", "timer", "other"];
  return [...steps, ...later].sort((a, b) =>
    order.indexOf(a.type) - order.indexOf(b.type) ||
    (a.timer?.atMs ?? Infinity) - (b.timer?.atMs ?? Infinity) || 0
  );
}

/** The transitions among which guards choose for an event, such as `→ paid if isEnough`. */
export function branchesOf(
  chart: ChartNode,
  value: StateValue | undefined,
  type: string,
): readonly { readonly id: string; readonly text: string }[] {
  const tree = new StateTree(chart);
  const { ways } = choiceFor(type, chart, activeStates(chart, value), tree);
  if (!ways.some(({ guard }) => guard)) return [];
  return ways.map((way) => ({ id: way.id, text: choiceOf(way, tree).text }));
}

/** For example `pay`, `after 4 s` or `charge done`. */
export function triggerName(trigger: ChartTrigger): string {
  return trigger.type === "after" && trigger.delayMs !== undefined
    ? `after ${delayText(trigger.delayMs)}`
    : triggerWords(trigger);
}

/** Transitions of the active states, with those of inner states first. */
function transitionsIn(
  node: ChartNode,
  active: readonly ChartNode[],
): readonly ChartTransition[] {
  const inner = node.states.filter((state) => active.includes(state))
    .flatMap((state) => transitionsIn(state, active));
  return [...inner, ...node.transitions];
}

/** The same for all transitions for an event. Other triggers belong to one state. */
function keyOf({ id, trigger }: ChartTransition): string {
  const name = triggerWords(trigger);
  return trigger.type === "event"
    ? name
    : `${id.slice(0, id.lastIndexOf("~"))} ${name}`;
}
