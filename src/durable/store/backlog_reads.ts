/**
 * Reads the rows of an actor's postponed events; see `format/backlog.ts`.
 *
 * They are read after the state, so a later append may have erased some. Those events no longer wait, or have new rows after a
 * retry. The state that lacks them is outdated: the store accepts no append that is based on it.
 *
 * @module
 */
import type { DurableStore, StoredActor } from "../../ports/store.ts";
import {
  type BacklogRows,
  charsIn,
  numbersIn,
  rowIn,
  rowKeyOf,
  wholeState,
} from "../format/backlog.ts";
import { parseRecord } from "../format/record.ts";

/** How often `loadWhole` reads an actor whose rows change meanwhile. */
const READS_MAX = 3;

/** The rows that a state names, as far as they are there; undefined if it names none. */
export async function readBacklog(
  store: DurableStore,
  id: string,
  { state }: StoredActor,
): Promise<BacklogRows & { readonly missing: number } | undefined> {
  const index = mayHaveRows(state) && parseRecord(state).bookkeeping.backlog;
  if (!index) return undefined;
  const numbers = index.ranges.flatMap(([, ranges]) => numbersIn(ranges));
  const receipts = await store.readReceipts(
    numbers.map((n) => [id, rowKeyOf(index.since, n)]),
  );
  const rows = await Promise.all(receipts.map(async (receipt) => {
    const body = receipt?.body;
    return body && rowIn(await store.unsealText?.(body) ?? body);
  }));
  const found = rows.flatMap((row, at) =>
    row ? { n: numbers[at]!, ...row } : []
  );
  const byNumber = new Map(found.map((row) => [row.n, row]));
  const missing = rows.length - found.length;
  return { index, byNumber, chars: charsIn(found), missing };
}

/** Saves parsing most states. */
export function mayHaveRows(state: string): boolean {
  return state.includes('"backlog":{"since":');
}

/** Like `store.load`, but the state has all its postponed events. Don't write that state back, or their rows would stay. */
export async function loadWhole(
  store: DurableStore,
  id: string,
): Promise<StoredActor | undefined> {
  for (let reads = 1;; reads++) {
    const stored = await store.load(id);
    if (!stored) return undefined;
    const backlog = await readBacklog(store, id, stored);
    if (backlog?.missing && reads < READS_MAX) continue;
    return { ...stored, state: wholeState({ ...stored, backlog }) };
  }
}

/** The same for a row that was loaded already. */
export async function whole(
  store: DurableStore,
  id: string,
  stored: StoredActor,
): Promise<StoredActor> {
  const backlog = await readBacklog(store, id, stored);
  return { ...stored, state: wholeState({ ...stored, backlog }) };
}
