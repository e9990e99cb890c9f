/**
 * Changes which transitions a machine selects for an event. This replaces its `getTransitionData` (XState 5.33.5).
 *
 * @module
 */
import type { Event, MachineSnapshot } from "./postpone/selection.ts";
import type { Transition } from "./postpone/transition.ts";

type Machine = MachineSnapshot["machine"];
type Select = Machine["getTransitionData"];

/** Lets `select` choose the transitions of all actors of a machine. It gets the usual function too. Only the first call counts. */
export function selectingWith(
  machine: Machine,
  select: (
    ...given: [...Parameters<Select>, usual: Select]
  ) => ReturnType<Select>,
): void {
  if (Object.hasOwn(machine, "getTransitionData")) return;
  const usual = machine.getTransitionData.bind(machine);
  machine.getTransitionData = (snapshot, event) =>
    select(snapshot, event, usual);
}

/** Runs `step` such that its event takes exactly these transitions. No other region sees the event (XState 5.33.5). */
export function taking(
  transitions: readonly Transition[],
  { machine }: MachineSnapshot,
  step: () => void,
): void {
  const { getTransitionData: usual } = machine;
  const restore = (): unknown => machine.getTransitionData = usual;
  // Events that the step raises select their transitions as usual.
  machine.getTransitionData = () => (restore(), transitions);
  try {
    step();
  } finally {
    restore();
  }
}

/** Returns the snapshot of a machine after a transition that has these actions and no target. */
export function afterActions<State extends object>(
  actions: readonly unknown[],
  snapshot: State,
  event: Event,
  scope: {
    readonly self: {
      readonly logic: {
        transition(state: State, event: Event, scope: never): State;
      };
    };
  },
): State {
  const { machine } = Object(snapshot), extended = Object.create(machine);
  extended.getTransitionData = (state: never, given: Event): unknown =>
    given === event
      ? [{ source: machine.root, actions }]
      : machine.getTransitionData(state, given);
  const { logic } = scope.self;
  return {
    ...logic.transition(
      { ...snapshot, machine: extended },
      event,
      scope as never,
    ),
    machine,
  };
}
