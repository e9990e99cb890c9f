/**
 * A counter: adds numbers and replies with the sum.
 *
 * @module
 */
import { assign, setup } from "xstate";
import type { ActorEvent } from "../protocol/distribution/actor_event.ts";
import { atom, mapGet, tuple } from "../wire/etf/mod.ts";

/** An event for people, who can't type an Erlang map into the inspector's form. */
interface Add {
  readonly type: "add";
  readonly amount?: unknown;
}

/** `{"add": n}` adds a number. Calls are answered with `{ok, Sum}`. */
export const counterMachine = setup({
  types: {
    context: {} as { readonly sum: number },
    events: {} as ActorEvent | Add,
  },
  guards: { hasNumber: ({ event }) => addedBy(event) !== undefined },
  actions: {
    add: assign(({ context, event }) => ({
      sum: context.sum + (addedBy(event) ?? 0),
    })),
    reply: ({ context, event }) => {
      if (event.type === "call") event.reply(tuple(atom("ok"), context.sum));
    },
  },
}).createMachine({
  id: "counter",
  description: 'Adds numbers. Call it with {"add": 1}.',
  context: { sum: 0 },
  on: {
    add: {
      description: 'Adds 1, or a number such as {"amount": 5}.',
      guard: "hasNumber",
      actions: "add",
    },
    call: {
      description: "Adds a number and replies with the sum.",
      actions: ["add", "reply"],
    },
    cast: { description: "Adds a number.", guard: "hasNumber", actions: "add" },
  },
});

function addedBy(event: ActorEvent | Add): number | undefined {
  if (event.type === "add") return numberOf(event.amount ?? 1);
  if (event.type !== "call" && event.type !== "cast") return undefined;
  const { request } = event;
  if (!(request instanceof Map)) return numberOf(Object(request).add);
  return numberOf(mapGet(request, "add")) ??
    numberOf(mapGet(request, atom("add")));
}

function numberOf(value: unknown): number | undefined {
  return typeof value === "number" ? value : undefined;
}
