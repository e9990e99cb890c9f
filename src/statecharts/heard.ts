/**
 * How far a machine has got with the events of each publisher. With `skipOlder`, that is part of the snapshot of its
 * `fromOverlay`, so it moves and is stored with the machine's state.
 *
 * @module
 */
import { sessionOf } from "../wire/gossiperl/batch.ts";
import type { Ref, Snapshot } from "../xstate/private_types.ts";

/** The ids of the events that listeners with `skipOlder` have got. Others are neither recorded nor skipped. */
export const eventIds: WeakMap<object, string> = new WeakMap();

/** Publishers remembered, with 39 stored bytes for each. For one more, the least recent is forgotten. */
const publishersMax = 256;

/** Records an event for a feed's machine. Returns false if the state that it was restored from is beyond that event. */
export function hear(feed: Ref, event: object): boolean {
  const id = eventIds.get(event);
  if (id === undefined || sessionOf(id) === undefined) return true;
  // An id is a count of eight digits, and the publisher's series.
  const series = id.slice(8);
  const isBeyond = (other: string) => other.endsWith(series) && other >= id;
  // Only the restored ids refuse events: backlogs come type by type, so later ones may be out of order.
  if (heardIn(feed.options.snapshot).some(isBeyond)) return false;
  const before = heardIn(feed._snapshot);
  if (before.some(isBeyond)) return true;
  const others = before.filter((other) => !other.endsWith(series));
  const heard = [id, ...others].slice(0, publishersMax);
  feed._snapshot = { ...feed._snapshot, heard };
  return true;
}

function heardIn(snapshot: Snapshot | undefined): readonly string[] {
  return snapshot?.heard as string[] ?? [];
}
