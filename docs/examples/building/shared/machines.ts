// The building's logic. It is plain XState, and would be the same with MQTT.
import { type AnyActorLogic, assign, fromCallback, setup } from "xstate";

export type Kind = "motion" | "door" | "window" | "lamp" | "plug";
/** A door counts its changes, so odd means open. The others report 0 or 1. */
export type Reading = {
  type: Kind;
  device: string;
  room: string;
  value: number;
};
export const rooms = ["hall", "office"];

export const room = setup({
  types: {
    input: {} as { id: string },
    context: {} as { id: string },
    events: {} as Reading,
  },
  actions: { lamp: (_, _params: { value: number }) => {} },
  actors: { sensors: fromCallback(() => {}) as AnyActorLogic },
  guards: { isOn: ({ event }) => event.value === 1 },
  delays: { vacancy: 2_000 },
}).createMachine({
  version: "1",
  context: ({ input }) => input,
  invoke: {
    id: "sensors",
    src: "sensors",
    input: ({ context }: { context: { id: string } }) => context,
  },
  type: "parallel",
  states: {
    light: {
      initial: "dark",
      states: {
        dark: {
          on: {
            motion: {
              guard: "isOn",
              target: "lit",
              actions: { type: "lamp", params: { value: 1 } },
            },
          },
        },
        lit: { on: { motion: [{ guard: "isOn" }, { target: "vacant" }] } },
        vacant: {
          on: { motion: { guard: "isOn", target: "lit" } },
          after: {
            vacancy: {
              target: "dark",
              actions: { type: "lamp", params: { value: 0 } },
            },
          },
        },
      },
    },
    heating: {
      initial: "on",
      on: { window: [{ guard: "isOn", target: ".paused" }, { target: ".on" }] },
      states: { on: {}, paused: {} },
    },
  },
});

export const alarm = setup({
  types: {
    context: {} as { seen: number[] },
    events: {} as Reading | { type: "reset" },
  },
}).createMachine({
  version: "1",
  context: { seen: [] },
  initial: "armed",
  on: {
    door: {
      target: ".ringing",
      actions: assign({
        seen: ({ context, event }) =>
          [...context.seen, event.value].slice(-1000),
      }),
    },
    reset: ".armed",
  },
  states: { armed: {}, ringing: {} },
});
