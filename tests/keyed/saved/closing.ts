// deno-lint-ignore-file no-explicit-any
import { assign, createMachine, fromPromise } from "xstate";
import { room } from "../room.ts";

/** A room that calls `close` from a timer after the event `wait`, and from work after the event `work`. */
export function closing(close: (key: string) => void): any {
  const actions = assign({ kept: ({ event }: any) => event.key });
  return createMachine({
    context: room.config.context,
    on: { add: room.config.on!.add },
    initial: "open",
    states: {
      open: {
        on: {
          wait: { target: "waiting", actions },
          work: { target: "working", actions },
        },
      },
      waiting: {
        after: {
          100: {
            target: "closed",
            actions: ({ context }: any) => close(context.kept),
          },
        },
      },
      working: {
        invoke: {
          src: "close",
          input: ({ context }: any) => context.kept,
          onDone: "closed",
        },
      },
      closed: {},
    },
  } as any, {
    actors: {
      close: fromPromise(({ input }: any) =>
        Promise.resolve(input).then(close)
      ),
    },
  });
}
