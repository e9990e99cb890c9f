/**
 * Makes a run independent of real time, so that Callgrind's slow-down changes nothing in it.
 *
 * @module
 */
import { setImmediate } from "node:timers";
import pg from "pg";

export interface StillTime {
  advance(ms: number): void;
  /** Fires the timers that are due. */
  fireTimers(): void;
}

/** A run is too short for timers with a longer delay, in ms. */
const delayMsMax = 4_000;

/** A delay that never ends, in ms. */
const neverMs = 1e9;

/** Stops the clocks. They are still read, and Node's own timers still set and cleared, since that is part of the cost. */
export function stopTime(): StillTime {
  const { setTimeout: set, clearTimeout: clear } = globalThis;
  const read = performance.now.bind(performance);
  const { now } = Date;
  const startMs = now();
  type Timer = ReturnType<typeof set>;
  const pending = new Map<Timer, { dueMs: number; fire: () => void }>();
  let atMs = 0;
  performance.now = () => (read(), atMs);
  Date.now = () => (now(), startMs + Math.floor(atMs));
  AbortSignal.timeout = () => new AbortController().signal;
  Object.assign(globalThis, {
    setInterval: () => set(() => {}, neverMs),
    clearTimeout: (timer: Timer) => (pending.delete(timer), clear(timer)),
    setTimeout(fire: () => void, ms = 0): Timer {
      // Node keeps a list of timers for each delay.
      const timer = set(fire, neverMs + Math.min(Math.ceil(ms), neverMs));
      if (ms <= delayMsMax) pending.set(timer, { dueMs: atMs + ms, fire });
      return timer;
    },
  });
  return {
    advance: (ms) => void (atMs += ms),
    fireTimers(): void {
      for (const [timer, { dueMs, fire }] of [...pending]) {
        if (dueMs > atMs || !pending.has(timer)) continue;
        clearTimeout(timer);
        fire();
      }
    },
  };
}

type Callback = (error: unknown, result?: unknown) => void;

/** Sends a statement only when the one before is answered, so that each run groups its writes in the same way. */
export function takeTurns(between: () => void): void {
  const { query } = pg.Client.prototype;
  const waiting: (() => void)[] = [];
  const next = (): void => {
    between();
    waiting.shift();
    waiting[0]?.();
  };
  pg.Client.prototype.query = function (
    statement: unknown,
    values: unknown,
    callback?: Callback,
  ): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers();
    const answered: Callback = (error, result) => {
      setImmediate(next);
      if (callback) callback(error, result);
      else if (error) reject(error);
      else resolve(result);
    };
    const send = (): void => query.call(this, statement, values, answered);
    if (waiting.push(send) === 1) send();
    return promise;
  };
}
