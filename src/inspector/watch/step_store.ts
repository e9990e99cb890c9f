/**
 * Keeps the latest steps of actors as JSON, within limits for each actor and for all.
 *
 * @module
 */

/** Steps kept for each actor that is not selected. */
export const stepsMax = 64;

/** Steps kept for a selected actor: as many as a frame can have. */
export const selectedStepsMax = 200;

/** Size of an actor's steps, in characters. */
const actorCharsMax = 262_144;

/** Size of all steps, in characters. */
const totalCharsMax = 33_554_432;

/** The steps of one actor that a viewer doesn't have yet. */
export interface StepsAfter {
  /** Separated by commas. */
  readonly text: string;
  /** Steps that are not kept any more. */
  readonly missed: number;
  /** Number of steps so far. */
  readonly count: number;
}

export type Paths = Pick<ReadonlySet<string>, "has">;

interface Steps {
  readonly texts: string[];
  chars: number;
  /** Number of steps so far, including forgotten ones. */
  count: number;
}

export class StepStore {
  /** By path. The actor whose steps changed last is the last one. */
  readonly #actors = new Map<string, Steps>();
  #selected: Paths = new Set();
  #chars = 0;

  /** Keeps more steps for these paths. */
  select(paths: Paths): void {
    this.#selected = paths;
  }

  /** Adds steps after `skipped` ones that are only counted. */
  add(path: string, texts: readonly string[], skipped: number): void {
    const steps = this.#actors.get(path) ?? { texts: [], chars: 0, count: 0 };
    this.#actors.delete(path);
    this.#actors.set(path, steps);
    steps.count += skipped + texts.length;
    for (const text of texts) {
      steps.texts.push(text);
      this.#grow(steps, text.length);
    }
    const most = this.#selected.has(path) ? selectedStepsMax : stepsMax;
    while (steps.texts.length > most || steps.chars > actorCharsMax) {
      this.#grow(steps, -steps.texts.shift()!.length);
    }
    for (const [oldest, { chars }] of this.#actors) {
      if (this.#chars <= totalCharsMax) break;
      this.#chars -= chars;
      this.#actors.delete(oldest);
    }
  }

  /** The steps of an actor after the first `seen` ones. */
  after(path: string, seen: number): StepsAfter {
    const { texts, count } = this.#actors.get(path) ?? { texts: [], count: 0 };
    // If there were too many steps in all, those of this actor were forgotten and their count began anew.
    const fresh = seen > count ? count : count - seen;
    const shown = texts.slice(Math.max(0, texts.length - fresh));
    return { text: shown.join(","), missed: fresh - shown.length, count };
  }

  #grow(steps: Steps, chars: number): void {
    steps.chars += chars;
    this.#chars += chars;
  }
}
