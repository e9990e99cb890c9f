/**
 * The program whose actors are in the files of this folder: refused events. It runs on a3806991 and later releases.
 *
 * @module
 */
import { startNode } from "rookery";
import { refTo } from "rookery/durable";
import { assign, createMachine, sendTo } from "xstate";
import { worldAt } from "../bank.ts";

/** With the bug, a ledger refuses each entry. */
export async function startLedgers(
  store: string,
  dateMs: number,
  hasBug: boolean,
) {
  const node = await startNode(
    { topologies: {}, warnings: false, durable: { store, lease_ms: 60_000 } },
    worldAt(dateMs),
  );
  node.host(
    "ledger",
    createMachine({
      context: { entries: [] as unknown[] },
      on: {
        book: {
          actions: assign(({ context, event }) => {
            if (hasBug) throw new TypeError("no price");
            return { entries: [...context.entries, event.entry] };
          }),
        },
      },
    }),
  );
  const book = sendTo(refTo("ledger", "sent"), { type: "book", entry: 3 });
  node.host("clerk", createMachine({ on: { pass: { actions: book } } }));
  return node;
}
