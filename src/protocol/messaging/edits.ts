/**
 * What a host does for _edits_: the events that a client shows at once, and retries without a time limit.
 *
 * - Each snapshot comes with _marks_: for each lane with edits, the number of its last event in that snapshot. Any mark may
 *   be missing, so they are neither stored nor moved.
 * - A mark may be past an edit that is postponed. So each snapshot also comes with the numbers of those.
 * - A host processes the retry of an edit only if that names it. So the client learns of each new host before its edit can
 *   kill that one too, even if the server dies with the host.
 *
 * @module
 */

/** The length of a host's name, which for an actor in memory is the end of its epoch, and of the four in a retry. */
export const HOST_CHARS = 6, EDIT_HOSTS_CHARS = 24;

/** Limit of the marks of an actor. Beyond it they start anew, and each client gets its mark back with its next edit. */
const MARKS_MAX = 1_024;

/** Empty for a first attempt. A retry has a time before that attempt, by the wall clock, and the hosts that the client knows. */
export type EditAttempt = readonly [sinceMs?: number, hosts?: string];

/** While `id` stays the same, an answer has only the marks that have changed since the caller's version. */
export type SentMarks = readonly [
  id: number,
  byLane: Readonly<Record<string, number>>,
];

/** The numbers of the edits that are postponed, by lane. */
export type WaitingEdits = Readonly<Record<string, readonly number[]>>;

/** Stays with the postponed event of a page, also through moves and restarts. */
export interface PagePlace {
  readonly lane: string;
  readonly n: number;
  readonly isEdit: boolean;
}

/** Undefined if none of the places is that of an edit. */
export function waitingEditsOf(
  places: Iterable<PagePlace | undefined>,
): WaitingEdits | undefined {
  let byLane: Record<string, number[]> | undefined;
  for (const place of places) {
    if (place?.isEdit) ((byLane ??= {})[place.lane] ??= []).push(place.n);
  }
  return byLane;
}

export class Marks {
  readonly #byLane = new Map<string, { n: number; version: number }>();
  #id = 0;

  has(lane: string): boolean {
    return this.#byLane.has(lane);
  }

  /** The mark is part of all snapshots after `version`. */
  set(lane: string, n: number, version: number): void {
    const all = this.#byLane;
    if (all.size > MARKS_MAX) all.clear();
    if (all.size === 0) this.#id = version;
    all.set(lane, { n: Math.max(n, all.get(lane)?.n ?? 0), version });
  }

  after(known: number): SentMarks {
    const changed: Record<string, number> = {};
    for (const [lane, { n, version }] of this.#byLane) {
      if (version > known) changed[lane] = n;
    }
    return [this.#id, changed];
  }
}

export function joinedMarks(
  earlier: SentMarks | undefined,
  latest: SentMarks,
): SentMarks {
  return earlier?.[0] === latest[0]
    ? [latest[0], { ...earlier[1], ...latest[1] }]
    : latest;
}

/** Returns the name of a host, unless it is among these. `identity` must change when the host dies. */
export function unknownHost(
  identity: string,
  hosts: string,
): string | undefined {
  const name = identity.slice(-HOST_CHARS);
  return hosts.includes(name) ? undefined : name;
}
