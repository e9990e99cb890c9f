/**
 * Deletes durable actors.
 *
 * @module
 */
import { DELETED, DUE_NOW, LISTENED } from "./codes.ts";
import { type Bookkeeping, encodeTombstone, parseRecord } from "./record.ts";
import { withFarewells } from "./relatives.ts";
import type { Append, DurableStore, StoredActor } from "../../ports/store.ts";

/** Actors that are deleted at once. */
const PAGE = 500;

export function microseconds(ms: number): number {
  return Math.floor(ms) * 1_000;
}

/** Returns what deletes an actor whose machine need not be known. */
export function deletionOf(
  id: string,
  { seq, state }: Pick<StoredActor, "seq" | "state">,
  writer: string,
  wallMs?: number,
): Append {
  const { bookkeeping, machine } = parseRecord(state);
  const row = { id, seq, writer, sinceUs: wallMs && microseconds(wallMs) };
  return tombstoneOf(row, afterDeletion(id, bookkeeping), machine!.lastNumber);
}

/**
 * Deletes a child and its descendants as its parent's signal would, but needs neither their machines nor a node. If a busy
 * child wins the race to its row, that signal deletes it later.
 */
export async function deleteChild(
  store: Pick<DurableStore, "load" | "append">,
  id: string,
  wallMs: number,
): Promise<void> {
  const stored = await store.load(id);
  const { bookkeeping, machine } = stored ? parseRecord(stored.state) : {};
  if (!stored || !machine || !bookkeeping?.parent) return;
  const { seq, writer } = stored;
  const parent = { ...bookkeeping.parent, hasEnded: true } as const;
  const row = { id, seq, writer, sinceUs: microseconds(wallMs) };
  const left = afterDeletion(id, { ...bookkeeping, parent });
  await store.append([tombstoneOf(row, left, machine.lastNumber)]);
  for (const child of bookkeeping.children ?? []) {
    await deleteChild(store, child.id, wallMs);
  }
}

/** Whether only the row of a deleted actor is left. */
export function isDeleted({ state }: Pick<StoredActor, "state">): boolean {
  return !parseRecord(state).machine;
}

/**
 * Returns the row of an actor that doesn't exist, but has received messages or still has some to deliver. The state
 * repeats the time, because earlier releases write the row without changing that column.
 */
export function tombstoneOf(
  row: Pick<Append, "id" | "seq" | "writer" | "sinceUs">,
  bookkeeping: Bookkeeping,
  lastNumber: number,
): Append {
  return {
    ...row,
    state: encodeTombstone(bookkeeping, lastNumber, row.sinceUs),
    status: "deleted",
    value: isOnlyListened(bookkeeping) ? LISTENED : DELETED,
    dueAtMs: bookkeeping.outbox.length > 0 ? DUE_NOW : null,
    steps: [],
  };
}

/** Whether nothing but listeners has left a trace, so that no repeated message depends on the row. */
function isOnlyListened(bookkeeping: Bookkeeping): boolean {
  const { emitted, deletions, parent, hasReceipts } = bookkeeping;
  const { senders, answers, outbox } = bookkeeping;
  return emitted !== undefined && !deletions && !parent && !hasReceipts &&
    senders.length + answers.length + outbox.length === 0;
}

/** Keeps of each message only that it was processed, and passes the deletion on to relatives. */
export function afterDeletion(
  id: string,
  bookkeeping: Bookkeeping,
): Bookkeeping {
  const {
    senders,
    answers,
    failures: _,
    recoveries: _recoveries,
    tickets: _tickets,
    started: _started,
    causes: _causes,
    schedules: _schedules,
    indexed: _indexed,
    steps: _steps,
    ...kept
  } = withFarewells(id, bookkeeping);
  return {
    ...kept,
    deletions: (kept.deletions ?? 0) + 1,
    senders: senders.map(({ from, n, first }) => ({
      from,
      n,
      first,
      deleted: n,
    })),
    answers: answers.map(([id]) => [id, "deleted"]),
    ...(kept.emitted && { emitted: { ...kept.emitted, events: [] } }),
  };
}

/** Deletes the actors of a type that were done before this time, until `isStopped` returns true. */
export async function deleteDone(
  store: Pick<DurableStore, "done" | "load" | "append">,
  type: string,
  beforeMs: number,
  writer: string,
  isStopped: () => boolean,
  wallMs: number,
): Promise<void> {
  let done;
  do {
    done = await store.done(type, beforeMs, PAGE);
    // Through `load`, which a subclass may have changed to decrypt the state.
    const loaded = await Promise.all(done.map(({ id }) => store.load(id)));
    const batch = done.flatMap(({ id, seq }, at) =>
      loaded[at]?.seq === seq
        ? [deletionOf(id, loaded[at], writer, wallMs)]
        : []
    );
    if (batch.length === 0) return;
    await store.append(batch);
  } while (done.length === PAGE && !isStopped());
}
