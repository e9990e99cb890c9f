/** The live list of lots. Each lot reports its own changes. */
import { assign, setup } from "xstate";

export interface Row {
  key: string;
  title: string;
  endsAtMs: number;
  cents: number;
  state: "open" | "sold" | "unsold";
}

const closedRowsKept = 20;

export const catalog = setup({
  types: {
    context: {} as { rows: Row[] },
    events: {} as { type: "report"; row: Row },
  },
}).createMachine({
  id: "catalog",
  version: "1",
  context: { rows: [] },
  on: {
    report: {
      actions: assign({
        rows: ({ context, event }) => withRow(context.rows, event.row),
      }),
    },
  },
});

/** Open lots in the order of closing, then the latest closed ones. */
function withRow(rows: readonly Row[], row: Row): Row[] {
  const all = [...rows.filter(({ key }) => key !== row.key), row]
    .sort((a, b) => a.endsAtMs - b.endsAtMs || a.key.localeCompare(b.key));
  const open = all.filter(({ state }) => state === "open");
  const closed = all.filter(({ state }) => state !== "open");
  return [...open, ...closed.slice(-closedRowsKept).reverse()];
}
