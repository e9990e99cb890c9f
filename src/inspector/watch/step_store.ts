/**
 * Keeps the latest steps of actors as JSON, within limits for each actor and for all.
 *
 * @module
 */
import { stateText, type Step } from "./frame.ts";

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

interface KeptStep {
  /** As JSON. */
  readonly text: string;
  /** Among all steps of its actor, from 1. */
  readonly place: number;
  /** The active states afterwards. */
  readonly state: string;
  /** Steps of a kind repeat each other: they have the same event, and stay in the same states. */
  readonly kind: string | undefined;
}

interface Steps {
  readonly kept: KeptStep[];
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
  add(path: string, added: readonly Step[], skipped: number): void {
    const steps = this.#actors.get(path) ?? { kept: [], chars: 0, count: 0 };
    this.#actors.delete(path);
    this.#actors.set(path, steps);
    const { kept, count: before } = steps;
    steps.count += skipped;
    for (const step of added) {
      const text = JSON.stringify(step), state = stateText(step.value ?? "");
      const stays = step.crash === undefined && state === kept.at(-1)?.state;
      const kind = stays ? `${step.type}\n${state}` : undefined;
      kept.push({ text, place: ++steps.count, state, kind });
      this.#grow(steps, text.length);
    }
    const most = this.#selected.has(path) ? selectedStepsMax : stepsMax;
    while (kept.length > most || steps.chars > actorCharsMax) {
      const [dropped] = kept.splice(leastWorth(kept, before), 1);
      this.#grow(steps, -dropped!.text.length);
    }
    for (const [oldest, { chars }] of this.#actors) {
      if (this.#chars <= totalCharsMax) break;
      this.#chars -= chars;
      this.#actors.delete(oldest);
    }
  }

  /** The steps of an actor after the first `seen` ones. */
  after(path: string, seen: number): StepsAfter {
    const { kept, count } = this.#actors.get(path) ?? { kept: [], count: 0 };
    // If there were too many steps in all, those of this actor were forgotten and their count began anew.
    const fresh = seen > count ? count : count - seen;
    const shown = kept.filter(({ place }) => place > count - fresh).map((
      { text },
    ) => text);
    return { text: shown.join(","), missed: fresh - shown.length, count };
  }

  #grow(steps: Steps, chars: number): void {
    steps.chars += chars;
    this.#chars += chars;
  }
}

/**
 * Index of the step to forget: the oldest, unless one in the older half is repeated by a later one there. So a machine
 * that ticks keeps its rare events. Steps after the first `old` ones haven't reached viewers yet, and go only in order.
 */
function leastWorth(kept: readonly KeptStep[], old: number): number {
  const firstOfKind = new Map<string, number>();
  for (let at = 0; at < kept.length / 2 && kept[at]!.place <= old; at++) {
    const { kind } = kept[at]!;
    if (kind === undefined) continue;
    const first = firstOfKind.get(kind);
    if (first !== undefined) return first;
    firstOfKind.set(kind, at);
  }
  return 0;
}
