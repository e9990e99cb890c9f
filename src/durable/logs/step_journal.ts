/**
 * The outcomes of the steps of one piece of work, in a log of its actor. Each is one entry, so the bytes grow linearly.
 *
 * @module
 */
import { STEPS_PREFIX } from "../format/logs.ts";
import type { ActorLogs } from "./actor_logs.ts";
import type { Pipe } from "./pipe.ts";
import type { Timers } from "./waits.ts";

/** The latest entry of a step applies. After `forgotten`, the step runs again with all of its attempts. */
type Entry = readonly [
  name: string,
  kind: Kind | "paused" | "forgotten",
  value?: unknown,
];

/** How often a step has failed, and the time of its next attempt by the wall clock. */
export type Pause = readonly [failures: number, untilMs: number];

type Kind = "done" | "failed";

export interface StepOutcome {
  readonly kind: Kind;
  readonly value: unknown;
}

export class StepJournal {
  readonly #pipe: Pipe;
  readonly #clock: Timers;
  /** The outcomes that this run has yet to get, in the order in which they were stored. */
  readonly #stored = new Map<string, StepOutcome>();
  /** Those of them that it has asked for. */
  readonly #asked = new Map<string, (outcome: StepOutcome) => void>();
  /** Of the steps that have failed, and have no outcome yet. */
  readonly #pauses = new Map<string, Pause>();
  /** The steps that have failed in an earlier run, and count as not run. */
  readonly #escaped = new Set<string>();
  #timer: unknown;

  private constructor(pipe: Pipe, clock: Timers, entries: readonly Entry[]) {
    this.#pipe = pipe;
    this.#clock = clock;
    for (const [name, kind, value] of entries) {
      this.#stored.delete(name);
      this.#pauses.delete(name);
      if (kind === "paused") this.#pauses.set(name, value as Pause);
      else if (kind === "forgotten") this.#escaped.add(name);
      else this.#stored.set(name, { kind, value });
    }
  }

  /** Reads what earlier runs have stored. Waits while the store fails, until the run has `ended`. */
  static async open(
    logs: ActorLogs,
    effectId: string,
    ended: AbortSignal,
  ): Promise<StepJournal> {
    const name = STEPS_PREFIX + effectId;
    const entries = await logs.reader<Entry>(name)
      .read({ timeoutMs: Infinity, signal: ended });
    return new StepJournal(
      logs.continuePipe(name, ended),
      logs.services.clock,
      entries.map(({ value }) => value),
    );
  }

  /**
   * Returns the stored outcome of a step, if there is one. Steps that run side by side end in their first order, so that
   * `Promise.race` has the same winner in each run.
   */
  replay(name: string): Promise<StepOutcome> | undefined {
    if (!this.#stored.has(name)) return undefined;
    return new Promise((resolve) => {
      this.#asked.set(name, resolve);
      this.#deliver(false);
    });
  }

  /** Resolves once the outcome is stored. `text` is its value, written by `encodeValue`. */
  store(name: string, kind: Kind, text: string): Promise<void> {
    this.#pauses.delete(name);
    return this.#pipe.write(`[${JSON.stringify(name)},"${kind}",${text}]`);
  }

  hasEscaped(name: string): boolean {
    return this.#escaped.has(name);
  }

  pauseOf(name: string): Pause | undefined {
    return this.#pauses.get(name);
  }

  /** Resolves once the pause is stored. */
  pause(name: string, pause: Pause): Promise<void> {
    this.#pauses.set(name, pause);
    return this.#pipe.write(JSON.stringify([name, "paused", pause]));
  }

  /** Resolves once these failed steps and all that pause count as not run, and all outcomes so far are stored. */
  forget(names: readonly string[]): Promise<void> {
    for (const name of [...names, ...this.#pauses.keys()]) {
      void this.#pipe.write(JSON.stringify([name, "forgotten"]));
    }
    return this.#pipe.flush();
  }

  /** The function may ask for an earlier outcome in a moment, or never, if its code has changed. So none waits for long. */
  #deliver(maySkip: boolean): void {
    for (const [name, outcome] of this.#stored) {
      const resolve = this.#asked.get(name);
      if (!resolve && (!maySkip || this.#asked.size === 0)) break;
      if (!resolve) continue;
      maySkip = false;
      this.#stored.delete(name);
      this.#asked.delete(name);
      resolve(outcome);
    }
    if (this.#asked.size === 0) return;
    this.#timer ??= this.#clock.setTimeout(() => {
      this.#timer = undefined;
      this.#deliver(true);
    }, 0);
  }
}
