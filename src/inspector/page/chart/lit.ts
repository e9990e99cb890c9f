/**
 * What is highlighted in a drawing.
 *
 * @module
 */
import type { ChartNode } from "../../chart/chart.ts";
import { activeStates, StateTree } from "../../chart/state_tree.ts";
import type {
  ActorTimer,
  CrashReport,
  StateValue,
  Step,
} from "../../watch/frame.ts";
import type { Preview } from "../../watch/source.ts";
import type { Box, Drawing, DrawnArrow } from "./drawing.ts";
import { timersOf } from "./running_timers.ts";
import { staysIn } from "./words.ts";

export interface Lit {
  /** Ids of the active states. */
  readonly active: ReadonlySet<string>;
  /** Ids of the transitions just taken. */
  readonly taken: ReadonlySet<string>;
  /** Ids of the transitions before those, if they led to a crash. */
  readonly trail: ReadonlySet<string>;
  /** Ids of the transitions whose guards were false. */
  readonly refused?: ReadonlySet<string>;
  /** Ids of the transitions that must be in view, besides the active states. */
  readonly focus?: ReadonlySet<string>;
  /** The crash at the shown moment, with the name of the action that threw. */
  readonly crash?: { readonly action?: string };
  /** What an event would do: ids of transitions and of the states afterwards. */
  readonly next?: {
    readonly transitions: ReadonlySet<string>;
    readonly states: ReadonlySet<string>;
  };
  /** Running timers by the ids of the transitions that they trigger. */
  readonly timers: ReadonlyMap<string, ActorTimer>;
}

/** Transitions before a crash that stay highlighted. */
const trailMax = 3;

export function litOf(
  chart: ChartNode,
  { value, taken, timers, crash, steps, preview }: {
    readonly value: StateValue | undefined;
    readonly taken: readonly string[];
    readonly timers: readonly ActorTimer[];
    readonly crash: CrashReport | undefined;
    /** Until the shown moment. */
    readonly steps: readonly Step[];
    readonly preview: Preview | undefined;
  },
): Lit {
  const active = activeStates(chart, value);
  const idsOf = (states: readonly ChartNode[]) =>
    new Set(states.map(({ id }) => id));
  return {
    active: idsOf(active),
    taken: new Set(taken),
    trail: crash ? trailOf(chart, steps) : new Set(),
    ...(crash && {
      crash: { ...(crash.action && { action: crash.action.name }) },
    }),
    ...(preview && {
      next: {
        transitions: new Set(preview.fired),
        states: idsOf(
          activeStates(chart, preview.value).filter((one) =>
            !active.includes(one)
          ),
        ),
      },
    }),
    timers: timersOf(active, timers),
  };
}

/** The latest transitions from one state to another since the actor started. */
function trailOf(
  chart: ChartNode,
  steps: readonly Step[],
): ReadonlySet<string> {
  const nodes = [...new StateTree(chart).nodes()];
  const moves = new Set(
    nodes.flatMap((node) =>
      node.transitions.filter((one) => !staysIn(node, one))
        .map(({ id }) => id)
    ),
  );
  const own = steps.filter(({ to }) => to === steps.at(-1)!.to);
  const taken = own.flatMap(({ fired = [] }) => fired)
    .filter((id) => moves.has(id));
  return new Set(taken.slice(-trailMax));
}

/** The class names of an arrow and its label. */
export function arrowClasses(
  { transitions }: Pick<DrawnArrow, "transitions">,
  { active, taken, trail, next, refused }: Lit,
): string {
  const has = (ids: ReadonlySet<string> | undefined) =>
    transitions.some(({ id }) => ids?.has(id));
  const isPossible = transitions.some(({ id }) => active.has(sourceOf(id)));
  return [
    ...has(taken) ? ["taken"] : has(trail) ? ["trail"] : [],
    ...has(next?.transitions) ? ["next"] : [],
    // Both hold in a loop of `always`, and for an arrow that stands for several transitions.
    ...has(refused) && !has(taken) ? ["skipped"] : [],
    ...isPossible ? ["possible"] : [],
  ].join(" ");
}

/** Where the transitions of `focus` are drawn: their labels, the states that were reached, and the states that list them. */
export function focusBoxes(
  { states, arrows }: Drawing,
  { focus, next }: Lit,
): Box[] {
  if (!focus) return [];
  const drawn = arrows.filter((it) =>
    it.transitions.some(({ id }) => focus.has(id))
  );
  const involved = states.filter(({ node, inside, rows }) =>
    inside !== "open" && next?.states.has(node.id) ||
    rows.some((row) => row.transitions.some((id) => focus.has(id)))
  );
  return [...involved, ...drawn.flatMap(({ label }) => label ?? [])];
}

/** Ids of the states that must not be folded: the active ones, and those around the transitions of `focus`. */
export function unfoldedBy(
  tree: StateTree,
  { active, focus }: Lit,
): ReadonlySet<string> {
  const ids = new Set([...active, ...[...focus ?? []].map(sourceOf)]);
  // Backwards, each state comes before its parent.
  for (const node of [...tree.nodes()].reverse()) {
    if (node.states.some(({ id }) => ids.has(id))) ids.add(node.id);
  }
  return ids;
}

/** The state of a transition, whose id is for example `socket.open~2`. */
function sourceOf(transition: string): string {
  return transition.slice(0, transition.lastIndexOf("~"));
}
