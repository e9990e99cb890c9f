/**
 * Runs single steps of statecharts without an actor, and checks that their charts are complete.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type AnyStateMachine, initialTransition, transition } from "xstate";
import { nextRandom } from "../../src/protocol/ambient.ts";
import { backoffMs } from "../../src/protocol/general/backoff.ts";

/** The result of one step. */
interface Step {
  /** The state, with dots for nested ones: `open.bound.live`. */
  readonly state: string;
  /** Effects such as `emits peer.alive`, `sends probe to udp`, `waits 250`, `starts udp`, `countDropped`. */
  readonly effects: readonly string[];
  // deno-lint-ignore no-explicit-any -- every machine has its own
  readonly context: any;
}

/** The step after these events, starting from the initial state. Without events, the initial step. */
export function after(
  machine: AnyStateMachine,
  input: unknown,
  events: readonly unknown[] = [],
  context: object = {},
): Step {
  let [state, effects] = initialTransition(machine, input);
  for (const [index, event] of events.entries()) {
    const isLast = index === events.length - 1;
    const from = isLast
      ? { ...state, context: { ...state.context, ...context } }
      : state;
    // deno-lint-ignore no-explicit-any -- every machine has its own
    [state, effects] = transition(machine, from as any, event as any);
  }
  return {
    state: pathOf(state.value),
    effects: effects.map(textOf).filter((effect) => effect !== ""),
    context: state.context,
  };
}

/** The event of a state's timer: `timerFired("quiet", "socket.open.bound.live")`. */
export function timerFired(delay: string, state: string): { type: string } {
  return { type: `xstate.after.${delay}.${state}` };
}

function pathOf(value: unknown): string {
  if (typeof value === "string") return value;
  return Object.entries(value as object)
    .map(([key, inner]) => `${key}.${pathOf(inner)}`).join(" and ");
}

interface Effect {
  readonly type: string;
  // deno-lint-ignore no-explicit-any -- XState's own
  readonly params?: any;
}

function textOf({ type, params }: Effect): string {
  switch (type) {
    case "xstate.emit":
      return `emits ${params.event.type}`;
    case "xstate.sendTo":
      return `sends ${params.event.type} to ${params.targetId ?? params.to.id}`;
    case "xstate.raise":
      return params.delay === undefined ? "" : `waits ${params.delay}`;
    case "xstate.spawnChild":
      return `starts ${params.id}`;
    case "xstate.stopChild":
      return "stops a child";
    case "xstate.cancel":
      return "";
    default:
      return type;
  }
}

/** Throws if the chart of `machine` would have unnamed or undescribed parts. */
export function assertCompleteChart(
  machine: AnyStateMachine,
  tags: readonly string[],
): void {
  const { root } = machine;
  const { actions, guards, delays, actors } = machine.implementations;
  // deno-lint-ignore no-explicit-any -- XState's own
  const walk = (node: any): void => {
    const at = `${machine.id}: ${node.path.join(".") || "(root)"}`;
    if (node !== root) {
      assert.ok(node.description, `${at} has no description`);
    }
    for (const tag of node.tags) {
      assert.ok(tags.includes(tag), `${at} has the undeclared tag ${tag}`);
    }
    for (const { src } of node.invoke) {
      assert.ok(src in actors, `${at} invokes an unnamed actor`);
    }
    for (const { delay } of node.after) {
      assert.ok(delay in delays, `${at} waits for an unnamed delay`);
    }
    const transitions = [
      ...[...node.transitions.values()].flat(),
      ...node.always ?? [],
    ];
    const done = [node.entry, node.exit, transitions.map((t) => t.actions)];
    for (const action of done.flat(2)) {
      // XState's own actions for `after`. The delays were checked above.
      if (action.type === "xstate.raise" || action.type === "xstate.cancel") {
        continue;
      }
      const name = typeof action === "string" ? action : action.type;
      assert.ok(name in actions, `${at} has an unnamed action`);
    }
    for (const { guard } of transitions) {
      for (const name of guardsIn(guard)) {
        assert.ok(name in guards, `${at} has an unnamed guard (${name})`);
      }
    }
    for (const child of Object.values(node.states)) walk(child);
  };
  walk(root);
}

/** Names of the guards in a guard, which `and`, `or` and `not` may combine. */
// deno-lint-ignore no-explicit-any -- XState's own
function guardsIn(guard: any): readonly string[] {
  if (guard === undefined) return [];
  if (typeof guard === "string") return [guard];
  if (Array.isArray(guard.guards)) return guard.guards.flatMap(guardsIn);
  return [typeof guard === "function" ? "(inline)" : guard.type];
}

/** The pauses of a machine that is refused again and again, in ms. `random` is the first number that it draws. */
export function pauses(count: number, random = 0.5): readonly number[] {
  return Array.from({ length: count }, (_, attempt) => {
    const pauseMs = backoffMs(attempt, random);
    random = nextRandom(random);
    return pauseMs;
  });
}

/** Context for all machines: a stopped clock and a constant random number. */
export function fixedAmbient(random = 0.5): {
  readonly nowMs: () => number;
  readonly wallMs: () => number;
  readonly random: () => number;
} {
  return { nowMs: () => 0, wallMs: () => 0, random: () => random };
}
