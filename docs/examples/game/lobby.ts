/**
 * Lists the rooms in which someone plays.
 *
 * @module
 */
import { enqueueActions, setup } from "xstate";

interface Listing {
  readonly room: string;
  readonly players: number;
}

export const lobby = setup({
  types: {
    context: {} as { rooms: readonly Listing[] },
    events: {} as { type: "report" } & Listing,
  },
}).createMachine({
  context: { rooms: [] },
  on: {
    report: {
      actions: enqueueActions(
        ({ context, event: { room, players }, enqueue }) => {
          const others = context.rooms.filter((one) => one.room !== room);
          enqueue.assign({
            rooms: players > 0 ? [...others, { room, players }] : others,
          });
          // A room that has died with its node reports no more.
          enqueue.cancel(room);
          if (players === 0) return;
          enqueue.raise(
            { type: "report", room, players: 0 },
            { id: room, delay: 30_000 },
          );
        },
      ),
    },
  },
});
