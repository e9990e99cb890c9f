/**
 * Converts a machine to data that can be sent and drawn: all its states and transitions, without functions.
 *
 * It reads `machine.root`, because `machine.definition` lacks `always` and guards that are functions, and repeats everything.
 * The result lacks `meta`, `output` and the implementation of actions and guards, which are shown by their names.
 * Those without a name are shown by the beginning of their code.
 *
 * @module
 */
import type {
  AnyStateMachine,
  AnyStateNode,
  AnyTransitionDefinition,
} from "xstate";
import type { Logic } from "../../otp/mod.ts";
import { actionsOf, type ChartAction } from "./action.ts";
import { type ChartGuard, guardOf, ownGuardOf } from "./guard.ts";
import { type ChartTrigger, triggerOf } from "./trigger.ts";
import { isPostpone } from "../../xstate/postpone/transition.ts";

/** A state with all nested states. The root is the machine itself. */
export interface ChartNode {
  /** Unique in the machine, for example `socket.open.bound`. */
  readonly id: string;
  /** Unique in its parent. */
  readonly key: string;
  readonly type: "atomic" | "compound" | "parallel" | "final" | "history";
  readonly description?: string;
  readonly tags: readonly string[];
  readonly initial?: ChartInitial;
  readonly history?: ChartHistory;
  /** Without the actions that XState adds for the timers of `after`. */
  readonly entry: readonly ChartAction[];
  readonly exit: readonly ChartAction[];
  /** Actors that run while it is active. */
  readonly invokes: readonly ChartInvoke[];
  /** Outgoing and internal transitions. Those with the same trigger are in the order in which their guards are checked. */
  readonly transitions: readonly ChartTransition[];
  /** Nested states in document order. */
  readonly states: readonly ChartNode[];
}

/** The initial transition of a compound state. */
interface ChartInitial {
  /** Id of the initial state. */
  readonly target: string;
  readonly actions: readonly ChartAction[];
  readonly description?: string;
}

interface ChartHistory {
  readonly depth: "shallow" | "deep";
  /** Ids of the default targets; empty if the parent's initial state is used. */
  readonly targets: readonly string[];
}

interface ChartInvoke {
  /** Unique in the machine. */
  readonly id: string;
  /** Name of its logic, if it has one. */
  readonly src?: string;
  /** Its name in the actor system. */
  readonly systemId?: string;
}

export interface ChartTransition {
  /** The source's id and the transition's position, for example `socket.open~2`. */
  readonly id: string;
  readonly trigger: ChartTrigger;
  readonly guard?: ChartGuard;
  /** Ids of the target states; missing if the state doesn't change. */
  readonly targets?: readonly string[];
  readonly actions: readonly ChartAction[];
  /** Whether a target is exited and entered again if it is active already. */
  readonly reenter: boolean;
  readonly description?: string;
}

const charts = new WeakMap<AnyStateNode, ChartNode>();

/** The chart of a machine; undefined for other logic, such as ports, pools and promises. */
export function chartOf(logic: Logic): ChartNode | undefined {
  const { root } = logic as unknown as Partial<AnyStateMachine>;
  if (!root) return undefined;
  const known = charts.get(root);
  if (known) return known;
  const chart = nodeOf(root);
  charts.set(root, chart);
  return chart;
}

/** The id in the chart of a transition that XState's inspection reports; undefined if the chart doesn't have it. */
export function transitionId(
  taken: AnyTransitionDefinition,
): string | undefined {
  const { source } = taken;
  const place = transitionsOf(source).indexOf(taken);
  return place < 0 ? undefined : idOf(source, place);
}

function nodeOf(node: AnyStateNode): ChartNode {
  const { id, key, type, description } = node;
  const states = Object.values<AnyStateNode>(node.states)
    .toSorted((a, b) => a.order - b.order);
  return {
    id,
    key,
    type,
    ...(description !== undefined && { description }),
    tags: [...node.tags],
    ...(type === "compound" && { initial: initialOf(node) }),
    ...(type === "history" && {
      history: {
        depth: node.history === "deep" ? "deep" : "shallow",
        targets: historyTargets(node),
      },
    }),
    entry: actionsOf(node.entry),
    exit: actionsOf(node.exit),
    invokes: node.invoke.map(invokeOf),
    transitions: transitionsOf(node).map((transition, place) =>
      transitionOf(node, transition, place)
    ),
    states: states.map(nodeOf),
  };
}

function initialOf({ initial }: AnyStateNode): ChartInitial {
  const { target: [target], actions, description } = initial;
  return {
    target: target!.id,
    actions: actionsOf(actions),
    ...(description !== undefined && { description }),
  };
}

function invokeOf(
  { id, src, systemId }: AnyStateNode["invoke"][number],
): ChartInvoke {
  // XState generates a name for inline logic.
  const isNamed = typeof src === "string" && !src.startsWith("xstate.invoke.");
  return {
    id,
    ...(isNamed && { src }),
    ...(systemId !== undefined && { systemId }),
  };
}

function transitionsOf(node: AnyStateNode): AnyTransitionDefinition[] {
  return [...[...node.transitions.values()].flat(), ...node.always ?? []];
}

function transitionOf(
  node: AnyStateNode,
  transition: AnyTransitionDefinition,
  place: number,
): ChartTransition {
  const { actions, description, reenter, target } = transition;
  const guard = ownGuardOf(transition);
  return {
    id: idOf(node, place),
    trigger: triggerOf(node, transition),
    ...(guard !== undefined && { guard: guardOf(guard) }),
    ...(target && { targets: target.map(({ id }) => id) }),
    // A bundler may have renamed the action of `postpone`.
    actions: isPostpone(transition)
      ? [{ name: "postpone", isInline: true }]
      : actionsOf(actions),
    reenter,
    ...(description !== undefined && { description }),
  };
}

function idOf(source: AnyStateNode, place: number): string {
  return `${source.id}~${place}`;
}

/** Ids of the default targets of a history state; empty if it has none. */
function historyTargets(node: AnyStateNode): readonly string[] {
  // XState has no transition for them, and reads the configuration each time.
  const { target } = node.config as { readonly target?: string | string[] };
  const named = target === undefined ? [] : [target].flat();
  return named.map((name) => stateOf(node, name).id);
}

function stateOf(node: AnyStateNode, name: string): AnyStateNode {
  if (name.startsWith("#")) return node.machine.getStateNodeById(name);
  return name.split(".").reduce<AnyStateNode>(
    (at, key) => at.states[key]!,
    node.parent!,
  );
}
