/**
 * Calls the listeners of one overlay in the order in which their events have arrived. Loops with `for await` keep their
 * own pace.
 *
 * - A round is one microtask. It calls each listener at most once, so code that awaits one event runs before the next.
 * - All listeners pause for one timer when one of them has had many calls. A listener that publishes its own type would
 *   otherwise block the process.
 *
 * @module
 */
import type { OverlayEvent } from "../api/overlays.ts";
import type { Clock } from "../ports/world.ts";

/** Calls of one listener between two pauses. */
const callsPerTurn = 1_024;

const resolved = Promise.resolve();

interface Reader {
  /** Removes the next event from its queue. Undefined if that has dropped it. */
  take(): OverlayEvent | undefined;
  /** Must not throw. */
  pass(event: OverlayEvent): void;
}

interface Listener extends Reader {
  /** The round of its latest call. */
  round: number;
  /** Its calls since the pause with this number. */
  calls: number;
  pauses: number;
}

export class ListenerOrder {
  /** True from the first to the last of consecutive rounds. */
  isCalling = false;
  /** How many have joined and not left. */
  listeners = 0;
  readonly #clock: Clock;
  /** An entry for each event in a listener's queue. Those before `#nextDue` are done. */
  readonly #due: Listener[] = [];
  #nextDue = 0;
  /** What has arrived during a pause, and precedes `#due`. In the queues, a burst could exceed their limit meanwhile. */
  readonly #held: [Listener, OverlayEvent][] = [];
  #nextHeld = 0;
  #pause: unknown;
  #pauses = 0;
  #round = 0;
  #isScheduled = false;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the function to call for each event that the reader can take. */
  join({ take, pass }: Reader): () => void {
    const listener = { take, pass, round: 0, calls: 0, pauses: 0 };
    this.listeners++;
    return () => {
      this.#due.push(listener);
      this.#schedule();
    };
  }

  leave(): void {
    this.listeners--;
  }

  /** Pauses no more, since the clock may stop. */
  close(): void {
    this.#isClosed = true;
    this.#clock.clearTimeout(this.#pause);
    this.#resume();
  }

  readonly #resume = (): void => {
    this.#pause = undefined;
    this.#schedule();
  };

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    void resolved.then(this.#runRound);
  }

  /** Schedules the next round last, so that it follows the microtasks of the listeners. */
  readonly #runRound = (): void => {
    this.#round++;
    this.isCalling = true;
    try {
      if (this.#hasResumed()) this.#callHeld();
      else this.#callDue();
    } finally {
      this.#isScheduled = false;
      this.isCalling = this.#due.length > 0 || this.#hasResumed();
      if (this.isCalling) this.#schedule();
    }
  };

  #hasResumed(): boolean {
    return this.#pause === undefined && this.#held.length > 0;
  }

  /** These calls cause no pause, or held events could pile up. After `close`, all must precede the end of `stop()`. */
  #callHeld(): void {
    while (this.#nextHeld < this.#held.length) {
      const [listener, event] = this.#held[this.#nextHeld]!;
      if (listener.round === this.#round && !this.#isClosed) return;
      this.#nextHeld++;
      listener.round = this.#round;
      listener.pass(event);
    }
    this.#held.length = this.#nextHeld = 0;
  }

  #callDue(): void {
    const end = this.#due.length;
    while (this.#nextDue < end) {
      const listener = this.#due[this.#nextDue]!;
      if (listener.round === this.#round && this.#pause === undefined) return;
      this.#nextDue++;
      const event = listener.take();
      if (!event) continue;
      if (this.#pause === undefined) this.#count(listener);
      if (this.#pause === undefined) listener.pass(event);
      else this.#held.push([listener, event]);
    }
    if (end === this.#due.length) this.#due.length = this.#nextDue = 0;
  }

  /** Counts a call, and begins a pause if that is due. */
  #count(listener: Listener): void {
    if (listener.pauses < this.#pauses) listener.calls = 0;
    listener.pauses = this.#pauses;
    listener.round = this.#round;
    if (++listener.calls < callsPerTurn || this.#isClosed) return;
    this.#pauses++;
    this.#pause = this.#clock.setTimeout(this.#resume, 0);
  }
}
