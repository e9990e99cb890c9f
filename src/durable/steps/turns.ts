/**
 * Rule 1: every run sees the same. The function gets the outcomes of its steps one at a time, in the order of the journal, and
 * steps without an outcome wait until the replay is over. The turn of an outcome lasts until the microtasks that it has caused
 * are done, so one branch of the function has reacted before the next one gets anything.
 *
 * @module
 */
import { afterMicrotasks } from "../../ports/async_context.ts";
import type { Timers } from "../../ports/in_time.ts";
import { firstMissing, type Names, type StrayWatch } from "./error_copies.ts";
import type { Call, Outcome } from "./record.ts";

/** How long a replay waits for a call that an earlier run has made, in ms. Then it goes on without that step. */
const GRACE_MS = 1_000;

/** How long it waits if the function has read what the copy of an error lacks, in ms. Then the actor is parked. */
const STRAY_MS = 10_000;

export interface TurnParts {
  /** What earlier runs have called, in that order. */
  readonly way: readonly Call[];
  readonly clock: Timers;
  /** The steps that this run has called. */
  readonly called: Names;
  readonly watch: StrayWatch;
  /** Whether a doubtful failure would apply again if the replay ended now. */
  hasDoubt(): boolean;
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
  /** The outcome whose turn it is. A step that is called meanwhile is the function's reaction to it. */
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

  /** The function has called a step that starts without `admit`. The replay may have waited for that call. */
  afterCall(): void {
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

  /** After a turn: waits for a call that is due, or else gives the next outcome, or else starts the held steps. */
  #continue(): void {
    const next = this.#ready.at(-1);
    // The function awaits a running step or something else, so there is nothing to hold back.
    if (!next && this.#held.length === 0) return;
    const due = this.#callDueBefore(next?.outcome.at ?? Infinity);
    if (due) return this.#waitFor(due);
    if (next) return this.#giveNext();
    // The replay has given up on a call, and the function has read what a copy lacks only afterwards.
    const owed = this.#parts.watch.missing;
    if (owed) return this.#waitFor(owed);
    if (this.#parts.hasDoubt()) this.#wait(GRACE_MS, () => this.#endReplay());
    else this.#endReplay();
  }

  /** A call that an earlier run had made before it got the outcome at this place, and that this run has yet to make. */
  #callDueBefore(place: number): Call | undefined {
    const call = firstMissing(this.#way, this.#parts.called);
    return call && call.before <= place ? call : undefined;
  }

  #waitFor(call: Call): void {
    const { watch, strayed } = this.#parts;
    if (!call.isLoose && watch.missing) this.#wait(STRAY_MS, strayed);
    else this.#wait(GRACE_MS, () => this.#giveUp(call));
  }

  #giveNext(): void {
    this.#clearTimer();
    const { outcome, give } = this.#ready.pop()!;
    this.given = outcome;
    give();
    this.#beginTurn();
  }

  #endReplay(): void {
    this.#clearTimer();
    this.#isReplaying = false;
    for (const { start } of this.#held.splice(0)) start();
  }

  /**
   * A deployment may have removed many steps, and a second for each would add up. So once a call has failed to come,
   * the replay waits for no further one. A _loose_ call is one that followed a failure which a retry has repeated since, so
   * it need not come again. If such a call is missing, the replay gives up only the loose ones, and doesn't warn.
   */
  #giveUp(missing: Call): void {
    if (missing.isLoose) {
      this.#way = this.#way.filter(({ isLoose }) => !isLoose);
    } else {
      this.#way = [];
      this.#parts.skipped(missing.name);
    }
    this.#beginTurn();
  }

  /** Replaces the timer, so each call of a step gives the function the whole time again. */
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
