/**
 * One board: its notes, who is there, and where they point.
 *
 * @module
 */
import type { PresenceEvent } from "rookery/serve";
import {
  assertEvent,
  assign,
  enqueueActions,
  fromCallback,
  setup,
} from "xstate";
import { nodeName } from "./here.ts";
import {
  apply,
  type Edit,
  limits,
  type Notes,
  type Point,
  withoutTyping,
} from "./notes.ts";

interface Board {
  readonly notes: Notes;
  readonly people: readonly { name: string; cursor?: Point }[];
  /** Pages show which node runs the board, so that you can watch it move. */
  readonly node?: string;
}

export const edits = ["add", "move", "paint", "remove", "write"] as const;

export const board = setup({
  types: {
    context: {} as Board,
    events: {} as
      | Edit & { by: string }
      | { type: "point"; by: string } & Point
      | { type: "paused"; by: string }
      | { type: "located"; node: string }
      | PresenceEvent,
  },
  actors: {
    // A callback starts again on each node to which its board moves.
    locate: fromCallback(({ sendBack }) =>
      sendBack({ type: "located", node: nodeName })
    ),
  },
  guards: {
    hasSpace: ({ context, event }) => {
      assertEvent(event, edits);
      return Object.keys(apply(context.notes, event)).length <= limits.notes;
    },
  },
  actions: {
    edit: assign(({ context, event }) => {
      assertEvent(event, edits);
      return { notes: apply(context.notes, event) };
    }),
    awaitPause: enqueueActions(({ event, enqueue }) => {
      assertEvent(event, "write");
      const id = `typing/${event.by}`;
      enqueue.cancel(id);
      enqueue.raise({ type: "paused", by: event.by }, { id, delay: 3_000 });
    }),
    endTyping: assign(({ context, event }) => {
      assertEvent(event, "paused");
      return { notes: withoutTyping(context.notes, event.by) };
    }),
    moveCursor: assign(({ context, event }) => {
      assertEvent(event, "point");
      const moved = { name: event.by, cursor: { x: event.x, y: event.y } };
      return {
        people: context.people.map((one) =>
          one.name === event.by ? moved : one
        ),
      };
    }),
    listPeople: assign(({ context, event }) => {
      assertEvent(event, "rookery.presence");
      return {
        people: event.present.map((name) =>
          context.people.find((one) => one.name === name) ?? { name }
        ),
      };
    }),
  },
}).createMachine({
  context: { notes: {}, people: [] },
  invoke: { id: "locate", src: "locate" },
  on: {
    add: { guard: "hasSpace", actions: "edit" },
    move: { actions: "edit" },
    paint: { actions: "edit" },
    remove: { actions: "edit" },
    write: { guard: "hasSpace", actions: ["edit", "awaitPause"] },
    paused: { actions: "endTyping" },
    point: { actions: "moveCursor" },
    "rookery.presence": { actions: "listPeople" },
    located: { actions: assign({ node: ({ event }) => event.node }) },
  },
});
