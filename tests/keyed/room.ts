/**
 * A room for tests of keyed actors. It imports no node, so that tests of single classes load quickly.
 *
 * @module
 */
import { assign, createMachine, enqueueActions, fromPromise } from "xstate";
import { reply } from "../../src/api/reply.ts";

export const room = createMachine(
  {
    id: "room",
    context: { n: 0, kept: undefined as unknown },
    initial: "open",
    states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
    output: ({ context }) => context.n,
    on: {
      add: {
        actions: [
          assign({ n: ({ context }) => context.n + 1 }),
          reply(({ context }) => context.n as never),
        ],
      },
      keep: { actions: assign({ kept: ({ event }) => event.value }) },
      tell: {
        actions: enqueueActions(({ event, enqueue }) => {
          for (const sent of event.events) {
            enqueue.sendTo(event.to, sent);
          }
        }),
      },
      work: {
        actions: enqueueActions(({ enqueue }) =>
          enqueue.spawnChild("work" as never, { id: "work" } as never)
        ),
      },
      crash: {
        actions: () => {
          throw new Error("as ordered");
        },
      },
    },
  },
  { actors: { work: fromPromise(() => new Promise(() => {})) } },
);

export const add = { type: "add" };

export function keysUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, key) => `${key}`);
}
