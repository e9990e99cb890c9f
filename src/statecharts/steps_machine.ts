/**
 * The machine that runs a function from `fromSteps` which is hosted by itself. Stored actors depend on its names.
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

interface Context {
  readonly input?: unknown;
  readonly output?: unknown;
}

const machines = new WeakSet<object>();

/** The work has the name of the type. Without `onError`, an error that escapes parks the actor in the end. */
export function stepsMachine(
  type: string,
  steps: AnyActorLogic,
): AnyStateMachine {
  const machine = createMachine({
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
  }, { actors: { [type]: steps } });
  machines.add(machine);
  return machine;
}

export function isStepsMachine(machine: object): boolean {
  return machines.has(machine);
}

/** Whether it is a snapshot of such a machine. */
export function isOfSteps(snapshot: object): boolean {
  return machines.has((snapshot as AnyMachineSnapshot).machine);
}

/** Programs may read the input and the output in the context. A state that is too large for these copies is stored without. */
export function withoutCopy(stored: StoredMachine): StoredMachine {
  const { status, context } = stored.snapshot, { input } = context as Context;
  return withContext(stored, status === "done" ? { input } : {});
}

/** A function that has finished gives up its input too, if that and the output are too large together. */
export function withoutContext(stored: StoredMachine): StoredMachine {
  return withContext(stored, {});
}

/** Puts the copies back. */
export function wholeState(stored: StoredMachine): StoredMachine {
  const { status, output, context, children = {} } = stored.snapshot;
  const [work] = Object.values(children);
  const copy = status === "done" ? { output } : { input: work?.snapshot.input };
  return withContext(stored, { ...copy, ...context as Context });
}

function withContext(stored: StoredMachine, context: Context): StoredMachine {
  return { ...stored, snapshot: { ...stored.snapshot, context } };
}
