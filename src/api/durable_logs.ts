/**
 * Logs: lists of entries that a durable actor keeps beside its state.
 *
 * @module
 */
import type { AskOptions } from "./actors.ts";

/** An entry of a log. */
export interface LogEntry<Value = unknown> {
  /** One more than that of the entry before. It never starts again, even if the log is emptied or its actor deleted. */
  readonly n: number;
  readonly value: Value;
  /** On the first entry of a `pipe`. The entries before it are gone, and a reader should drop them too. */
  readonly isFirst?: true;
}

/** Which entries to read; all by default. The default of `timeoutMs` is 10,000. */
export interface LogRange extends AskOptions {
  /** Only entries with a higher `n`. */
  readonly after?: number | undefined;
  /** Only entries with a lower `n`. */
  readonly before?: number | undefined;
  /** At most so many: the oldest, or the newest if there is a `before` and no `after`. */
  readonly limit?: number | undefined;
  /** Only the newest so many. */
  readonly last?: number | undefined;
}

/** Where to start following a log; at its oldest entry by default. */
export interface FollowOptions extends Pick<LogRange, "after" | "last"> {
  /** Ends the iteration, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /**
   * For a log with `pipedBy`: follows the run of that work which is the latest when the loop begins, and returns after its
   * last entry if it has succeeded. Otherwise it throws an `ActorError` whose code says why.
   */
  readonly untilEnd?: boolean | undefined;
}

/** A log of an actor. Reading it neither creates nor loads the actor, and a log that was never written is empty. */
export interface Log<Value = unknown> {
  /** Resolves to stored entries, the oldest first. */
  read(range?: LogRange): Promise<LogEntry<Value>[]>;
  /**
   * Yields the stored entries and then each new one, in order and once. It outlasts fail-overs and outages of the store. Only
   * if the database has gone back in time, an `n` can come again: that entry replaces the earlier one and all after it.
   */
  follow(options?: FollowOptions): AsyncGenerator<LogEntry<Value>, void, void>;
}

/** A log as the work of its actor sees it. */
export interface OwnLog<Value = unknown> extends Log<Value> {
  /**
   * Empties the log, and stores each value of `source` without a step of the machine. Resolves once all are stored.
   *
   * @throws What `source` throws, after storing the values before.
   * @throws {Error} As soon as the work is stopped, and if the log has another pipe or entries from `append`.
   */
  pipe(source: AsyncIterable<Value> | Iterable<Value>): Promise<void>;
}

/** What the handle of a durable actor has in addition if its `ByKey` declares logs. */
export interface WithLogs<Logs> {
  /** The log with this name. */
  log<Name extends keyof Logs & string>(name: Name): Log<Logs[Name]>;
}

/** How a log is stored. */
export interface LogPolicy {
  /** How many of the newest entries stay; all by default. */
  readonly keep?: number;
  /**
   * The name of the work that pipes to the log. The step that asks for that work empties the log, and the step that ends it
   * records how, for `untilEnd`. Upgrade all replicas before you set it.
   */
  readonly pipedBy?: string;
}
