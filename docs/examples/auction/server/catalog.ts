/** The lists of open and of closed lots, from the fields that are saved with each one. */
import type { ByKey } from "rookery";
import { fromList, type LiveList } from "rookery/durable";
import type { SnapshotFrom } from "xstate";
import type { lot } from "./lot.ts";

interface Fields {
  title: string;
  endsAtMs: number;
  cents: number;
  isClosed: boolean;
}

export type Lots = ByKey<typeof lot, Fields>;

type Lot = Pick<SnapshotFrom<typeof lot>, "value" | "context">;

export const index = {
  title: ({ context }: Lot) => context.title,
  endsAtMs: ({ context }: Lot) => context.endsAtMs,
  cents: ({ context }: Lot) => context.bids[0]?.cents ?? context.startCents,
  isClosed: ({ value }: Lot) => value === "sold" || value === "unsold",
};

/** Its keys are `open` and `closed`. The store can't sort by a field, such as `endsAtMs`. */
export const catalog = fromList<Lots>(
  "lot",
  (key) =>
    key === "open"
      ? { state: "open", order: "newest", limit: 100, countMax: 10_000 }
      : { where: { isClosed: true }, order: "changed", limit: 20 },
);

export function rowsOf({ actors }: LiveList<Lots>) {
  return actors.map(({ key, state, fields }) => (
    { key, state, ...fields as Fields }
  ));
}
