/**
 * The machine that runs a function from `fromSteps` which is hosted by itself. Stored actors depend on its names.
 *
 * @module
 */
import {
  type AnyActorLogic,
  type AnyStateMachine,
  assign,
  createMachine,
} from "xstate";

/** The work has the name of the type. Without `onError`, an error that escapes parks the actor in the end. */
export function stepsMachine(
  type: string,
  steps: AnyActorLogic,
): AnyStateMachine {
  return createMachine({
    id: "steps",
    types: { context: {} as { input: unknown; output?: unknown } },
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
}
