/**
 * Starts the root of a supervision tree and reports its end.
 *
 * @module
 */
import { createActor } from "xstate";
import { type Lifecycle, printError } from "../xstate/lifecycle.ts";
import type { AnyRef, Logic } from "../xstate/logic.ts";
import { adopt, terminate } from "../xstate/system.ts";

/** Options for {@linkcode startTree}. */
export interface TreeOptions {
  /** The root's id; default `root`. */
  readonly id?: string;
  readonly input?: unknown;
  /** Provides time and timers for the whole tree; default the real clock. */
  readonly clock?: TreeClock;
}

/** An XState clock that also returns the time. */
export interface TreeClock {
  /** Monotonic time, in ms. */
  nowMs(): number;
  /** Returns the timestamp for lifecycle events, in ms since the Unix epoch. Default: `Date.now()`. */
  wallMs?(): number;
  /** Calls `fire` once after `delayMs`. Returns a timer for `clearTimeout`. */
  // deno-lint-ignore no-explicit-any
  setTimeout(fire: (...args: any[]) => void, delayMs: number): any;
  /** Cancels a timer that this clock's `setTimeout` has returned. */
  // deno-lint-ignore no-explicit-any
  clearTimeout(timer: any): void;
}

/** A running supervision tree, as {@linkcode startTree} returns it. */
export interface Tree extends Disposable {
  readonly root: AnyRef;
  /** The history of the starts, stops, crashes and restarts of the tree's actors. */
  readonly lifecycle: Lifecycle;
  /**
   * Resolves after `stop`, or when the root completes. If the root crashes, the promise rejects with the root's error,
   * whose `cause` chain leads to the first crash. That error is printed if your program hasn't accessed `closed` before
   * the crash.
   */
  readonly closed: Promise<void>;
  /** Stops all actors, newest first. Safe to call twice. */
  stop(): void;
}

/**
 * Starts `logic`, usually a supervisor, as the root actor of a new supervision tree.
 *
 * You can also start a supervisor, a pool or a port without `startTree`: pass it to `createActor`, or use it anywhere in your
 * own actor system. Rookery then reports lifecycle events for all actors of that system. In that case, subscribe to the root
 * with an `error` observer, or XState ends your program when the root crashes.
 *
 * If the root's `clock` has `nowMs()`, supervisors use it to measure their restart `intensity`. If the clock has
 * `wallMs()`, that method provides the timestamps of lifecycle events.
 */
export function startTree(
  // deno-lint-ignore no-explicit-any
  logic: Logic<any, any>,
  { id = "root", input, clock }: TreeOptions = {},
): Tree {
  const root = createActor(logic, {
    id,
    ...(input !== undefined && { input }),
    ...(clock && { clock }),
  });
  const lifecycle = adopt(root);
  const closed = new Promise<void>((resolve, reject) => {
    root.subscribe({ error: reject, complete: resolve });
  });
  let isRead = false;
  closed.catch((error) => {
    if (!isRead) printError(error);
  });
  root.start();
  return {
    root,
    lifecycle,
    get closed(): Promise<void> {
      isRead = true;
      return closed;
    },
    stop: () => terminate(root),
    [Symbol.dispose]: () => terminate(root),
  };
}
