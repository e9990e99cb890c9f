/**
 * Lets actors that fail, are parked or wait after crashes continue, without a running node.
 *
 * @module
 */
import { stateText } from "../../xstate/machine_nodes.ts";
import type { Bookkeeping, Recoveries } from "../format/record.ts";
import type { Append, DurableStore, StoredActor } from "../../ports/store.ts";
import { isParked, isRetried, retried } from "../format/codes.ts";
import { TRYING } from "../../statecharts/failures.ts";
import type { FreeActor } from "../../ports/coordination.ts";
import { retryRefusal } from "../format/relatives.ts";
import { StepRefused } from "../steps/named_retry.ts";
import { crashPauseMs, isHeldBack } from "../actor/crashes.ts";

/** Actors that a search reads at once. */
const pageSize = 100;

interface Parsed {
  readonly machine?: {
    readonly snapshot: { readonly value: string; readonly status: string };
  };
  readonly bookkeeping: Bookkeeping;
}

/** Why an actor is parked; undefined if it isn't. */
export function parkedReason(
  { state }: Pick<StoredActor, "state">,
): string | undefined {
  const { failures } = (JSON.parse(state) as Parsed).bookkeeping;
  return isParked(failures) ? failures!.reason : undefined;
}

/** The crashes that keep an actor's work from starting; undefined if it runs, or may start at once. */
export function heldBackBy(
  { head }: StoredActor,
  { recoveries }: Bookkeeping,
  wallMs: number,
): Recoveries | undefined {
  return !head?.holder && isHeldBack(recoveries, wallMs)
    ? recoveries
    : undefined;
}

/** Finds the actors of a type whose work crashes hold back. Work that also waits for a limit isn't due, and so isn't found. */
export async function findHeldBack(
  store: DurableStore,
  type: string,
  wallMs: number,
  unreadable: (id: string, error: unknown) => void,
): Promise<readonly string[]> {
  const untilMs = Math.ceil(wallMs + crashPauseMs), found: string[] = [];
  const query = { types: [type], untilMs, limit: pageSize };
  let after: FreeActor | undefined;
  do {
    const page = await store.findFree({ ...query, after });
    const rows = await Promise.all(page.map(({ id }) => store.load(id)));
    rows.forEach((stored, at) => {
      if (!stored) return;
      const { id } = page[at]!;
      try {
        const { bookkeeping } = JSON.parse(stored.state) as Parsed;
        if (heldBackBy(stored, bookkeeping, wallMs)) found.push(id);
      } catch (error) {
        unreadable(id, error);
      }
    });
    after = page[pageSize - 1];
  } while (after);
  return found;
}

/**
 * Returns what makes an actor due at once; undefined unless it has failed, is parked, or waits for another attempt or after
 * crashes. `steps` and `accept` are as in `retry()`.
 *
 * @throws {StepRefused} For a child that has failed.
 */
export function retryOf(
  id: string,
  stored: StoredActor,
  wallMs: number,
  steps?: readonly string[],
  accept?: string,
): Append | undefined {
  const { machine, bookkeeping } = JSON.parse(stored.state) as Parsed;
  const before = bookkeeping.failures, refusal = retryRefusal(bookkeeping);
  if (refusal) throw new StepRefused(refusal);
  const hasFailed = before && before.retryAtMs !== TRYING &&
    (!isRetried(before) || steps || accept !== undefined);
  const crashes = heldBackBy(stored, bookkeeping, wallMs);
  if (!hasFailed && !crashes) return undefined;
  if (hasFailed) bookkeeping.failures = retried(before, wallMs, steps, accept);
  if (crashes) delete bookkeeping.recoveries;
  return {
    id,
    seq: stored.seq,
    writer: stored.writer,
    state: JSON.stringify({ machine, bookkeeping }),
    // An earlier release may hold back the outbox of a finished actor.
    status: hasFailed || machine!.snapshot.status === "active"
      ? "active"
      : "done",
    value: stateText(machine!.snapshot.value),
    dueAtMs: wallMs,
    commit: undefined,
    steps: [],
  };
}
