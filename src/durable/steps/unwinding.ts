/**
 * Rule 5: a stopped function unwinds. Its steps reject, so that `finally` blocks run, and nobody needs to handle that rejection.
 *
 * @module
 */
import { markHarmless } from "../../ports/rejections.ts";
import type { Timers } from "../../ports/in_time.ts";

/** How many calls of a stopped function are rejected, plus one for each step that it has called. Further ones stay pending. */
const LATE_CALLS = 1_000;

type Reject = (reason: unknown) => void;

export class Unwinding {
  readonly #clock: Timers;
  /** Rejects the steps that the function waits for. */
  readonly #waiting = new Set<Reject>();
  #stop: { readonly reason: object; callsLeft: number } | undefined;

  constructor(clock: Timers) {
    this.#clock = clock;
  }

  get isStopped(): boolean {
    return this.#stop !== undefined;
  }

  /** Rejects a call of `step` when the function is stopped, unless it is released before. */
  hold(reject: Reject): void {
    // A loop that catches the error must neither block the process nor go on for ever.
    if (this.#stop && this.#stop.callsLeft-- <= 0) return;
    if (this.#waiting.add(reject).size === 1 && this.#stop) {
      this.#clock.setTimeout(() => this.#rejectAll(), 0);
    }
  }

  release(reject: Reject): void {
    this.#waiting.delete(reject);
  }

  /** The function is stopped after so many calls of `step`. */
  stop(reason: object, calls: number): void {
    this.#stop = { reason, callsLeft: LATE_CALLS + calls };
    this.#rejectAll();
  }

  #rejectAll(): void {
    const { reason } = this.#stop!;
    // A branch that nobody awaits yet would end the process.
    if (this.#waiting.size > 0) markHarmless(reason);
    for (const reject of this.#waiting) reject(reason);
    this.#waiting.clear();
  }
}
