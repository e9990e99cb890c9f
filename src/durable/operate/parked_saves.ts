/**
 * Finds and retries saved actors whose timers or work have used up their attempts. They still take events, so their rows
 * have the status `active`, and only their states say that they are parked.
 *
 * @module
 */
import type { Append, DurableStore, StoredActor } from "../../ports/store.ts";
import { type FailuresByKey, TRYING } from "../../statecharts/failures.ts";
import { stateText } from "../../xstate/machine_nodes.ts";
import { isParked, isRetried, retried } from "../format/codes.ts";
import { pagesOf } from "./census.ts";
import { isSavedStamp, tidyingOf } from "./durable_parts.ts";

/** Actors that a search reads at once. */
const pageSize = 100;

interface Parsed {
  readonly machine?: {
    readonly snapshot: { readonly value: string };
    readonly failures?: FailuresByKey;
  };
}

/** Only the host that holds a row may change it. */
export class HeldByHost extends Error {
  constructor(id: string) {
    super(`${id} is parked in a host's memory. Send it an event`);
  }
}

export function isSave(stored: StoredActor | undefined): boolean {
  return isSavedStamp(stored?.head?.stamp ?? "");
}

/**
 * Reads all active actors of a saved type. A type counts as durable or encrypted if its first page has no readable save.
 *
 * @param skipped Gets those that are unreadable, or parked and {@link HeldByHost}.
 */
export async function findParkedSaves(
  store: DurableStore,
  type: string,
  skipped: (id: string, error: unknown) => void,
): Promise<readonly string[]> {
  const query = { type, status: "active", limit: pageSize } as const;
  const found: string[] = [];
  let hasSaves = false;
  for await (const page of pagesOf(store, query)) {
    const rows = await Promise.all(page.map(({ id }) => store.load(id)));
    for (const [at, { id }] of page.entries()) {
      const row = rows[at];
      if (!row || !isSave(row)) continue;
      try {
        if (savedRetryOf(id, row, 0)) found.push(id);
        hasSaves = true;
      } catch (error) {
        hasSaves ||= error instanceof HeldByHost;
        skipped(id, error);
      }
    }
    if (!hasSaves) break;
  }
  return found;
}

/**
 * Returns what gives a save new attempts at once; undefined unless it is parked.
 *
 * @throws {HeldByHost}
 */
export function savedRetryOf(
  id: string,
  { seq, state, writer, head, dueAtMs }: StoredActor,
  wallMs: number,
): Append | undefined {
  const record: Parsed = JSON.parse(state), { machine } = record;
  const before = Object.entries(machine?.failures ?? {});
  const isStuck = before.some(([, own]) =>
    isParked(own) ||
    // A copy that has missed a retry leaves it in the state, but the row not due.
    dueAtMs === null && isRetried(own) && own.retryAtMs !== TRYING
  );
  if (!machine || !isStuck) return undefined;
  if (head!.holder !== null) throw new HeldByHost(id);
  const failures = Object.fromEntries(
    before.map(([key, own]) => [
      key,
      retried(own, own.retryAtMs === TRYING ? TRYING : wallMs),
    ]),
  );
  return {
    id,
    seq,
    writer,
    state: JSON.stringify({ ...record, machine: { ...machine, failures } }),
    status: "active",
    value: stateText(machine.snapshot.value),
    dueAtMs: wallMs,
    steps: [],
    // A copy that is just starting or moving may still write the row. That loses the retry, and none of its events.
    commit: tidyingOf(head!, ""),
  };
}
