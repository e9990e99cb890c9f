/**
 * Compares this process's date with the others that its store knows, so that one wrong clock deletes nothing early. Old data is
 * deleted by the earliest of these dates, and expiries count from the latest.
 *
 * PostgreSQL has a clock of its own. With any other store, each process writes its date into its lease.
 *
 * If this process's date jumps, its former date runs on, and counts as one of these for a while. A process that is alone and
 * starts with a wrong date can't tell that from a long downtime.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";
import type { Clock } from "../../ports/world.ts";
import { IDS_KEPT_MS } from "../../protocol/messaging/request_ids.ts";
import type { Peer } from "./peers.ts";

/** The date in a lease is rounded down to this, since each change makes the other processes review their work; in ms. */
const LEASE_STEP_MS = 600_000;

/** A date is far if it differs by more than this, in ms. */
const FAR_MS = 120_000;

/** Time between two reads of the database's date, in ms. */
const READ_MS = 60_000;

/** For how long a date must be far before it is reported, in ms. After a pause, the others' dates are merely old. */
const LASTING_MS = 5_000;

interface Parts {
  readonly clock: Clock;
  /** Undefined if its time can't be compared, as that of a real database in a simulation. */
  readonly store: DurableStore | undefined;
  peers(): readonly Peer[];
  warn(message: string): void;
}

/** Whose date it is, and the times between which it lies. */
type Reading = readonly [whose: string, fromMs: number, toMs: number];

export class KnownDates {
  readonly #parts: Parts;
  /** Counts the time in which the program is paused, too. */
  readonly #clock: Clock;
  readonly #store: { readDate?(): Promise<number> };
  /** The database's date, and the monotonic time of that answer. */
  #database: { readonly wallMs: number; readonly atMs: number } | undefined;
  /** How far this process's date is ahead of its monotonic time. */
  #aheadMs: number;
  /** The same before each jump of the last day, and the monotonic time of that jump. */
  #jumps: readonly { readonly aheadMs: number; readonly atMs: number }[] = [];
  #farSinceMs: number | undefined;
  #isReported = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#clock = parts.clock.plain ?? parts.clock;
    this.#store = Object(parts.store);
    this.#aheadMs = this.#clock.wallMs() - this.#clock.nowMs();
  }

  /** What this process's lease says. */
  get about(): { readonly dateMs?: number } {
    if (this.#store.readDate) return {};
    const steps = Math.floor(this.#parts.clock.wallMs() / LEASE_STEP_MS);
    return { dateMs: steps * LEASE_STEP_MS };
  }

  /** This process's date, unless another one is far behind. Its jumps don't count until they are `doubtMs` old, a day at most. */
  earliestMs(doubtMs: number): number {
    const nowMs = this.#noteJump();
    return Math.min(
      this.#parts.clock.wallMs(),
      ...this.#far().map(([, fromMs]) => fromMs),
      ...this.#jumps.filter(({ atMs }) => nowMs - atMs < doubtMs)
        .map(({ aheadMs }) => nowMs + aheadMs),
    );
  }

  /** By how much another date is ahead, if that is far; otherwise 0. */
  behindMs(): number {
    // Each writer of an expiry asks, so no date that it uses goes unnoticed.
    this.#noteJump();
    const wallMs = this.#parts.clock.wallMs();
    return Math.max(0, ...this.#far().map(([, , toMs]) => toMs - wallMs));
  }

  /** Undefined unless the database's date is due to be read. Call it before each renewal of the lease. */
  read(): Promise<void> | undefined {
    const isInDoubt = this.#farSinceMs !== undefined && !this.#isReported;
    const ageMs = this.#clock.nowMs() - (this.#database?.atMs ?? -Infinity);
    if (ageMs < READ_MS && !isInDoubt) return undefined;
    return this.#store.readDate?.().then((wallMs) => {
      this.#database = { wallMs, atMs: this.#clock.nowMs() };
    });
  }

  /** Reports a far date, once while that lasts. Call it after each renewal. */
  review(): void {
    // The lease of a killed process keeps the date of its death.
    const live = this.#parts.peers().filter(({ isStale }) => !isStale);
    const [far] = this.#far(live), nowMs = this.#noteJump();
    this.#farSinceMs = far && (this.#farSinceMs ?? nowMs);
    const isLasting = nowMs - (this.#farSinceMs ?? nowMs) >= LASTING_MS;
    if (isLasting && !this.#isReported) {
      const [own, other] = [this.#parts.clock.wallMs(), far![1]]
        .map((ms) => new Date(ms).toISOString().slice(0, 16));
      this.#parts.warn(
        `This node's date is ${own}Z, but that of ${
          far![0]
        } is about ${other}Z. Timers fire early or late on the one that is wrong, so set its clock`,
      );
    }
    this.#isReported = isLasting;
  }

  /** Returns the monotonic time. */
  #noteJump(): number {
    const atMs = this.#clock.nowMs(), aheadMs = this.#clock.wallMs() - atMs;
    if (Math.abs(aheadMs - this.#aheadMs) > FAR_MS) {
      this.#jumps = [...this.#jumps, { aheadMs: this.#aheadMs, atMs }]
        .filter((jump) => atMs - jump.atMs < IDS_KEPT_MS.durable);
      this.#aheadMs = aheadMs;
    }
    return atMs;
  }

  #far(peers: readonly Peer[] = this.#parts.peers()): readonly Reading[] {
    const wallMs = this.#parts.clock.wallMs();
    return this.#readings(peers).filter(([, fromMs, toMs]) =>
      wallMs < fromMs - FAR_MS || wallMs > toMs + FAR_MS
    );
  }

  #readings(peers: readonly Peer[]): readonly Reading[] {
    if (this.#database) {
      const { wallMs, atMs } = this.#database;
      const ms = wallMs + this.#clock.nowMs() - atMs;
      return [["the database", ms, ms]];
    }
    return peers.flatMap(({ node, dateMs }) =>
      dateMs === undefined ? [] : [[node, dateMs, dateMs + LEASE_STEP_MS]]
    );
  }
}
