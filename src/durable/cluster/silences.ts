/**
 * How long leases were watched without a renewal, kept in the store. Otherwise each restart would wait for a dead
 * predecessor from zero, and a program that gives up before a lease is over would never start again.
 *
 * A timestamp wouldn't do: it would count an outage of the store, after which no live lease may be revoked.
 *
 * @module
 */
import type { StoredLease } from "../../ports/coordination.ts";
import type { DurableStore } from "../../ports/store.ts";

/** No queue has this name, since a type can't be empty. */
const LEDGER = "/silence";

/** In ms, by `silenceKey`. */
export type Silences = Readonly<Record<string, number>>;

/** With the number of renewals, so that the next renewal makes an entry void. */
export function silenceKey({ id, renewals }: StoredLease): string {
  return `${id} ${renewals}`;
}

export async function readSilences(store: DurableStore): Promise<Silences> {
  return JSON.parse((await store.readLedger?.(LEDGER))?.text ?? "{}");
}

/** Replaces the stored ones, but shortens none. If another process writes at the same time, the next renewal repeats this. */
export async function writeSilences(
  store: DurableStore,
  watched: Silences,
): Promise<void> {
  const ledger = await store.readLedger?.(LEDGER);
  if (!ledger) return;
  const stored: Silences = JSON.parse(ledger.text ?? "{}");
  const longest = Object.entries(watched).map((
    [key, ms],
  ) => [key, Math.max(ms, stored[key] ?? 0)]);
  const text = JSON.stringify(Object.fromEntries(longest));
  await store.writeLedger!(LEDGER, ledger.version, text);
}
