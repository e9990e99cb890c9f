/**
 * Remembers the ids of received envelopes, so that each envelope reaches subscribers only once although senders repeat
 * it.
 *
 * Ids are forgotten only to make room, since a sender's settings decide how long it repeats an envelope. Every copy
 * renews its id. Without room, new envelopes are refused: their senders repeat them, since we don't acknowledge them,
 * whereas an envelope with a forgotten id would be delivered twice. Senders share the room, so that a busy one delays
 * only itself. This node's own envelopes take no room here: see `OverlayState.isOwn`.
 *
 * @module
 */
import { AgeMap } from "../general/age_map.ts";
import { FairShares } from "../general/fair_shares.ts";

export type Sighting =
  | "new"
  /** Received before, from any sender. */
  | "seen"
  /** There is no room to remember it. */
  | "refused";

/** Maximum number of ids, which take about 30 MB. Enough for 2,000 envelopes a second from one sender. */
export const seenIdsMax = 262_144;

/** Time since the last copy before an id may be removed to make room, in ms. */
export const seenHeldMs = 60_000;

/** When and from where an envelope came. Envelopes that arrive together share one object. */
interface Arrival {
  readonly sender: string;
  readonly atMs: number;
}

export class Seen {
  /** The latest copy of each id, the oldest first. */
  readonly #ids = new AgeMap<Arrival>();
  readonly #shares: FairShares;
  #last: Arrival = { sender: "", atMs: -Infinity };

  constructor(idsMax: number = seenIdsMax) {
    this.#shares = new FairShares(idsMax);
  }

  /** Number of remembered ids. */
  get size(): number {
    return this.#ids.size;
  }

  has(id: string): boolean {
    return this.#ids.get(id) !== undefined;
  }

  /** Records a copy of an envelope. */
  note(id: string, nowMs: number, sender = ""): Sighting {
    const known = this.#ids.get(id);
    if (!known && !this.#takeRoom(sender, nowMs)) return "refused";
    this.#ids.set(id, this.#arrival(known?.sender ?? sender, nowMs));
    return known ? "seen" : "new";
  }

  /** Forgets an id, so that its next copy counts as new. */
  forget(id: string): void {
    const known = this.#ids.get(id);
    if (!known) return;
    this.#ids.delete(id);
    this.#shares.release(known.sender, 1);
  }

  /** Forgets the oldest ids until `sender` has room for one more. */
  #takeRoom(sender: string, nowMs: number): boolean {
    while (!this.#shares.take(sender, 1)) {
      const [id, arrival] = this.#ids.oldest() ?? [];
      if (id === undefined || nowMs - arrival!.atMs < seenHeldMs) return false;
      this.forget(id);
    }
    return true;
  }

  #arrival(sender: string, atMs: number): Arrival {
    const isSame = this.#last.sender === sender && this.#last.atMs === atMs;
    return isSame ? this.#last : this.#last = { sender, atMs };
  }
}
