/**
 * Describes how XState chooses the transitions for an event. A state takes the first one whose guard holds, and is asked
 * only if no state inside it takes one. Each region of a parallel state chooses for itself.
 *
 * @module
 */
import { actionsText } from "../../chart/action.ts";
import type { ChartNode, ChartTransition } from "../../chart/chart.ts";
import { type ChartGuard, guardText } from "../../chart/guard.ts";
import type { StateTree } from "../../chart/state_tree.ts";

export interface Choice {
  /** The transitions that may be taken. */
  readonly ways: readonly ChartTransition[];
  /** For example `(→ paid if isEnough, else → underpaid) and → notified`. */
  readonly text: string;
}

const none: Choice = { ways: [], text: "" };
const exactRank: number = Number.MAX_SAFE_INTEGER;

/** What `node` and the active states inside it may do with an event of this type. */
export function choiceFor(
  type: string,
  node: ChartNode,
  active: readonly ChartNode[],
  tree: StateTree,
): Choice {
  const inner = node.states.filter((state) => active.includes(state))
    .map((state) => choiceFor(type, state, active, tree))
    .filter(({ ways }) => ways.length > 0)
    .reduce((first, second) => together(first, second, node, tree), none);
  const isExact = (way: ChartTransition): boolean =>
    rankOf(way, type) === exactRank;
  const hasExact = node.transitions.some(isExact);
  return node.transitions.filter((way) => rankOf(way, type) > 0)
    .sort((a, b) => rankOf(b, type) - rankOf(a, type))
    .map((way) => hasExact && !isExact(way) ? asFallback(way) : way)
    .map((way) => choiceOf(way, tree)).reduce(orElse, inner);
}

/** Older versions of XState try no wildcard of a state that has the exact type. A chart doesn't tell the version. */
function asFallback(way: ChartTransition): ChartTransition {
  const isNew: ChartGuard = { type: "named", name: "XState ≥ 5.32.2" };
  const guard: ChartGuard = way.guard
    ? { type: "and", guards: [way.guard, isNew] }
    : isNew;
  return { ...way, guard };
}

/** A single transition, for example `→ paid if isEnough`. */
export function choiceOf(way: ChartTransition, tree: StateTree): Choice {
  const names = tree.targetsOf(way).map((target) => nameOf(target, tree));
  const waits = way.actions.some((it) => it.isInline && it.name === "postpone");
  const end = names.length > 0
    ? `${waits ? "postpone " : ""}→ ${names.join(", ")}`
    : actionsText(way.actions) || "nothing";
  const text = way.guard ? `${end} if ${guardText(way.guard)}` : end;
  return { ways: [way], text };
}

/** `second` counts only if all guards of `first` are false. */
export function orElse(first: Choice, second: Choice): Choice {
  if (first === none) return second;
  if (first.ways.some(({ guard }) => !guard)) return first;
  const ways = [...first.ways, ...second.ways];
  return { ways, text: `${first.text}, else ${second.text}` };
}

/** Joins the choices of regions. Two transitions that exit states conflict if one leaves its region, and then the first wins. */
function together(
  first: Choice,
  second: Choice,
  parallel: ChartNode,
  tree: StateTree,
): Choice {
  if (first === none) return second;
  const exits = (way: ChartTransition): boolean =>
    tree.targetsOf(way).some((to) =>
      way.reenter || to !== tree.sourceOf(way) || to.states.length > 0
    );
  const staysInRegion = (way: ChartTransition): boolean => {
    const source = tree.sourceOf(way);
    const region = parallel.states.find((state) =>
      state === source || tree.isInside(source, state)
    )!;
    return !(way.reenter && source === region) &&
      tree.targetsOf(way).every((to) =>
        to === source || tree.isInside(to, region)
      );
  };
  const conflicts = first.ways.flatMap((a) =>
    second.ways.map((b) =>
      exits(a) && exits(b) && !(staysInRegion(a) && staysInRegion(b))
    )
  );
  if (conflicts.every(Boolean)) return orElse(first, second);
  const text = [first, second]
    .map(({ ways, text }) =>
      ways.some(({ guard }) => guard) ? `(${text})` : text
    )
    .join(conflicts.some(Boolean) ? " and, unless they conflict, " : " and ");
  return { ways: [...first.ways, ...second.ways], text };
}

/** XState tries the exact type first, and then wildcards, the longest first. 0 if the transition is for other events. */
function rankOf({ trigger }: ChartTransition, type: string): number {
  if (trigger.type !== "event") return 0;
  const { event } = trigger;
  if (event === type) return exactRank;
  const isWildcard = event === "*" || event.endsWith(".*");
  return isWildcard && `${type}.`.startsWith(event.slice(0, -1))
    ? event.length
    : 0;
}

/** A name that several states have gets that of the parent, as in `offline.idle`. */
function nameOf(state: ChartNode, tree: StateTree): string {
  const parent = tree.parentOf(state) ?? tree.chart;
  const isShared = [...tree.nodes()].some((other) =>
    other !== state && other.key === state.key
  );
  return isShared && parent !== tree.chart
    ? `${parent.key}.${state.key}`
    : state.key;
}
