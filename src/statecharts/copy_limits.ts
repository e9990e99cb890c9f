/**
 * Decides how much of a context is copied before a step. Only a copy shows a `NaN` that the step makes in place, but
 * copying a large context takes far longer than the step.
 *
 * @module
 */
import type { Clock } from "../ports/world.ts";
import { ContextNotes, NOTED_MAX } from "./context_notes.ts";

/** How many values of large contexts a saved actor copies per ms for one type of event, and for how long it saves those up. */
const VALUES_PER_MS = 5, SAVED_UP_MS = 20_000;

/** Limit of the values in one such copy. */
const COPIED_MAX = 1_000_000;

/** Further types share one rate, since callers can make up types. */
const TYPES_MAX = 256;

/** How a `NaN` ends in a stored text, and what comes before that. */
const NAN_END = 'NaN"}', NAN_START = '{"$":"number","is":"';

/** `kind` stands for a machine and a type of event. */
export interface CopyLimit {
  copy(context: unknown, kind: string): ContextNotes;
  /** Takes that copy after its step. */
  stepped?(notes: ContextNotes, kind: string): void;
  stored?(): void;
}

interface Rate {
  /** When the rate will have covered the copies so far. */
  coveredAtMs: number;
  /** Whether a step has made a change in place. */
  hasChanged: boolean;
}

/**
 * For a saved actor, which answers before it saves. It copies whole contexts as long as it stays within a rate. Each kind
 * of step has its own, so that a frequent one leaves the others checked. One that changes the context in place starts
 * afresh with each save, which encodes all values anyway.
 */
export class CopyRate implements CopyLimit {
  readonly #clock: Clock;
  #rates: Map<string, Rate> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  copy(context: unknown, kind: string): ContextNotes {
    const outer = new ContextNotes(context, NOTED_MAX);
    if (!outer.isPartial) return outer;
    const rate = this.#rateOf(kind), nowMs = this.#clock.nowMs();
    const fromMs = Math.max(rate.coveredAtMs, nowMs - SAVED_UP_MS);
    if (fromMs > nowMs) return outer;
    const whole = new ContextNotes(context, COPIED_MAX);
    rate.coveredAtMs = fromMs + whole.size / VALUES_PER_MS;
    return whole;
  }

  stepped(notes: ContextNotes, kind: string): void {
    if (notes.size > NOTED_MAX) {
      this.#rateOf(kind).hasChanged ||= notes.hasChanges;
    }
  }

  stored(): void {
    for (const rate of this.#rates?.values() ?? []) {
      if (rate.hasChanged) rate.coveredAtMs = -Infinity;
    }
  }

  #rateOf(kind: string): Rate {
    const rates = this.#rates ??= new Map<string, Rate>();
    const key = rates.size < TYPES_MAX || rates.has(kind) ? kind : "";
    const rate = rates.get(key) ??
      { coveredAtMs: -Infinity, hasChanged: false };
    rates.set(key, rate);
    return rate;
  }
}

/** For a durable actor, which can take a turn again. It copies whole contexts only then, if the turn's text has a new `NaN`. */
export class TurnCopies implements CopyLimit {
  #room = NOTED_MAX;
  /** Whether a step since the latest append has had only the outer values copied. */
  #isPartial = false;

  copy(context: unknown): ContextNotes {
    const notes = new ContextNotes(context, this.#room);
    this.#isPartial ||= notes.isPartial && this.#room === NOTED_MAX;
    return notes;
  }

  /** Whether the text to be stored has a `NaN` that a step may have made unseen. */
  hidesNaN(stored = "", next = ""): boolean {
    return this.#isPartial && next.includes(NAN_END) &&
      namesOfNaN(next) !== namesOfNaN(stored);
  }

  /** Lasts until the next append. A state has fewer values than bytes. */
  copyAll(stateBytesMax: number): void {
    this.#room = stateBytesMax;
  }

  accepted(): void {
    this.#room = NOTED_MAX;
    this.#isPartial = false;
  }
}

/** Lists the name before each `NaN`. A mere count would miss a turn that ends one `NaN`, and makes another. */
function namesOfNaN(text: string): string {
  return text.split(NAN_END).slice(0, -1).map((before) => {
    const end = before.lastIndexOf('"', before.length - NAN_START.length - 1);
    return `${before.slice(before.lastIndexOf('"', end - 1), end)},`;
  }).join("");
}
