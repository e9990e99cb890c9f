/**
 * Counts the traffic of a connection, and decides when a keep-alive is due or the peer has been silent for too long.
 *
 * @module
 */

/** Time between checks of the connections, in ms. Silence is noticed up to this much late. */
export const sweepMs = 1_000;

/**
 * Traffic of a connection. The port updates it in place, since an event for each frame would cost more than the frame.
 */
export class Traffic {
  /** When data last arrived, in ms. */
  receivedAtMs: number;
  /** When data was last sent, in ms. */
  sentAtMs: number;
  /** Whether received messages wait to be handled. */
  isBehind = false;
  ticksReceived = 0;
  framesIn = 0;
  framesOut = 0;
  bytesIn = 0;
  /** Includes bytes that wait to be sent. */
  bytesOut = 0;
  /** `receivedAtMs` at the latest check, and the silence counted since then. */
  #silence = { sinceMs: NaN, ms: 0 };

  /** Silence counts from `nowMs`. */
  constructor(nowMs: number) {
    this.receivedAtMs = nowMs;
    this.sentAtMs = nowMs;
  }

  /**
   * Returns how long the peer has been silent, in ms. Call it at each check. A late check counts as a punctual one: this
   * node was stalled, and may not have read what the peer has sent. For the same reason, there is no silence while this
   * node is behind.
   */
  countSilence(nowMs: number): number {
    const { receivedAtMs: sinceMs, isBehind } = this;
    const beforeMs = this.#silence.sinceMs === sinceMs ? this.#silence.ms : 0;
    const ms = isBehind ? 0 : Math.min(nowMs - sinceMs, beforeMs + sweepMs);
    this.#silence = { sinceMs, ms };
    return ms;
  }
}

export type Due =
  /** Send a keep-alive. */
  | "tick"
  /** Nothing has arrived for too long: close the connection. */
  | "silence";

/** Silence after which a Rookery node gets a keep-alive, in ms. */
const ROOKERY_QUIET_MS = 500;

/**
 * What is due at a check, as in OTP. Since the peer's tick time is unknown, the port also answers everything that the
 * peer sends.
 */
export function dueOn(
  traffic: Traffic,
  nowMs: number,
  ticktimeMs: number,
  silentMsMax = ticktimeMs,
): Due | undefined {
  if (traffic.countSilence(nowMs) >= silentMsMax) return "silence";
  return nowMs - traffic.sentAtMs >= ticktimeMs / 4 ? "tick" : undefined;
}

/**
 * What is due at a check for a Rookery node. It answers keep-alives at once, so this node needn't wait for the tick time
 * to notice that a host has vanished. Their rate doesn't depend on `silentMsMax`, so nodes with different limits work
 * together. A node that is behind may not have read the peer's keep-alives, and so sends its own.
 */
export function dueOnRookery(
  traffic: Traffic,
  nowMs: number,
  silentMsMax: number,
): Due | undefined {
  if (traffic.countSilence(nowMs) >= silentMsMax) return "silence";
  const { receivedAtMs, sentAtMs, isBehind } = traffic;
  const quietSinceMs = isBehind ? sentAtMs : receivedAtMs;
  return nowMs - quietSinceMs >= ROOKERY_QUIET_MS ? "tick" : undefined;
}
