/**
 * The lease under which a node runs the work of durable actors. Work starts only while it is held.
 *
 * The lease itself is kept beside this machine, so a restart of the machine ends no work. A timer may fire late, so the
 * node also reads its clock before it starts work.
 *
 * @module
 */
import { assign, fromCallback, sendTo, setup } from "xstate";
import { dutyMachine } from "./duty.ts";

interface Context {
  readonly id: string;
  /** Time after the latest renewal in which no other replica can revoke the lease, in ms. May be infinite. */
  readonly sureMs: number;
}

export type LeaseEvent =
  | ({ readonly type: "lease.renewed" } & Context)
  | { readonly type: "lease.lost" }
  | { readonly type: "lease.released" };

/** Provide `renewals`, and `condition`, which sends the present condition and each change. */
export const leaseMachine = setup({
  types: {
    context: {} as Context,
    events: {} as LeaseEvent,
    tags: {} as "healthy" | "waiting" | "troubled",
  },
  actors: { renewals: dutyMachine, condition: fromCallback(() => {}) },
  delays: { proof: ({ context }) => context.sureMs },
  guards: {
    isLate: ({ event }) => "sureMs" in event && event.sureMs <= 0,
    isAlone: ({ event }) => "sureMs" in event && event.sureMs === Infinity,
  },
  actions: {
    remember: assign(({ event }) =>
      "id" in event ? { id: event.id, sureMs: event.sureMs } : {}
    ),
    renewNow: sendTo("renewals", { type: "duty.wake" }),
  },
}).createMachine({
  id: "lease",
  context: { id: "", sureMs: 0 },
  invoke: [
    { src: "condition", id: "condition" },
    { src: "renewals", id: "renewals" },
  ],
  initial: "taking",
  on: {
    "lease.renewed": [
      { guard: "isLate", target: ".doubted", actions: "remember" },
      { guard: "isAlone", target: ".heldAlone", actions: "remember" },
      { target: ".held", actions: "remember" },
    ],
    "lease.lost": ".lost",
    "lease.released": ".released",
  },
  states: {
    taking: {
      description: "Waits for the store to accept the first lease.",
      tags: "waiting",
    },
    held: {
      description:
        "The latest renewal began less than a lease ago, so nobody can have revoked it. Work may start.",
      tags: "healthy",
      after: { proof: "doubted" },
    },
    heldAlone: {
      description:
        "No other node can revoke the lease without this one noticing in time. Work may start.",
      tags: "healthy",
    },
    doubted: {
      description:
        "Another node may have revoked the lease. Running work continues, and no work starts.",
      tags: "troubled",
    },
    lost: {
      description:
        "Another node has revoked the lease. The node has stopped its work, and takes a new lease.",
      tags: "troubled",
      entry: "renewNow",
    },
    released: {
      description: "The node stops, and other nodes may continue its work.",
    },
  },
});
