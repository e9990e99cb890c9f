/**
 * Invoices with a bug that a test can switch on and off, and the actors that send to them.
 *
 * @module
 */
import type { Node } from "rookery";
import { fromDurable, refTo } from "rookery/durable";
import * as v from "valibot";
import { assign, createMachine, sendTo } from "xstate";

class Frozen extends Error {}

/** With the bug, `book` and an input throw, and `accepts` rejects `renamed`. `withdraw` always throws. */
export function hostInvoices(node: Node, hasBug: () => boolean): void {
  const checked = (n: number) => {
    if (hasBug()) throw new TypeError("no price");
    return n;
  };
  const invoice = createMachine({
    types: {
      context: {} as { seen: number[] },
    },
    context: ({ input }) => ({ seen: input ? [checked(Object(input).n)] : [] }),
    initial: "open",
    states: {
      open: {
        on: {
          lock: "locked",
          close: "closed",
          split: ".split",
          "*": {
            actions: assign(({ context, event: { type, n, text } }) => {
              if (type === "withdraw") throw new Frozen(text);
              return {
                seen: [...context.seen, type === "book" ? checked(n) : n],
              };
            }),
          },
        },
        initial: "whole",
        states: { whole: {}, split: { invoke: { src: fromDurable("part") } } },
      },
      locked: {},
      closed: { type: "final" },
    },
  });
  const isKnown = v.check((type: string) => !hasBug() || type !== "renamed");
  node.host("invoice", invoice, {
    accepts: v.looseObject({ type: v.pipe(v.string(), isKnown) }),
  });
  node.host(
    "part",
    createMachine({
      entry: sendTo(refTo("invoice", "parent"), { type: "book", n: 1 }),
    }),
  );
  const sender = createMachine({
    on: {
      pass: {
        actions: [
          assign({ passed: ({ event }) => event.event.n }),
          sendTo(
            ({ event }) => refTo("invoice", Object(event).key),
            ({ event }) => Object(event).event,
          ),
        ],
      },
    },
  });
  node.host("order", sender);
  node.host("board", sender, { store: { everyMs: 50 } });
}
