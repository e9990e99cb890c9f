/** Host `forwarder` as a singleton. It passes the events of an overlay to keys, which wakes them. */
import { defineOverlay, fromOverlay } from "rookery";
import { refTo } from "rookery/durable";
import { sendTo, setup } from "xstate";

export type Opened = { type: "opened"; door: string };
export const house = defineOverlay<Opened>("house");

export const forwarder = setup({
  types: { events: {} as Opened },
  actors: { house: fromOverlay(house, ["opened"], { skipOlder: true }) },
}).createMachine({
  invoke: { src: "house" },
  on: {
    opened: {
      actions: sendTo(
        ({ event }) => refTo("door", event.door),
        ({ event }) => event,
      ),
    },
  },
});
