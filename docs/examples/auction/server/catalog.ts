/** The list of lots, from the fields that are saved with each one. */
import type { ByKey, Node } from "rookery";
import type { SnapshotFrom } from "xstate";
import type { lot } from "./lot.ts";

export interface Fields {
  title: string;
  endsAtMs: number;
  cents: number;
  isClosed: boolean;
  endHour: number;
}

export interface Row extends Fields {
  key: string;
  state: "open" | "sold" | "unsold";
}

export interface Catalog {
  /** The open lots that close next, then those that have closed last. */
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
  endHour: ({ context }: Lot) => hourOf(context.endsAtMs),
};

/** The store sorts only by key or time of creation, so this reads more lots than it shows. */
export async function readCatalog(
  node: Lots,
  nowMs: number = Date.now(),
): Promise<Catalog> {
  const hour = hourOf(nowMs), isClosed = true;
  const found = [
    ...await readAll(node, { state: "open" }),
    ...await readAll(node, { where: { endHour: hour, isClosed } }),
    ...await readAll(node, { where: { endHour: hour - 1, isClosed } }),
    // These fill the list in quiet hours.
    ...rowsOf(
      await node.list("lot", {
        where: { isClosed },
        order: "newest",
        limit: closedRowsMax,
      }),
    ),
  ];
  // A lot may have closed between the queries, so its last row counts.
  const byKey = new Map(found.map((row) => [row.key, row]));
  const all = [...byKey.values()].sort(byEnd);
  const open = all.filter(({ state }) => state === "open");
  const closed = all.filter(({ state }) => state !== "open").reverse();
  return {
    rows: [...open.slice(0, openRowsMax), ...closed.slice(0, closedRowsMax)],
    open: open.length,
  };
}

async function readAll(
  node: Lots,
  filter: { state?: "open"; where?: Partial<Fields> },
): Promise<Row[]> {
  const rows: Row[] = [];
  let after: string | undefined = "";
  while (after !== undefined) {
    const page: Page = await node.list("lot", {
      ...filter,
      fields: true,
      limit: 1000,
      after,
    });
    rows.push(...rowsOf(page));
    after = page.next;
  }
  return rows;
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

function hourOf(ms: number): number {
  return Math.floor(ms / 3_600_000);
}
