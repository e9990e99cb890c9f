/**
 * The congestion window of one stream, and the round-trip time that it depends on.
 *
 * The window doubles in each round trip while it limits the sender and no queue delays the acknowledgements. Each lost
 * segment shrinks it by a fixed amount. So a link that overflows closes it quickly, but the occasional losses of Wi-Fi
 * don't.
 *
 * @module
 */

/** Sizes in segments. Linux buffers about 90 for a socket, and the largest window carries 100 Mbit/s at 50 ms. */
const windowMin = 16;
const windowAtFirst = 32;
export const windowMax = 512;

const shrinkPerLoss = 8;

/** Shortest time that a recipient has to answer, in ms. */
export const timeoutMsMin = 30;

/** Variation of the round-trip time that doesn't count as a queue, in ms. */
const jitterMs = 5;

/** Round trips after which the shortest is measured again, since the route may have changed. */
const shortestAgeMax = 8;

export class Window {
  /** How many segments may be unacknowledged. */
  size: number = windowAtFirst;
  /** A moving average. 0 before the first measurement. */
  roundTripMs = 0;
  #shortestMs = Infinity;
  #shortestAtMs = -Infinity;
  #hasQueue = false;

  /** Time in which an answer is expected, in ms. */
  get timeoutMs(): number {
    return Math.max(timeoutMsMin, 2 * this.roundTripMs);
  }

  measure(tookMs: number, nowMs: number): void {
    const isFirst = this.#shortestMs === Infinity;
    this.roundTripMs += (tookMs - this.roundTripMs) / (isFirst ? 1 : 4);
    const ageMsMax = shortestAgeMax * Math.max(timeoutMsMin, this.roundTripMs);
    const isStale = nowMs - this.#shortestAtMs >= ageMsMax;
    if (tookMs <= this.#shortestMs || isStale) {
      this.#shortestMs = tookMs;
      this.#shortestAtMs = nowMs;
    }
    this.#hasQueue = tookMs > 1.5 * this.#shortestMs + jitterMs;
  }

  /** Adjusts the size after an acknowledgement. `queued` counts all segments that were unacknowledged or unsent. */
  adjust(acknowledged: number, lost: number, queued: number): void {
    const grows = queued >= this.size && !this.#hasQueue;
    const size = this.size + (grows ? acknowledged : 0) - shrinkPerLoss * lost;
    this.size = Math.max(windowMin, Math.min(windowMax, size));
  }

  /** Forgets what the link carried before a pause. The next round trip replaces the average. */
  restart(): void {
    this.#shortestMs = Infinity;
    this.size = windowAtFirst;
  }
}
