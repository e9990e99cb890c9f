/**
 * What viewers can ask about durable actors. They are in a database, so there are far too many for frames.
 *
 * @module
 */
import type { Logic } from "../../otp/mod.ts";
import type { ActorTimer, Json, SentEvent } from "./frame.ts";

export type DurableRequest =
  /** All types that the node hosts. Returns {@linkcode DurableType}s. */
  | { readonly what: "types" }
  /** Actors of a type, ordered by key. Returns {@linkcode DurableActor}s. */
  | {
    readonly what: "list";
    readonly type: string;
    readonly status?: DurableStatus | undefined;
    /** This state or one within it. */
    readonly value?: string | undefined;
    /** Beginning of the key. */
    readonly keyPrefix?: string | undefined;
    /** The last id of the page before. */
    readonly after?: string | undefined;
  }
  /** An actor with its latest steps. Returns {@linkcode DurableDetail}, or null. */
  | { readonly what: "actor"; readonly id: string }
  /** `preview` returns what an event would do. `send` returns null once it is stored. Both return `{ reason }` on failure. */
  | {
    readonly what: "preview" | "send";
    readonly id: string;
    readonly event: SentEvent;
  }
  /** Lets a parked actor continue, or deletes an actor. Returns null. */
  | { readonly what: "retry" | "delete"; readonly id: string };

export type DurableStatus = "active" | "done" | "parked";

export interface DurableType {
  readonly name: string;
  /** Key of its chart, as in `ActorRow.chart`. */
  readonly chart?: string;
  readonly counts: readonly {
    readonly status: DurableStatus;
    /** State value, such as `open.paying`. */
    readonly value: string;
    readonly count: number;
  }[];
}

export interface DurableActor {
  /** Type and key, such as `order/42`. */
  readonly id: string;
  readonly status: DurableStatus;
  readonly value: string;
  /** In ms since the Unix epoch. */
  readonly changedAtMs: number;
  /** When its next timer fires; 0 while it works. */
  readonly dueAtMs?: number;
  /** Why it is parked, or why it can't be loaded. */
  readonly reason?: string;
}

export interface DurableDetail extends DurableActor {
  /** Key of its chart, as in `ActorRow.chart`. */
  readonly chart?: string;
  /** Missing if it can't be loaded. */
  readonly context?: Json;
  /** The next first. */
  readonly timers: readonly ActorTimer[];
  /** The latest steps, the last one first. */
  readonly steps: readonly {
    readonly number: number;
    readonly atMs: number;
    readonly type: string;
    readonly payload?: Json;
    /** State value after it. */
    readonly value: string;
  }[];
}

/** Actors in one page of a list. */
export const durablePage = 50;

/** Answers requests about durable actors. */
export type DurableAnswers = (
  request: DurableRequest,
  chartOf: (logic: Logic) => string | undefined,
) => Promise<Json>;
