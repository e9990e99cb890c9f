/**
 * The reserved places that the work of one actor has taken. Such work starts with the append that asks for it, and needs no
 * grant. `host/reservation.ts` has the replica's side.
 *
 * @module
 */

/** Rejected appends in a row after which the work of a turn waits for a grant. */
const REJECTIONS_MAX = 2;

/** One of the places under a limit that a replica has reserved. */
export interface ReservedPlace {
  /** The append with its ticket was accepted. */
  stored(): void;
  /** The append with its ticket was rejected, perhaps because other work waits. */
  rejected(): void;
  free(): void;
}

interface PlaceHost {
  takePlace(queue: string): ReservedPlace | undefined;
  nextOrder(): number;
}

export class TakenPlaces {
  readonly #host: PlaceHost;
  /** By effect id. */
  readonly #places = new Map<string, ReservedPlace>();
  /** Those of the latest append. */
  #new: ReservedPlace[] = [];
  #rejections = 0;
  /** Of the first new ticket of this turn. */
  #firstOrder: number | undefined;

  constructor(host: PlaceHost) {
    this.#host = host;
  }

  /** Returns whether the work has got a place. */
  take(work: string, queue: string): boolean {
    if (this.#rejections >= REJECTIONS_MAX) return false;
    const place = this.#host.takePlace(queue);
    if (!place) return false;
    this.#places.set(work, place);
    this.#new.push(place);
    return true;
  }

  /** The order of a new ticket. Work whose append was rejected keeps that of its first attempt. */
  nextOrder(): number {
    if (this.#rejections > 0 && this.#firstOrder) return this.#firstOrder++;
    const order = this.#host.nextOrder();
    this.#firstOrder ??= order;
    return order;
  }

  /** Frees the places of work that doesn't run. Call it only if no turn can still start such work. */
  sweep(running: ReadonlyMap<string, { readonly isActive: boolean }>): void {
    this.#new = [];
    for (const [work, place] of this.#places) {
      if (running.get(work)?.isActive) continue;
      this.#places.delete(work);
      place.free();
    }
  }

  stored(): void {
    for (const place of this.#new) place.stored();
  }

  rejected(): void {
    this.#rejections++;
    for (const place of this.#new) place.rejected();
  }

  endTurn(): void {
    this.#rejections = 0;
    this.#firstOrder = undefined;
  }
}
