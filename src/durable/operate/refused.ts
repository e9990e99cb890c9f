/**
 * Reads the refused events of a type or an actor, for the CLI and the inspector.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";
import {
  decodeRefused,
  type Refused,
  type RefusedHead,
  type RefusedStore,
} from "../format/refused.ts";

/** Refused events that one statement finds. */
const headsMax = 100_000;

/** Finds them by actor, and then in their order. `name` is a type, an id, or undefined for all. A program's own store has none. */
export async function findRefused(
  store: DurableStore & Partial<RefusedStore>,
  name: string | undefined,
  countMax: number = Infinity,
): Promise<readonly RefusedHead[]> {
  let heads: readonly RefusedHead[] = [];
  while (store.findRefused && heads.length < countMax) {
    const limit = Math.min(headsMax, countMax - heads.length);
    const after = heads.at(-1) ?? { id: "", key: "" };
    const page = await store.findRefused({ name, after, limit });
    heads = heads.concat(page);
    if (page.length < limit) break;
  }
  return heads;
}

/** Leaves out the events that were delivered or erased since they were found. */
export async function readRefused(
  store: DurableStore,
  heads: readonly RefusedHead[],
): Promise<readonly Refused[]> {
  if (heads.length === 0) return [];
  const found = await store.readReceipts!(heads.map((it) => [it.id, it.key]));
  return heads.flatMap((head, at) => {
    const body = found[at]?.body;
    return body ? [decodeRefused(head, body)] : [];
  });
}
