/**
 * Asks a machine what it would do with an event, without a step.
 *
 * @module
 */
import { Attached, originals } from "../attached.ts";
import {
  isPostpone,
  postponeTransition,
  type Transition,
  withPostpone,
} from "./transition.ts";
import type { MachineNode } from "../machine_nodes.ts";

export interface Event {
  readonly type: string;
}

/** A `postpone` transition. `eventType` may end with a wildcard. */
interface Use {
  readonly state: MachineNode;
  readonly eventType: string;
  /** Set if XState selects only this transition for that type while the state is active, and runs no guard of the program. */
  readonly selected: readonly Transition[] | undefined;
}

export interface MachineSnapshot {
  readonly status: string;
  readonly error?: unknown;
  /** The active states. */
  readonly _nodes: readonly unknown[];
  readonly machine: {
    readonly root: MachineNode;
    getTransitionData(snapshot: object, event: Event): readonly Transition[];
  };
}

/** Events that end or steer an actor. They never wait. The named exceptions are ordinary events for the program. */
const inner =
  /^(xstate\.(?!route$|(done|error)\.actor\.)|rookery\.(?!(members|snapshot|nodes|missed|presence|\*)$)|(actor\.crash|process\.exit)$)/;

/** The result or the error of a child. */
const childEnd = /^xstate\.(done|error)\.actor\./;

/** The results of `usesIn`. */
const known = new Attached<readonly Use[]>();

const none: readonly Transition[] = [];

/**
 * Whether some logic is a machine that uses `postpone`.
 *
 * @throws {TypeError} If it uses that in a way that can't work.
 */
export function postpones(logic: object): boolean {
  const { root } = logic as { readonly root?: Partial<MachineNode> };
  return root?.transitions !== undefined &&
    usesIn(root as MachineNode).length > 0;
}

/** Finds and checks the `postpone` transitions of a machine, once. */
function usesIn(root: MachineNode): readonly Use[] {
  const found = known.get(root);
  if (found) return found;
  const uses: Use[] = [];
  // The machine's own map by ids would lack one of two states with the same id.
  const visit = (state: MachineNode, isInParallel: boolean): void => {
    for (const [eventType, transitions] of state.transitions) {
      for (const [at, transition] of transitions.map(asWritten).entries()) {
        if (!isPostpone(transition)) continue;
        checkPostpone(transition, state.id);
        const isCertain = at === 0 && state.type === "atomic" &&
          !isInParallel && transition.guard === postponeTransition.guard;
        const selected = isCertain ? [transitions[0]!] : undefined;
        uses.push({ state, eventType, selected });
      }
    }
    for (const each of Object.values(state.states)) {
      visit(each, isInParallel || state.type === "parallel");
    }
  };
  visit(root, false);
  known.set(root, uses);
  return uses;
}

/** A transition with the guard that the program gave it. In a child machine, `stray_promises.ts` has wrapped that already. */
function asWritten(transition: Transition): Transition {
  const { guard } = transition;
  return { ...transition, guard: guard && (originals.get(guard) ?? guard) };
}

/** @throws {TypeError} If this use of `postpone` can't work. */
function checkPostpone(transition: Transition, state: string): void {
  const { eventType, guard, actions } = transition;
  const place = `postpone for "${eventType}" in the state ${state}`;
  if (actions.some((action) => action !== postponeTransition.actions)) {
    throw new TypeError(
      `${place} has actions, but a postponed event takes its step only later. Remove them, or make them the entry of its target`,
    );
  }
  if (inner.test(eventType!)) {
    throw new TypeError(
      `${place} has no effect, since that event can't wait. Handle it, and remember it in the context`,
    );
  }
  // Without its own guard, the transition would also swallow the errors of invoked actors.
  if (eventType === "*" && guard !== postponeTransition.guard) {
    throw new TypeError(
      `${place} can't have a guard. Name the events that may wait`,
    );
  }
}

export function mayWait({ type }: Event): boolean {
  return !inner.test(type);
}

export function isChildEnd({ type }: Event): boolean {
  return childEnd.test(type);
}

/**
 * The `postpone` transitions that the regions of a state would select for an event. If there are any, the event waits. Returns
 * undefined if a guard throws. It throws again in the event's step, which reports the error.
 */
export function postponesOf(
  snapshot: MachineSnapshot,
  event: Event,
): readonly Transition[] | undefined {
  const certain = certainPostponesOf(snapshot, event.type);
  if (certain) return certain;
  const select = (): readonly Transition[] =>
    snapshot.machine.getTransitionData(snapshot, event);
  try {
    return withPostpone(select).filter(isPostpone);
  } catch {
    return undefined;
  }
}

/** Whether a state postpones an event by its type, and not under `"*"`. Only then do a machine's own events wait. */
export function postponesByName(
  snapshot: MachineSnapshot,
  event: Event,
): boolean {
  return mayWait(event) &&
    !!postponesOf(snapshot, event)?.some(({ eventType }) => eventType !== "*");
}

/** The result of `postponesOf` for all events of a type. Undefined if the machine must be asked, since a guard may decide. */
export function certainPostponesOf(
  snapshot: MachineSnapshot,
  type: string,
): readonly Transition[] | undefined {
  let found: readonly Transition[] | undefined = none;
  for (const { state, eventType, selected } of usesIn(snapshot.machine.root)) {
    if (eventType !== type && !eventType.endsWith("*")) continue;
    if (!snapshot._nodes.includes(state)) continue;
    if (selected && eventType === type) return selected;
    found = undefined;
  }
  return found;
}

/** The handler of a proxy for an event. It notes whether a guard looks at more than the event's type. */
export class PayloadWatch implements ProxyHandler<Event> {
  isRead = false;

  get(event: Event, key: PropertyKey): unknown {
    if (key !== "type") this.isRead = true;
    return Reflect.get(event, key);
  }

  has(event: Event, key: PropertyKey): boolean {
    this.isRead = true;
    return key in event;
  }

  ownKeys(event: Event): (string | symbol)[] {
    this.isRead = true;
    return Reflect.ownKeys(event);
  }

  getOwnPropertyDescriptor(
    event: Event,
    key: PropertyKey,
  ): PropertyDescriptor | undefined {
    this.isRead = true;
    return Reflect.getOwnPropertyDescriptor(event, key);
  }
}
