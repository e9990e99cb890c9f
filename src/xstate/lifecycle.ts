/**
 * The history of an actor system: starts, ends, crashes with their causes, restarts, supervisors that gave up, and events
 * that people sent.
 * Reports each event to listeners, and keeps the latest ones.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";
import { callSafely } from "./rejections.ts";
import { largeBytes } from "./sizes.ts";
import { releaseFrames, summaryOf } from "./stored_errors.ts";

/**
 * Reports that an actor has started, stopped, completed, crashed or restarted.
 *
 * An actor's cleanup code can throw, for example the `[Symbol.dispose]` of a resource from `fromPort`. You then get two
 * events: one for the actor's end, and a `crashed` event with the cleanup's error.
 */
export type LifecycleEvent = LifecycleMark & LifecycleNotification;

/** Advanced. A lifecycle event without `sequence` and `atMs`, which `Lifecycle.record` adds. */
export type LifecycleNotification =
  & { readonly path: string }
  & (
    | { readonly type: "started" | "stopped" | "completed" }
    | { readonly type: "crashed"; readonly error: unknown }
    | GaveUp
    | {
      readonly type: "restarted";
      readonly restarts: number;
      /**
       * The paths of up to 100 siblings that restart together with this actor, because of the supervisor's strategy. The
       * field is absent if there are none.
       */
      readonly siblings?: readonly string[];
    }
    | EventSent
  );

/**
 * Reports that a restart limit (the option `intensity`) was exceeded. A supervisor or pool that exceeds its `intensity`
 * crashes. A child that exceeds an `intensity` of its own restarts after a delay.
 */
export interface GaveUp {
  readonly type: "gave_up";
  readonly error: unknown;
  /** How long the child waits before it restarts, in ms. It is set only if a child has exceeded its own `intensity`. */
  readonly restartInMs?: number;
}

/** Advanced. Reports that someone used the inspector to send an event to an actor. */
export interface EventSent {
  readonly type: "event_sent";
  /** The `type` of the event that was sent to the actor, such as `press`. */
  readonly event: string;
}

/** Fields of every lifecycle event. */
export interface LifecycleMark {
  /** The event's position in the history of its actor system. Positions start at 1 and have no gaps. */
  readonly sequence: number;
  /** When the event happened, in ms since the Unix epoch. */
  readonly atMs: number;
  /** The actor's path in the tree, such as `topologies/gossip/socket`. */
  readonly path: string;
}

/**
 * A listener for `Lifecycle.subscribe`. It receives each lifecycle event, and the actor that the event is about. The
 * event `started` arrives before the actor's first actions run, so the listener can subscribe to the actor without
 * missing an emitted event.
 */
export type LifecycleListener = (event: LifecycleEvent, ref: AnyRef) => void;

/**
 * Advanced. How many `started`, `stopped`, `completed` and `event_sent` events a {@linkcode Lifecycle} keeps in total.
 * It drops the oldest first.
 */
export const routineEventsMax = 1_024;

/**
 * Advanced. How many `crashed`, `restarted` and `gave_up` events a {@linkcode Lifecycle} keeps in total. Events of other
 * types never displace them.
 */
export const troubleEventsMax = 1_024;

/** Limit of the large errors that are stored whole, beside the latest one. Older ones become summaries. */
const largeErrorBytesMax = 8 * 1_048_576;

type Failed = Extract<LifecycleEvent, { readonly error: unknown }>;

/**
 * The history of one actor system: every start, stop, completion, crash and restart. Get it as `tree.lifecycle`, or with
 * `lifecycle(ref)` if you have no tree.
 *
 * Listeners run synchronously, while XState is still handling the event that caused the report.
 */
export class Lifecycle {
  #sequence = 0;
  /** Returns the monotonic time of the actor system's clock, in ms. */
  readonly nowMs: () => number;
  readonly #wallMs: () => number;
  // Two ring buffers, and the number of events that each has taken.
  readonly #routine: LifecycleEvent[] = [];
  readonly #trouble: LifecycleEvent[] = [];
  #routineCount = 0;
  #troubleCount = 0;
  readonly #troubles = new Troubles();
  #largeErrors: { event: Failed; bytes: number }[] = [];
  readonly #listeners = new Set<LifecycleListener>();
  /** Called with the error when a listener throws. The listener stays subscribed. The default function prints the error. */
  listenerFailed: (error: unknown) => void = printError;

  /** Creates an empty history. `nowMs` returns monotonic time, and `wallMs` returns the timestamps for events. */
  constructor(nowMs: () => number, wallMs: () => number = nowMs) {
    this.nowMs = nowMs;
    this.#wallMs = wallMs;
  }

