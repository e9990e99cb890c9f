/**
 * Lets operators see which steps run. The replica that runs a function knows them all. Others read the journal, which gets a
 * note only for a slow attempt, so that a quick step costs one write.
 *
 * @module
 */
import { perProcess } from "../../xstate/per_process.ts";
import type { Timers } from "../../ports/in_time.ts";
import type { LogAccess } from "../store/log_access.ts";
import type { Journal } from "./journal.ts";
import { noted, type Running, type StepRecord, type Tried } from "./record.ts";

/** Time after which an attempt gets its note, in ms. */
const SLOW_MS = 2_000;

/** By the logs of a replica, and by effect id. */
const shown: WeakMap<LogAccess, Map<string, RunningSteps>> = perProcess(
  "runningSteps",
  new WeakMap(),
);

/** Undefined unless the replica with these logs runs the function. */
export function runningOn(
  logs: LogAccess,
  effectId: string,
): RunningSteps | undefined {
  return shown.get(logs)?.get(effectId);
}

export interface RunningParts {
  readonly journal: Journal;
  readonly clock: Timers;
  wallMs(): number;
  /** The store has refused a note. */
  failed(error: unknown): void;
}

export class RunningSteps {
  readonly #parts: RunningParts;
  readonly #all = new Map<string, Running>();
  /** Those without a note. One timer serves them all, since most steps end before it fires. */
  readonly #unnoted = new Set<Running>();
  #timer: unknown;
  #hide: (() => void) | undefined;

  constructor(parts: RunningParts) {
    this.#parts = parts;
  }

  get record(): StepRecord {
    return this.#parts.journal.record;
  }

  /** By name, the oldest first. */
  get all(): ReadonlyMap<string, Running> {
    return this.#all;
  }

  /** Lets `runningOn` find it, and notes slow attempts, until it is closed. */
  show(logs: LogAccess, effectId: string): void {
    const all = shown.get(logs) ?? new Map<string, RunningSteps>();
    shown.set(logs, all.set(effectId, this));
    this.#hide = () => all.get(effectId) === this && all.delete(effectId);
  }

  add(name: string, tried: Tried): void {
    if (!this.#hide) return;
    const { clock, wallMs } = this.#parts;
    const running = { ...tried, name, sinceMs: Math.floor(wallMs()) };
    this.#all.set(name, running);
    this.#unnoted.add(running);
    this.#timer ??= clock.setTimeout(this.#noteSlow, SLOW_MS);
  }

  delete(name: string): void {
    this.#unnoted.delete(this.#all.get(name)!);
    this.#all.delete(name);
  }

  close(): void {
    if (this.#timer !== undefined) this.#parts.clock.clearTimeout(this.#timer);
    this.#hide?.();
    this.#hide = undefined;
  }

  readonly #noteSlow = (): void => {
    const { journal, clock, wallMs, failed } = this.#parts;
    this.#timer = undefined;
    for (const slow of this.#unnoted) {
      const leftMs = Math.min(slow.sinceMs + SLOW_MS - wallMs(), SLOW_MS);
      if (leftMs > 0) {
        this.#timer = clock.setTimeout(this.#noteSlow, leftMs);
        return;
      }
      this.#unnoted.delete(slow);
      journal.write([noted({ slow })]).catch(failed);
    }
  };
}
