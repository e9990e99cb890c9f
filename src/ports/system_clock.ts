/**
 * The system's clocks as they are, for the client, whose bundle must stay small. Nodes and servers use `clock.ts`.
 *
 * @module
 */

import type { Clock } from "./world.ts";

/** With a longer delay, a platform timer fires at once. */
export const DELAY_MS_MAX = 2 ** 31 - 1;

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: (atMs) =>
    atMs === undefined ? Date.now() : Date.now() - performance.now() + atMs,
  setTimeout: (fire, delayMs) =>
    setTimeout(fire, Math.min(delayMs, DELAY_MS_MAX)),
  clearTimeout: (timer) => clearTimeout(timer),
};
