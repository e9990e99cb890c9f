/**
 * How long the steps of one turn may take, and its effects too. A short turn lets other actors, timers and sockets run, but each turn costs a commit.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";

/** The limit with a fast store, in ms. */
const TURN_MS = 40;

/** With a slower one, a turn may take as long as so many commits, so that they cost at most a ninth of the actor's time. */
const COMMITS = 8;

/** The limit however slow the store is, in ms. Peers and leases tolerate a few seconds. */
const TURN_MS_MAX = 1_000;

export class TurnLimit {
  /** The shorter of the two latest commits, in ms. One that has stalled must not lengthen a turn. */
  commitMs = 0;
  #latestMs = Infinity;

  get ms(): number {
    return Math.min(Math.max(TURN_MS, COMMITS * this.commitMs), TURN_MS_MAX);
  }

  /** The pause after a turn that has run out of time. Its answers leave meanwhile, and its callers pass their next asks on. */
  get pauseMs(): number {
    return this.ms / TURN_MS;
  }

  committed(tookMs: number): void {
    // The first commit may include the opening of a connection.
    if (this.#latestMs < Infinity) {
      this.commitMs = Math.min(tookMs, this.#latestMs);
    }
    this.#latestMs = tookMs;
  }
}

/** Measures effects that run without a break. A turn without any doesn't read the clock. */
export class EffectTime {
  wasUp = false;
  readonly #clock: Clock;
  readonly #limitMs: number;
  #sinceMs: number | undefined;

  constructor(clock: Clock, limitMs: number) {
    this.#clock = clock.plain ?? clock;
    this.#limitMs = limitMs;
  }

  get spentMs(): number {
    return this.#sinceMs === undefined
      ? 0
      : this.#clock.nowMs() - this.#sinceMs;
  }

  /** Call it before each effect. */
  readonly isUp = (): boolean => {
    const nowMs = this.#clock.nowMs();
    return this.wasUp = nowMs - (this.#sinceMs ??= nowMs) >= this.#limitMs;
  };
}
