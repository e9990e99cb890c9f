import { fromGroup, type GroupEvent, type Reply, reply } from "rookery";
import { append, refTo } from "rookery/durable";
import { assign, createMachine, enqueueActions, sendTo } from "xstate";
import { record } from "./shared/hardware.ts";
import type { Reading } from "./shared/machines.ts";

type Read = { type: "read"; reading: Reading };
type Command = { type: "set"; value: number; reply: Reply<number> };
type Devices = GroupEvent<ReturnType<typeof device>>;
type Board = { online: string[]; last: Record<string, Reading | null> };

/** Its snapshot is the last value, and it is online while it is in the group. */
export const device = (drive: (value: number) => number) =>
  createMachine({
    types: {} as { context: { reading?: Reading }; events: Read | Command },
    context: {},
    on: {
      read: { actions: assign({ reading: ({ event }) => event.reading }) },
      set: { actions: reply(({ event }) => drive(event.value)) },
    },
  });

const to = (type: string) => sendTo(refTo(type, "main"), ({ event }) => event);

/** Keeps readings on the device's own disk until the hub has stored them. */
export const outbox = createMachine({
  on: {
    door: { actions: [to("journal"), to("alarm")] },
    "*": { actions: to("journal") },
  },
});

/** The log `all` has each reading once. A crash can skip `record`, as it can any custom action, so the file may lack one. */
export const journal = createMachine({
  on: {
    "*": {
      actions: [
        append("all", ({ event }) => event),
        ({ event }) => record(event),
      ],
    },
  },
});

/** Passes the readings of one room's devices on to that room. */
export const sensors = createMachine({
  types: {} as { context: { id: string }; events: Devices },
  context: ({ input }) => input as { id: string },
  invoke: { src: fromGroup("devices") },
  on: {
    "rookery.snapshot": {
      actions: enqueueActions(({ context, event, enqueue }) => {
        const { reading } = event.snapshot.context;
        if (reading?.room === context.id) enqueue.sendParent(reading);
      }),
    },
  },
});

/** What the wall shows. */
export const board = createMachine({
  types: {} as { context: Board; events: Devices },
  context: { online: [], last: {} },
  invoke: { src: fromGroup("devices") },
  on: {
    "rookery.members": {
      actions: assign({
        online: ({ event }) => event.members.map(({ name }) => name),
      }),
    },
    "rookery.snapshot": {
      actions: assign(({ context, event: { name, snapshot } }) => ({
        last: { ...context.last, [name]: snapshot.context.reading ?? null },
      })),
    },
  },
});
