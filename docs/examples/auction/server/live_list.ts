/** A list that is read from the store again and again, so no crash or deletion leaves it wrong. */
import { assign, fromCallback, setup } from "xstate";

/** The pause between two reads. */
const pauseMs = 2_000;
/** A read that takes so long marks the list as stale, and one that takes far longer is given up. */
const staleMs = 5_000, giveUpMs = 30_000;

/** Returns a machine whose context has the latest result of `read`. Host it with `store: false`, and the key as input. */
export function liveList<List>(read: (key: string) => Promise<List>) {
  return setup({
    types: {
      input: {} as string,
      context: {} as { key: string; list?: List; isStale: boolean },
      events: {} as
        | { type: "listed"; list: List }
        | { type: "failed"; reason: string },
    },
    actors: {
      // A promise would count as work, which keeps an actor from becoming idle.
      read: fromCallback<{ type: string }, string>(({ input, sendBack }) => {
        read(input).then(
          (list) => sendBack({ type: "listed", list }),
          (error) => sendBack({ type: "failed", reason: String(error) }),
        );
      }),
    },
    actions: { markStale: assign({ isStale: true }) },
  }).createMachine({
    id: "liveList",
    context: ({ input: key }) => ({ key, isStale: false }),
    initial: "reading",
    states: {
      reading: {
        invoke: { src: "read", input: ({ context }) => context.key },
        after: { [staleMs]: { actions: "markStale" }, [giveUpMs]: "pausing" },
        on: {
          listed: {
            target: "pausing",
            actions: assign(({ event: { list } }) => ({
              list,
              isStale: false,
            })),
          },
          failed: {
            target: "pausing",
            actions: [({ context: { key, isStale }, event }) => {
              if (!isStale) {
                console.warn(`The list ${key} is stale: ${event.reason}`);
              }
            }, "markStale"],
          },
        },
      },
      pausing: { after: { [pauseMs]: "reading" } },
    },
  });
}
