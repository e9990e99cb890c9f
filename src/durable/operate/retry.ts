/**
 * Lets failing and parked actors continue without a running node.
 *
 * @module
 */
import { stateText } from "../../statecharts/machine_nodes.ts";
import type { Bookkeeping } from "../format/record.ts";
import type { Append, StoredActor } from "../../ports/store.ts";
import { isParked, isRetried, retried } from "../format/codes.ts";
import { TRYING } from "../../statecharts/failures.ts";

interface Parsed {
  readonly machine?: { readonly snapshot: { readonly value: string } };
  readonly bookkeeping: Bookkeeping;
}

/** Why an actor is parked; undefined if it isn't. */
export function parkedReason(
  { state }: Pick<StoredActor, "state">,
): string | undefined {
  const { failures } = (JSON.parse(state) as Parsed).bookkeeping;
  return isParked(failures) ? failures!.reason : undefined;
}

/** Returns what makes an actor due at once; undefined unless it is parked or waits for another attempt. `steps` and `accept` are as in `retry()`. */
export function retryOf(
  id: string,
  stored: StoredActor,
  wallMs: number,
  steps?: readonly string[],
  accept?: string,
): Append | undefined {
  const { machine, bookkeeping } = JSON.parse(stored.state) as Parsed;
  const before = bookkeeping.failures;
  if (!before || before.retryAtMs === TRYING) return undefined;
  if (isRetried(before) && !steps && accept === undefined) return undefined;
  const failures = retried(before, wallMs, steps, accept);
  const state = { machine, bookkeeping: { ...bookkeeping, failures } };
  return {
    id,
    seq: stored.seq,
    writer: stored.writer,
    state: JSON.stringify(state),
    status: "active",
    value: stateText(machine!.snapshot.value),
    dueAtMs: wallMs,
    steps: [],
  };
}
