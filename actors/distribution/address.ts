/**
 * Checks at regular intervals that this host has the address in the node's name. A listener on all addresses notices
 * nothing if DHCP assigns another one, but no node can connect any more.
 *
 * @module
 */
import { assertEvent, assign, emit, setup } from "xstate";
import { unprovided } from "../../src/otp/mod.ts";
import type { AddressEvent } from "../../src/ports/distribution/events.ts";

interface AddressInput {
  /** Whether the node is called after a host name. */
  readonly isName: boolean;
}

export type AddressNotification = AddressEvent & { type: "address.checked" };

/** Time between two checks, in ms. */
const addressCheckMs = 5_000;

/** The statechart of the check. Provide `check`. */
export const addressMachine = setup({
  types: {
    context: {} as AddressInput & { readonly result?: AddressEvent },
    events: {} as AddressEvent,
    input: {} as AddressInput,
    emitted: {} as AddressNotification,
    tags: {} as "healthy",
  },
  actors: { check: unprovided("check") },
  delays: { interval: addressCheckMs },
  guards: { isName: ({ context }) => context.isName },
  actions: {
    rememberResult: assign({ result: ({ event }) => event }),
    report: emit(({ event }) => {
      assertEvent(event, "address.checked");
      return event;
    }),
  },
}).createMachine({
  id: "address",
  context: ({ input }) => input,
  initial: "choosing",
  states: {
    choosing: {
      description:
        "Checks a host name later: a lookup can't be cancelled, and would delay the end of a short program.",
      always: [{ guard: "isName", target: "waiting" }, "checking"],
    },
    checking: {
      description: "Binds the address for a moment.",
      tags: "healthy",
      invoke: { src: "check", id: "check" },
      on: {
        "address.checked": {
          target: "waiting",
          actions: ["rememberResult", "report"],
        },
        "address.undecided": { target: "waiting", actions: "rememberResult" },
      },
    },
    waiting: {
      description: "Waits for the next check.",
      tags: "healthy",
      after: { interval: "checking" },
    },
  },
});
