/**
 * Notices when a loop of asks keeps the event loop from running. An actor answers its own node in a microtask, so such a
 * loop gives timers and sockets no turn, and only the asks themselves can look at the time.
 *
 * The state belongs to the process, since all its nodes share one event loop.
 *
 * @module
 */
import { realMs } from "./clock.ts";
import { callersClock } from "./killable.ts";
import type { Clock } from "./world.ts";

/** How long asks may block the event loop before it gets a turn, in ms. */
const blockedMsMax = 1_000;

/** Reading the time for each ask would make asks measurably slower. */
const asksPerLook = 16;

/** The most that the time between two looks counts, in ms. More points to a computation or a debugger, not to asks. */
const gapMsMax = 500;

/** Shortest time between two probes, in ms. A probe is a callback that shows whether the event loop runs. */
const probeMs = 250;

/**
 * Taken before a test can replace it. A timer would not do: the fake timers of Bun capture every kind, and a captured
 * probe never returns. Browsers lack this function.
 */
const { setImmediate: inNextTurn } = globalThis as {
  readonly setImmediate?: (run: () => void) => unknown;
};

let asks = 0, lookedAtMs = 0;

/** For how long a probe has waited, in ms. Undefined if none waits. */
let blockedMs: number | undefined;

/** Whether asks have blocked the event loop for a second, and it hasn't run since. */
export function isBlocked(): boolean {
  return blockedMs !== undefined && blockedMs >= blockedMsMax;
}

/** Runs `task` once a blocked event loop has had its turn. */
export function afterBlock(task: () => void): void {
  inNextTurn!(task);
}

/** Counts an ask, or a read of a snapshot, that has ended. */
export function countAsk(): void {
  if (++asks < asksPerLook) return;
  asks = 0;
  const nowMs = realMs();
  if (nowMs === undefined || !inNextTurn || isBlocked()) return;
  const gapMs = nowMs - lookedAtMs;
  if (gapMs < probeMs) return;
  lookedAtMs = nowMs;
  if (blockedMs === undefined) {
    blockedMs = 0;
    inNextTurn(() => blockedMs = undefined);
  } else blockedMs += Math.min(gapMs, gapMsMax);
}

/** In a simulation, so many refusals at one moment count as a loop. Each further one then takes so long, in ms. */
const refusalsMax = 1_000, refusalMs = 10;

/**
 * Returns a function that passes a refusal on to its local caller: at once, or in a loop after timers have had a turn. A machine
 * that asks again does so within a step, where nothing may wait. Only refusals are held, so no `after` overtakes a success.
 *
 * A simulation must not depend on real time, so it counts them, but only while its clock advances and can fire a timer.
 */
export function refusalsOn(clock: Clock): (refuse: () => void) => void {
  const { isSystem } = clock.plain ?? clock;
  let count = 0, atMs = 0;
  return (refuse) => {
    if (isSystem && isBlocked()) return afterBlock(refuse);
    if (!clock.isAdvancing?.()) return refuse();
    const nowMs = clock.nowMs();
    count = nowMs === atMs ? count + 1 : 1;
    atMs = nowMs;
    if (count > refusalsMax) callersClock(clock).setTimeout(refuse, refusalMs);
    else refuse();
  };
}
