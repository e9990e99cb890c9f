/**
 * Finds what keeps a durable actor from becoming a saved one: the parts that only a durable host can continue.
 *
 * @module
 */
import type { Commit, Head } from "../../ports/coordination.ts";
import type { DurableStore } from "../../ports/store.ts";
import type { Bookkeeping } from "../format/record.ts";
import { hasLogs } from "../store/abilities.ts";

/** Fields of the bookkeeping, and what an error calls them. */
const durableParts = {
  outbox: "unsent events",
  children: "durable children",
  parent: "a durable parent",
  schedules: "schedules",
  steps: "running steps",
  runs: "logs",
  tickets: "work under a limit",
  failures: "failed work",
  backlog: "postponed events",
} as const;

/** Is appended to the stamp of a save by a write that a copy may overwrite, such as one that changes when it is due. */
export const TIDIED = "+";

/** The commit of such a write. Each copy that could overwrite the row still can. */
export function tidyingOf(
  { stamp }: Head,
  lease: string,
  life?: number,
): Commit {
  return { lease, stamp: stamp + TIDIED, basis: stamp, life, claims: false };
}

/** Whether a host that saves has left this stamp in a row, and not a durable one. Commands leave no stamp of their own. */
export function isSavedStamp(stamp: string): boolean {
  return /\/\d+\+*$/.test(stamp);
}

/** Names such a part in the row of an actor. */
export function durablePartIn(bookkeeping: Bookkeeping): string | undefined {
  return Object.entries(durableParts).find(([field]) =>
    Object.keys(Reflect.get(bookkeeping, field) ?? {}).length > 0
  )?.[1];
}

/** Names such a part in the other tables. */
export async function durablePartBeside(
  store: DurableStore,
  id: string,
): Promise<string | undefined> {
  const [[inbox = []], logs] = await Promise.all([
    store.readInboxes!([id], 1),
    hasLogs(store) ? store.listLogs(id) : [],
  ]);
  if (inbox.length > 0) return "enqueued events";
  return logs.length > 0 ? "logs" : undefined;
}
