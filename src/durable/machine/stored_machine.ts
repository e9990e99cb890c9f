/**
 * The state of a durable actor's machine, as plain data.
 *
 * @module
 */
import type { AnyEvent } from "./xstate_internals.ts";

/** A pending timer. `from` and `to` are paths of actors, such as `/child`; `to` may also be an actor elsewhere. */
export interface StoredTimer {
  readonly id: string;
  readonly from: string;
  readonly to: string | object;
  readonly event: AnyEvent;
  /** By the wall clock, in ms. */
  readonly dueAtMs: number;
}

/** The state of an actor with all its children, as plain data. */
export interface StoredMachine {
  readonly snapshot: unknown;
  readonly timers: readonly StoredTimer[];
  /** The numbers of running effects, by path. */
  readonly running: Readonly<Record<string, number>>;
  readonly lastNumber: number;
}
