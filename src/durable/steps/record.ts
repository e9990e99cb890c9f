/**
 * The entries in the journal of a function, and what they say about its steps.
 *
 * @module
 */

/**
 * The latest entry of a step applies. After `forgotten`, the step runs again with all of its attempts. Earlier releases take
 * any other kind for an outcome, so a note poses as a forgotten step without a name.
 */
export type Entry =
  | readonly [name: string, kind: Kind, value: unknown, about?: AboutFailure]
  | readonly [name: string, kind: "paused", pause: Pause, tried?: Tried]
  | readonly [name: string, kind: "forgotten", note?: Note];

export type Kind = "done" | "failed";

/** How often a step has failed, and the time of its next attempt by the wall clock. */
type Pause = readonly [failures: number, untilMs: number];

/** The failed attempts of a step. Earlier releases have stored only their number, and only with a pause. */
export interface Tried {
  readonly failures: number;
  /** The text of the latest error. */
  readonly reason?: string | undefined;
  /** How many its policy allows, unless there is no end. */
  readonly attempts?: number | undefined;
}

export interface AboutFailure extends Tried {
  /** Whether the copy of the error lacks something, such as its class. */
  readonly isLossy: boolean;
  /** Whether its policy has `attempts`, so that only an operator can give it more. */
  readonly isSpent: boolean;
}

export type Note =
  /** The function has called a step, and had got the outcomes among so many entries. */
  | { readonly called: string; readonly after: number }
  | Closing
  /** A retry repeats this step although calls have followed. `retried` is the id of a call of `retry({ step })`. */
  | { readonly step: string; readonly retried?: number }
  /** Only for operators: an attempt takes long. */
  | { readonly slow: Running };

/** The function has failed. */
export interface Closing {
  /** The failures that a retry repeats. */
  readonly open: readonly string[];
  /** The earliest of them that a call has followed. */
  readonly first?: string | undefined;
  /** The step whose error the function has thrown or wrapped. */
  readonly blamed?: string | undefined;
}

/** An attempt that is under way, with the failures before it. */
export interface Running extends Tried {
  readonly name: string;
  readonly sinceMs: number;
}

export interface Outcome {
  readonly name: string;
  readonly kind: Kind;
  readonly value: unknown;
  readonly about?: AboutFailure | undefined;
  /** Its place in the journal. Each run gets the outcomes in this order. */
  readonly at: number;
}

/** An earlier run had called this step before it got the outcome with the place `before`. */
export interface Call {
  readonly name: string;
  readonly before: number;
  /** Whether it has followed a failure that a retry has repeated since, so that it may come later now, or never. */
  readonly isLoose: boolean;
}

export function noted(note: Note): Entry {
  return ["", "forgotten", note];
}

/** Only `add` changes it. */
export class StepRecord {
  length = 0;
  /** In the order of the journal. */
  readonly outcomes: Map<string, Outcome> = new Map();
  /** Of the steps that have failed, and have attempts left. */
  readonly pauses: Map<string, Tried & { readonly untilMs: number }> =
    new Map();
  /** The failures that were forgotten, until their steps have a new entry. */
  readonly forgotten: Map<string, Outcome> = new Map();
  /** The attempts without an outcome that took long. Their run may be over. */
  readonly slow: Map<string, Running> = new Map();
  /** The calls that have a note. */
  readonly calls: Map<string, Call> = new Map();
  /** The ids of the calls of `retry({ step })` that are applied. */
  readonly retries: Set<number> = new Set();
  /** A note says that a step was called after the outcomes before this place. */
  answered = 0;
  /** Only if it is the last entry. */
  closing: Closing | undefined;
  /** The outcomes whose calls are loose. */
  readonly #loose = new Set<string>();

  /** Returns the place of the entry. */
  add(entry: Entry): number {
    const at = this.length++, [name] = entry, failure = this.failureOf(name);
    this.closing = undefined;
    if (name === "") {
      this.#addNote(entry[2] as Note);
      return at;
    }
    const { outcomes, pauses, forgotten, slow } = this;
    for (const known of [outcomes, pauses, forgotten, slow, this.#loose]) {
      known.delete(name);
    }
    if (entry[1] === "paused") {
      const [failures, untilMs] = entry[2];
      pauses.set(name, { ...entry[3], failures, untilMs });
    } else if (entry[1] !== "forgotten") {
      const [, kind, value, about] = entry;
      outcomes.set(name, { name, kind, value, about, at });
    } else if (failure) forgotten.set(name, failure);
    return at;
  }

  failureOf(name: string): Outcome | undefined {
    const outcome = this.outcomes.get(name);
    return outcome?.kind === "failed" ? outcome : undefined;
  }

  /** What a run must call to take the way of the earlier ones, in that order. */
  way(): Call[] {
    const ended = this.outcomes.values().map(({ name, at }) => (
      { name, before: at, isLoose: this.#loose.has(name) }
    ));
    return [...ended, ...this.calls.values()]
      .sort((a, b) => a.before - b.before);
  }

  #addNote(note: Note): void {
    if ("called" in note) {
      const { called: name, after: before } = note;
      this.calls.set(name, { name, before, isLoose: false });
      this.answered = Math.max(this.answered, before);
    } else if ("step" in note) {
      if (note.retried !== undefined) this.retries.add(note.retried);
      this.#loosenAfter(this.failureOf(note.step)?.at ?? Infinity);
    } else if ("open" in note) this.closing = note;
    else if ("slow" in note) this.slow.set(note.slow.name, note.slow);
  }

  #loosenAfter(place: number): void {
    for (const { name, at } of this.outcomes.values()) {
      if (at > place) this.#loose.add(name);
    }
    for (const { name, before } of this.calls.values()) {
      if (before > place) this.calls.set(name, { name, before, isLoose: true });
    }
  }
}
