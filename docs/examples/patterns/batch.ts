/**
 * Collects items, and posts them together: 10 s after the first one, or once there are 100.
 *
 *     node.host("batcher", batcherWith(post));
 *     await node.actor("batcher", "logs").enqueue({ type: "add", item: "a line" });
 *
 * @module
 */
import { postpone } from "rookery";
import { effectId } from "rookery/durable";
import { assign, fromPromise, setup } from "xstate";

/** `post` can run again with the same items. It then gets the same `id`, to use as an idempotency key. */
export const batcherWith = (
  post: (items: string[], id: string) => Promise<void>,
) =>
  setup({
    types: {
      context: {} as { items: string[] },
      events: {} as { type: "add"; item: string },
    },
    actors: {
      post: fromPromise<void, string[]>(({ input, self }) =>
        post(input, effectId(self))
      ),
    },
    actions: {
      keep: assign(({ context, event }) => ({
        items: [...context.items, event.item],
      })),
    },
  }).createMachine({
    context: { items: [] },
    initial: "idle",
    states: {
      idle: { on: { add: { target: "collecting", actions: "keep" } } },
      collecting: {
        on: { add: { actions: "keep" } },
        after: { 10_000: "posting" },
        always: {
          guard: ({ context }) => context.items.length >= 100,
          target: "posting",
        },
      },
      // Without `onError`, a durable actor retries a failed post.
      posting: {
        on: { add: postpone },
        invoke: {
          src: "post",
          input: ({ context }) => context.items,
          onDone: { target: "idle", actions: assign({ items: [] }) },
        },
      },
    },
  });
