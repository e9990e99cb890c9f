/**
 * Detects replayed packets by their counters (after RFC 6479).
 *
 * A window follows the highest counter of a sender. Each counter in the window is accepted once, in any order. Older
 * ones are refused.
 *
 * @module
 */

const WORD_BITS = 32;
const WORDS = 32;

/** Size of the window behind the highest counter. One word of the ring is always in use for new counters. */
export const WINDOW_COUNTERS = (WORDS - 1) * WORD_BITS;

/** Most senders to remember, at about 200 bytes each. Each start of a node is a new sender. */
export const SENDERS_MAX = 4_096;

export class ReplayWindow {
  readonly #seen = new Uint32Array(WORDS);
  #highest = -1;

  /** Whether a counter is new. Counters behind the window are not. */
  isFresh(counter: number): boolean {
    if (counter > this.#highest) return true;
    if (counter <= this.#highest - WINDOW_COUNTERS) return false;
    return (this.#seen[slot(counter)]! & bit(counter)) === 0;
  }

  /** Marks a counter as seen. Call it only for authenticated packets, after {@linkcode isFresh}. */
  record(counter: number): void {
    if (counter > this.#highest) this.#slideTo(counter);
    this.#seen[slot(counter)]! |= bit(counter);
  }

  #slideTo(counter: number): void {
    const from = word(this.#highest);
    const steps = Math.min(word(counter) - from, WORDS);
    for (let i = 1; i <= steps; i++) {
      this.#seen[(word(counter) - steps + i) % WORDS] = 0;
    }
    this.#highest = counter;
  }
}

/** The windows of all senders. If there are too many, the sender that has been silent longest is forgotten. */
export class ReplayGuard {
  readonly #windows = new Map<string, ReplayWindow>();

  /** Whether a sender's counter is new. True for unknown senders. */
  isFresh(sender: string, counter: number): boolean {
    return this.#windows.get(sender)?.isFresh(counter) ?? true;
  }

  /** Marks a sender's counter as seen. Call it only for authenticated packets, after {@linkcode isFresh}. */
  record(sender: string, counter: number): void {
    const window = this.#windows.get(sender) ?? new ReplayWindow();
    // Keep the map ordered by the latest packet.
    this.#windows.delete(sender);
    this.#windows.set(sender, window);
    window.record(counter);
    if (this.#windows.size <= SENDERS_MAX) return;
    const [oldest] = this.#windows.keys();
    this.#windows.delete(oldest!);
  }
}

function word(counter: number): number {
  return Math.floor(counter / WORD_BITS);
}

function slot(counter: number): number {
  return word(counter) % WORDS;
}

function bit(counter: number): number {
  return 1 << counter % WORD_BITS;
}
