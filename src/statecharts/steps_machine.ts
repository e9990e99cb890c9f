/**
 * Wraps a `fromSteps` function in a machine, for programs that pass the function directly to `node.host`. Don't rename the
 * machine's id or states: stored actors contain those names, and would no longer load.
 *
 * @module
 */
import {
  type AnyActorLogic,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  assign,
  createMachine,
} from "xstate";
import type { StoredMachine } from "./stored_machine.ts";
import type { Ref } from "../xstate/private_types.ts";

interface Context {
  readonly input?: unknown;
  readonly output?: unknown;
}

const machines = new WeakSet<object>();

/**
 * Returns a machine that invokes `steps` under the name `type`. The invoke has no `onError`, which would delete the
 * function's journal. The agenda stores a failure instead, so that a retry can reopen it.
 */
export function stepsMachine(
  type: string,
  steps: AnyActorLogic,
): AnyStateMachine {
  const machine = createMachine(
    {
      id: "steps",
      types: { context: {} as Context },
      context: ({ input }) => ({ input }),
      initial: "running",
      states: {
        running: {
          invoke: {
            id: type,
            src: type,
            input: ({ context }) => context.input,
            onDone: {
              target: "done",
              actions: assign(({ event }) => ({ output: event.output })),
            },
          },
        },
        done: { type: "final" },
      },
      output: ({ context }) => context.output,
    },
    { actors: { [type]: steps } },
  );
  machines.add(machine);
  return machine;
}

export function isStepsMachine(machine: object): boolean {
  return machines.has(machine);
}

/** Whether `snapshot` belongs to a machine from `stepsMachine`. */
export function isOfSteps(snapshot: object): boolean {
  return machines.has((snapshot as AnyMachineSnapshot).machine);
}

/** Whether the function with this `self` runs in a machine from `stepsMachine`, and not in one of the program. */
export function isHostedAlone(self: Ref): boolean {
  return isOfSteps(self._parent!.getSnapshot());
}

/**
 * The context duplicates the function's input and output, for programs to read. This removes the duplicate from a state
 * that is too large to store. `wholeState` restores it.
 */
export function withoutCopy(stored: StoredMachine): StoredMachine {
  const { status, context } = stored.snapshot, { input } = context as Context;
  return withContext(stored, status === "done" ? { input } : {});
}

/**
 * Empties the context, for a finished function whose state is still too large after `withoutCopy`. The function's input is
 * then lost, so that its output can be stored.
 */
export function withoutContext(stored: StoredMachine): StoredMachine {
  return withContext(stored, {});
}

/** Restores the field of the context that `withoutCopy` removed: `output` if the function has finished, otherwise `input`. */
export function wholeState(stored: StoredMachine): StoredMachine {
  const { status, output, context, children = {} } = stored.snapshot;
  const [work] = Object.values(children);
  const copy = status === "done" ? { output } : { input: work?.snapshot.input };
  return withContext(stored, { ...copy, ...context as Context });
}

function withContext(stored: StoredMachine, context: Context): StoredMachine {
  return { ...stored, snapshot: { ...stored.snapshot, context } };
}
