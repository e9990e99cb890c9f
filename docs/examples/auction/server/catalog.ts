/** The list of lots, from the fields that are saved with each one. */
import type { ByKey, Node } from "rookery";
import type { SnapshotFrom } from "xstate";
import type { lot } from "./lot.ts";

export interface Fields {
  title: string;
  endsAtMs: number;
  cents: number;
  isClosed: boolean;
}

export interface Row extends Fields {
  key: string;
  state: "open" | "sold" | "unsold";
}

export interface Catalog {
  /** The open lots that close next, then the newest closed ones. */
  rows: Row[];
  /** Counts all open lots. */
  open: number;
}

type Lot = Pick<SnapshotFrom<typeof lot>, "value" | "context">;
type Lots = Pick<Node<{ lot: ByKey<typeof lot, Fields> }>, "list">;

const openRowsMax = 100, closedRowsMax = 20;

export const index = {
  title: ({ context }: Lot) => context.title,
  endsAtMs: ({ context }: Lot) => context.endsAtMs,
  cents: ({ context }: Lot) => context.bids[0]?.cents ?? context.startCents,
  isClosed: ({ value }: Lot) => value === "sold" || value === "unsold",
};

export async function readCatalog(node: Lots): Promise<Catalog> {
  // The store sorts only by key or time of creation, so this reads all open lots.
  const open = new Map<string, Row>();
  let after: string | undefined = "";
  while (after !== undefined) {
    const page: Page = await node.list("lot", {
      state: "open",
      limit: 1000,
      after,
    });
    for (const row of rowsOf(page)) open.set(row.key, row);
    after = page.next;
  }
  const closed = rowsOf(
    await node.list("lot", {
      where: { isClosed: true },
      order: "newest",
      limit: closedRowsMax,
    }),
  );
  // A lot may have closed between the queries.
  for (const { key } of closed) open.delete(key);
  const next = [...open.values()].sort(byEnd).slice(0, openRowsMax);
  return { rows: [...next, ...closed.sort(byEnd).reverse()], open: open.size };
}

type Page = Awaited<ReturnType<Lots["list"]>>;

function rowsOf({ actors }: Page): Row[] {
  return actors.map(({ key, state, fields }) =>
    ({ key, state, ...fields }) as Row
  );
}

function byEnd(a: Row, b: Row): number {
  return a.endsAtMs - b.endsAtMs;
}
