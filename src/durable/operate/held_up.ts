/**
 * Finds the actors that a failing or parked descendant holds up. No row says that, so the search begins at the children that
 * are stuck, and follows their parents.
 *
 * @module
 */
import type { DurableStore, Listed } from "../../ports/store.ts";
import { partsOf } from "../format/message.ts";
import { type Bookkeeping, parseRecord } from "../format/record.ts";
import { childId } from "../format/relatives.ts";
import { listStuck } from "./census.ts";
import { storedTypes } from "./stored_check.ts";

/** Stuck children of each type whose ancestors are read. */
export const STUCK_CHILDREN_MAX = 200;

/** Leaves out those that are failing or parked themselves. */
export async function listHeldUp(
  store: DurableStore,
): Promise<readonly Listed[]> {
  const seen = new Set<string>(), heldUp: Listed[] = [];
  for (const type of await storedTypes(store)) {
    const [, keyPrefix] = partsOf(childId(type, ""));
    const query = { type, keyPrefix, limit: STUCK_CHILDREN_MAX };
    // One after the other, so that callers don't wait long for a connection.
    for (const { id } of await listStuck(store, query)) {
      let above = (await bookkeepingOf(store, id))?.parent;
      while (above && !seen.has(above.id)) {
        seen.add(above.id);
        const [row, bookkeeping] = await Promise.all([
          rowOf(store, above.id),
          bookkeepingOf(store, above.id),
        ]);
        if (row?.status === "active" && !bookkeeping?.failures?.count) {
          heldUp.push(row);
        }
        above = bookkeeping?.parent;
      }
    }
  }
  return heldUp;
}

async function bookkeepingOf(
  store: DurableStore,
  id: string,
): Promise<Bookkeeping | undefined> {
  const stored = await store.load(id);
  return stored && parseRecord(stored.state).bookkeeping;
}

async function rowOf(
  store: DurableStore,
  id: string,
): Promise<Listed | undefined> {
  const [type, keyPrefix] = partsOf(id);
  const [first] = await store.list({ type, keyPrefix, limit: 1 });
  return first?.id === id ? first : undefined;
}
