/**
 * What the detectors read of durable and saved actors.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";
import type { Waiter } from "../../xstate/postpone/counts.ts";

export interface Sources {
  readonly durable: {
    readonly source: DurableState | undefined;
    /** Counts the parked actors in the store, and passes the result to `Detectors.counted`. */
    refresh(): Promise<void>;
  };
  readonly keyed: {
    readonly saving: ByType<SavingState>;
    readonly parked: ByType<Parked>;
  };
}

type ByType<Value> = ReadonlyMap<string, () => Value>;

export interface DurableState {
  isStoreUp(): boolean;
  /** For each type, an actor for which alone the store fails or hangs. */
  blocked(): ReadonlyMap<string, string>;
  /** The work that may hang. */
  hanging(): readonly { type: string; work: string }[];
  /** For how long each queue has stood still, in ms, and whether any node has a slot for its work. */
  standing(): readonly (readonly [
    queue: string,
    ms: number,
    isServed: boolean,
  ])[];
  /** The types whose actors are overdue, and that no process on the store hosts. With `isElsewhere`, a connected node does. */
  unhosted(): readonly { type: string; isElsewhere: boolean }[];
  /** The types for which events are stuck in outboxes. */
  awaited(): readonly string[];
  /** Reads what a durable actor waits for, and never rejects. Undefined if this node doesn't host its type. */
  waiting(actor: string): Promise<Waiting> | undefined;
  /** Reads the postponed events in the row of a durable or saved actor. */
  postponed(actor: string): Promise<readonly Waiter[]>;
}

export interface SavingState {
  readonly everyMs: number;
  /** The age of the oldest change that the store lacks. */
  readonly unsavedMs: number;
  unsavable(): readonly Unsavable[];
  /** Whether an actor runs here, and none of its timers or work has failed. */
  hasRecovered(id: string): boolean;
}

/** A saved actor whose state isn't serializable, or is too large. */
export interface Unsavable {
  readonly actor: string;
  readonly reason: string;
}

export interface Parked {
  readonly parked: number;
  /** The last error of one of these actors. */
  readonly parkedBy?: string | undefined;
}
