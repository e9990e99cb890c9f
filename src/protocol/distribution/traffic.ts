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
  ticksReceived = 0;
  framesIn = 0;
  framesOut = 0;
  bytesIn = 0;
  /** Includes bytes that wait to be sent. */
  bytesOut = 0;

  /** Silence counts from `nowMs`. */
  constructor(nowMs: number) {
    this.receivedAtMs = nowMs;
    this.sentAtMs = nowMs;
  }
}

export type Due =
  /** Send a keep-alive. */
  | "tick"
  /** Nothing has arrived for too long: close the connection. */
  | "silence";

/** Silence after which a Rookery node gets a keep-alive, in ms, and after which it counts as down. */
const ROOKERY_QUIET_MS = 500, ROOKERY_SILENT_MS = 3_500;

/**
 * What is due at `nowMs`, as in OTP. Since the peer's tick time is unknown, the port also answers everything that the
 * peer sends.
 */
export function dueOn(
  { receivedAtMs, sentAtMs }: Traffic,
  nowMs: number,
  ticktimeMs: number,
  silentMs = ticktimeMs,
): Due | undefined {
  if (nowMs - receivedAtMs >= silentMs) return "silence";
  return nowMs - sentAtMs >= ticktimeMs / 4 ? "tick" : undefined;
}

/**
 * What is due for a Rookery node. It answers keep-alives at once, so this node needn't wait for the tick time to notice
 * that a host has vanished. With a check each second, it takes less than 5 s.
 */
export function dueOnRookery(
  { receivedAtMs }: Traffic,
  nowMs: number,
): Due | undefined {
  const silentMs = nowMs - receivedAtMs;
  if (silentMs >= ROOKERY_SILENT_MS) return "silence";
  return silentMs >= ROOKERY_QUIET_MS ? "tick" : undefined;
}
