/**
 * A lock that its holder keeps for at most 20 s. Each holder gets a higher token than the one before.
 *
 *     node.host("lock", lock);
 *     const door = node.actor("lock", "door");
 *     const token = await door.ask({ type: "take" }, { timeoutMs: 60_000 });
 *     await door.ask({ type: "release", token }); // rejects with `unhandled` if the lease has ended
 *
 * @module
 */
import { postpone, type Reply, reply } from "rookery";
import { assign, setup } from "xstate";

export const lock = setup({
  types: {
    context: {} as { token: number },
    events: {} as
      | { type: "take"; reply: Reply<number> }
      | { type: "release"; token: number },
  },
  delays: { lease: 20_000 },
}).createMachine({
  context: { token: 0 },
  initial: "free",
  states: {
    free: {
      on: {
        take: {
          target: "held",
          actions: [
            assign(({ context }) => ({ token: context.token + 1 })),
            reply(({ context }) => context.token),
          ],
        },
      },
    },
    held: {
      after: { lease: "free" },
      on: {
        take: postpone,
        release: {
          guard: ({ context, event }) => event.token === context.token,
          target: "free",
        },
      },
    },
  },
});