  /**
   * Returns the recent lifecycle events, oldest first. The history keeps the last 1,024 starts and stops. It separately
   * keeps the last 1,024 crashes and restarts, so that many short-lived actors can't push a crash out of the history.
   *
   * To limit memory, the history keeps only about 8 MiB of large errors (those over 64 KiB). Beyond that, the oldest
   * large errors are replaced by a short summary of their name, message, stack, code, status and cause.
   */
  recent(): readonly LifecycleEvent[] {
    return [...this.#routine, ...this.#trouble]
      .sort((a, b) => a.sequence - b.sequence);
  }

  /**
   * Returns how often the actor at `path` has restarted, and its latest crash, even if `recent()` no longer has those
   * events. The history remembers the 4,096 paths that crashed or restarted most recently.
   */
  troubleOf(path: string): Trouble {
    return this.#troubles.of(path);
  }

  /** The number of lifecycle events so far, including those that `recent()` no longer returns. */
  get count(): number {
    return this.#sequence;
  }

  /**
   * Calls `listener` for each new lifecycle event. Returns a function that unsubscribes.
   *
   * If a listener causes a second event, that event is reported at once, so other listeners may get it before the first.
   * Compare the events' `sequence` to find their true order.
   */
  subscribe(listener: LifecycleListener): (() => void) & Disposable {
    // The same function may subscribe again.
    const own: LifecycleListener = (event, ref) => listener(event, ref);
    this.#listeners.add(own);
    const stop = (): void => void this.#listeners.delete(own);
    return Object.assign(stop, { [Symbol.dispose]: stop });
  }

  /**
   * Adds an event to the history, and passes it to the listeners. This method is meant only for Rookery's supervision code
   * and the inspector.
   */
  record(notification: LifecycleNotification, ref: AnyRef): void {
    const event: LifecycleEvent = {
      ...notification,
      sequence: ++this.#sequence,
      atMs: this.#wallMs(),
    };
    if (isTrouble(event)) {
      this.#trouble[this.#troubleCount++ % troubleEventsMax] = event;
    } else this.#routine[this.#routineCount++ % routineEventsMax] = event;
    this.#troubles.note(event);
    if ("error" in event) this.#limitErrors(event);
    for (const listener of this.#listeners) {
      // An error in a listener must not crash the actor that the event is about.
      callSafely(() => listener(event, ref), this.listenerFailed);
    }
  }

  #limitErrors(latest: Failed): void {
    const bytes = releaseFrames(latest.error);
    if (bytes < largeBytes) return;
    // The newest come first.
    let room = largeErrorBytesMax;
    this.#largeErrors = this.#largeErrors.filter(({ event, bytes }) => {
      room -= bytes;
      if (room >= 0) return true;
      const error = summaryOf(event.error);
      const at = this.#trouble.indexOf(event);
      if (at >= 0) this.#trouble[at] = { ...event, error };
      this.#troubles.replaceError(event, error);
      return false;
    });
    this.#largeErrors.unshift({ event: latest, bytes });
  }
}

/** Outside a node, there are no events that could report an error. */
export function printError(error: unknown): void {
  console.error("rookery:", error);
}

function isTrouble({ type }: LifecycleEvent): boolean {
  return type === "crashed" || type === "restarted" || type === "gave_up";
}

/** Limit of stored paths. Beyond it, the path with the oldest trouble is forgotten. */
export const pathsMax = 4_096;

/** The restart count and the latest crash of the actor at one path in the supervision tree. */
export interface Trouble {
  readonly restarts: number;
  /** The latest crash. */
  readonly lastCrash?: {
    /** When the actor crashed, in ms since the Unix epoch. */
    readonly atMs: number;
    readonly error: unknown;
  };
}

const none: Trouble = { restarts: 0 };

/** Stores crashes and restarts by path. */
export class Troubles {
  readonly #byPath = new Map<string, Trouble>();

  of(path: string): Trouble {
    return this.#byPath.get(path) ?? none;
  }

  /** Adds an event if it is a crash or a restart. */
  note(event: LifecycleEvent): void {
    const { path, atMs } = event;
    if (event.type === "crashed") {
      this.#change(path, { lastCrash: { atMs, error: event.error } });
    }
    if (event.type !== "restarted") return;
    for (const each of [...event.siblings ?? [], path]) {
      this.#change(each, { restarts: this.of(each).restarts + 1 });
    }
  }

  replaceError({ path, atMs, error: old }: Failed, error: unknown): void {
    const { restarts, lastCrash } = this.of(path);
    // The path may have crashed again since.
    if (lastCrash?.atMs !== atMs || lastCrash.error !== old) return;
    this.#byPath.set(path, { restarts, lastCrash: { atMs, error } });
  }

  #change(path: string, change: Partial<Trouble>): void {
    const before = this.of(path);
    // Moves the path to the end, so that the first one has the oldest trouble.
    this.#byPath.delete(path);
    this.#byPath.set(path, { ...before, ...change });
    if (this.#byPath.size <= pathsMax) return;
    const [oldest] = this.#byPath.keys();
    this.#byPath.delete(oldest!);
  }
}
