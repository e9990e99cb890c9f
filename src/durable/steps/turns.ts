/**
 * Rule 1: every run sees the same. The function gets the outcomes of its steps one at a time, in the order of the journal, and
 * steps without an outcome wait until the replay is over.
 *
 * @module
 */
import { afterMicrotasks } from "../../ports/async_context.ts";
import type { Timers } from "../logs/waits.ts";
import { firstMissing, type Names, type StrayWatch } from "./error_copies.ts";
import type { Call, Outcome } from "./record.ts";

/** How long a replay waits for a call that an earlier run has made, in ms. It gives up once for the loose calls, and once for all. */
const GRACE_MS = 1_000;

/** The same if the copy of an error may be the cause. Then the actor is parked. */
const STRAY_MS = 10_000;

export interface TurnParts {
  /** What earlier runs have called, in that order. */
  readonly way: readonly Call[];
  readonly clock: Timers;
  /** The steps that this run has called. */
  readonly called: Names;
  readonly watch: StrayWatch;
  /** The replay goes on without this step. */
  skipped(name: string): void;
  /** The replay can't go on, since it has taken another way. */
  strayed(): void;
}

export class Turns {
  readonly #parts: TurnParts;
  /** What earlier runs have called, and this one may not have. The next one is last. */
  #way: Call[];
  /** Outcomes that the function has asked for. The next one is last. */
  readonly #ready: { readonly outcome: Outcome; give(): void }[] = [];
  readonly #held: { readonly name: string; start(): void }[] = [];
  /** Whether the function may still be doing what follows directly from the latest outcome or call. */
  #isTurn = false;
  /** The outcome whose turn it is. A step that is called meanwhile answers it. */
  given: Outcome | undefined;
  #isReplaying: boolean;
  #isClosed = false;
  #timer: unknown;

  constructor(parts: TurnParts) {
    this.#parts = parts;
    this.#way = parts.way.toReversed();
    this.#isReplaying = this.#way.length > 0;
  }

  /** The steps that wait for the end of the replay. */
  get held(): readonly string[] {
    return this.#held.map(({ name }) => name);
  }

  /** Calls `give` when it is the turn of this outcome. */
  offer(outcome: Outcome, give: () => void): void {
    const ready = this.#ready;
    let low = 0;
    for (let high = ready.length; low < high;) {
      const middle = (low + high) >> 1;
      if (ready[middle]!.outcome.at > outcome.at) low = middle + 1;
      else high = middle;
    }
    ready.splice(low, 0, { outcome, give });
    this.#beginTurn();
  }

  /** Calls `start` once a step without an outcome may run. */
  admit(name: string, start: () => void): void {
    if (!this.#isReplaying && !this.#parts.watch.missing) return start();
    this.#held.push({ name, start });
    this.#beginTurn();
  }

  close(): void {
    this.#isClosed = true;
    this.#clearTimer();
  }

  #beginTurn(): void {
    if (this.#isTurn) return;
    this.#isTurn = true;
    afterMicrotasks(() => {
      this.#isTurn = false;
      this.given = undefined;
      if (!this.#isClosed) this.#continue();
    });
  }

  #continue(): void {
    const { called, watch, strayed } = this.#parts, next = this.#ready.at(-1);
    if (!next && this.#held.length === 0) return;
    const missing = firstMissing(this.#way, called);
    const isMissed = missing !== undefined &&
      missing.before <= (next?.outcome.at ?? Infinity);
    if ((isMissed ? !missing.isLoose : !next) && watch.missing) {
      return this.#wait(STRAY_MS, strayed);
    }
    if (isMissed) return this.#wait(GRACE_MS, () => this.#giveUp(missing));
    this.#clearTimer();
    if (next) {
      this.given = this.#ready.pop()!.outcome;
      next.give();
      return this.#beginTurn();
    }
    this.#isReplaying = false;
    for (const { start } of this.#held.splice(0)) start();
  }

  /** A deployment may have removed many steps, so the replay waits for no other call of that kind. */
  #giveUp(missing: Call): void {
    if (missing.isLoose) {
      this.#way = this.#way.filter(({ isLoose }) => !isLoose);
    } else {
      this.#way = [];
      this.#parts.skipped(missing.name);
    }
    this.#beginTurn();
  }

  /** Any call of a step starts the time anew. */
  #wait(ms: number, expired: () => void): void {
    this.#clearTimer();
    this.#timer = this.#parts.clock.setTimeout(() => {
      this.#timer = undefined;
      if (!this.#isTurn) expired();
    }, ms);
  }

  #clearTimer(): void {
    if (this.#timer !== undefined) this.#parts.clock.clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
