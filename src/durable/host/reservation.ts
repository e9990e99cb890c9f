/**
 * The places that this replica has reserved in one queue with a plain `concurrency`, so that work needs no round of its own.
 *
 * The ledger counts them as grants, whether they are in use or not. The replica stops using a place before it removes it
 * there, and uses a new one only after the store has confirmed the write. A place whose ticket is stored can be removed
 * while its work runs, since the ticket counts too.
 *
 * The store rejects an append that uses a place while a ticket waits. Under steady load, one waiting ticket would thus cause
 * the next for ever. So such appends are held back for a moment, until the tickets that wait have started.
 *
 * @module
 */
import type { QueueState } from "../../ports/queues.ts";
import type { Clock } from "../../ports/world.ts";
import type { ReservedPlace } from "../actor/taken_places.ts";
import type { QueueLedger } from "./queue_ledger.ts";

/** Most places of one replica. Each is an entry in the ledger, which every round reads. */
const PLACES_MAX = 1_024;

/** Places beyond twice the demand, so that a small demand can vary. */
const SPARE = 8;

/** Time without new work after which the places are given back, in ms. */
export const IDLE_MS = 1_000;

/** Longest time for which appends are held back, in ms. */
const HOLD_MS = 250;

/**
 * A crowded queue has no reservations until the store's time is a multiple of this, in ms. So all replicas try again at the
 * same moment: the tickets of one would keep the places of the others useless.
 */
const PERIOD_MS = 2_000;

/** What was known before a round read the queue. */
export interface Start {
  readonly stored: readonly ReservedPlace[];
  readonly alerts: number;
}

export interface Circumstances {
  readonly lease: string;
  /** Most places that the policy allows; 0 if the replica starts no work now. */
  readonly most: number;
  /** Whether work waits that this round couldn't grant. */
  readonly isCrowded: boolean;
}

export class Reservation {
  readonly #clock: Clock;
  readonly #hurry: () => void;
  #lease = "";
  /** The places that may be in use. Never more than the ledger has. */
  #size = 0;
  /** Those in use, with whether their tickets are stored. */
  readonly #taken = new Map<ReservedPlace, boolean>();
  /** How often work has found no free place since the latest growth. */
  #misses = 0;
  #askedAtMs = -Infinity;
  /** The time of the store in the latest round, and until when the queue counts as crowded. */
  #storeMs = 0;
  #crowdedUntilMs = 0;
  /** How often this replica has had reason to think that a ticket waits. */
  #alerts = 0;
  #isClear = true;
  readonly #held: ((mayWrite: boolean) => void)[] = [];
  #timer: unknown;

  constructor(clock: Clock, hurry: () => void) {
    this.#clock = clock;
    this.#hurry = hurry;
  }

  get isOpen(): boolean {
    return this.#size > 0;
  }

  /** Whether no ticket is known to wait. */
  get isClear(): boolean {
    return this.#isClear;
  }

  take(lease: string): ReservedPlace | undefined {
    this.#askedAtMs = this.#clock.nowMs();
    if (lease !== this.#lease || this.#taken.size >= this.#size) {
      this.#misses++;
      return undefined;
    }
    const place: ReservedPlace = {
      stored: () => this.#taken.has(place) && this.#taken.set(place, true),
      rejected: () => this.alert(),
      free: () => this.#taken.delete(place),
    };
    this.#taken.set(place, false);
    return place;
  }

  /** A ticket may wait. */
  alert(): void {
    this.#alerts++;
    this.#isClear = false;
  }

  /** Calls `done` once an append with a place is worth writing, or with false if its work must wait for a grant. */
  whenClear(done: (mayWrite: boolean) => void): void {
    if (this.#isClear || !this.isOpen) return done(this.#isClear);
    if (this.#held.push(done) > 1) return;
    this.#timer = this.#clock.setTimeout(() => this.#crowded(), HOLD_MS);
    this.#hurry();
  }

  /** Lets no further work take a place. The next round gives them back. */
  close(): void {
    this.#size = 0;
    this.#misses = 0;
    this.#release(false);
  }

  start(): Start {
    const stored = [...this.#taken.keys()].filter((place) =>
      this.#taken.get(place)
    );
    return { stored, alerts: this.#alerts };
  }

  /** Takes note of what a round has read. */
  see({ alerts }: Start, { hasWaiting, nowMs }: QueueState): void {
    this.#storeMs = nowMs;
    this.#isClear = !hasWaiting && alerts === this.#alerts;
    if (this.#isClear) this.#release(true);
  }

  /**
   * Sets this replica's places in a ledger that has all grants of its round. If there are new ones, it returns a function
   * to call once the ledger is written. Write it even if it is unchanged: a late write could still remove them otherwise.
   */
  resize(
    { stored }: Start,
    ledger: QueueLedger,
    { hasWaiting, nowMs }: QueueState,
    { lease, most, isCrowded }: Circumstances,
  ): (() => void) | undefined {
    if (lease !== this.#lease) {
      this.#lease = lease;
      this.#size = 0;
      this.#taken.clear();
    }
    // The store counts running tickets only while one waits, as it does after a miss.
    const grows = hasWaiting && this.#misses > 0;
    const demand = this.#taken.size + this.#misses;
    const room = ledger.room() + (ledger.places.get(lease) ?? 0);
    const size = Math.min(2 * demand + SPARE, room, most, PLACES_MAX);
    if (isCrowded || grows && size < demand) this.#crowded();
    const closes = most === 0 || nowMs < this.#crowdedUntilMs ||
      this.#clock.nowMs() - this.#askedAtMs >= IDLE_MS;
    if (grows || closes) {
      const left = stored.filter((place) => this.#taken.delete(place));
      this.#size = Math.max(0, Math.min(this.#size - left.length, size));
    }
    if (closes) this.close();
    if (closes || !grows) {
      ledger.places.set(lease, Math.max(this.#size, this.#taken.size));
      return undefined;
    }
    ledger.places.set(lease, size);
    const misses = this.#misses;
    return () => {
      // It was closed meanwhile.
      if (this.#misses < misses) return;
      this.#size = size;
      this.#misses -= misses;
    };
  }

  #crowded(): void {
    this.#crowdedUntilMs = (Math.floor(this.#storeMs / PERIOD_MS) + 1) *
      PERIOD_MS;
    this.close();
  }

  #release(mayWrite: boolean): void {
    if (this.#held.length === 0) return;
    this.#clock.clearTimeout(this.#timer);
    for (const done of this.#held.splice(0)) done(mayWrite);
  }
}
