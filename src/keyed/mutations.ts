/**
 * Warns of a context that an event changes in place, so that subscribers miss the change. XState makes a new snapshot only for
 * `assign` or another state.
 *
 * It takes samples, so that its cost grows neither with the events nor with the state.
 *
 * @module
 */
import { isObject } from "../wire/patch.ts";
import { hasPlainPrototype } from "../wire/values/encode.ts";
import type { Warnings } from "./warnings.ts";

/** Limit of the types of events, which callers can make up. */
const TYPES_MAX = 256;

const VALUES_MAX = 2_000;

interface Actor {
  snapshot(): { readonly context?: unknown };
}

export class Mutations {
  readonly #warnings: Warnings;
  readonly #counts = new Map<string, number>();

  constructor(warnings: Warnings) {
    this.#warnings = warnings;
  }

  /** Counts an event. It is a sample if it is the 1st, 2nd, 4th, … of its type. */
  isSample(type: string): boolean {
    const count = (this.#counts.get(type) ?? 0) + 1;
    if (count === 1 && this.#counts.size >= TYPES_MAX) return false;
    this.#counts.set(type, count);
    return (count & count - 1) === 0;
  }

  /** Call it before a step, and its result afterwards. */
  watch(id: string, actor: Actor): () => void {
    const snapshot = actor.snapshot(), own = sampleOf(snapshot.context);
    return () => {
      if (actor.snapshot() === snapshot && hasChanged(own)) {
        this.#warnings.uses(id, "mutation");
      }
    };
  }
}

/** Returns the value and its parts, breadth first. */
function sampleOf(root: unknown): readonly unknown[] {
  const values = [root];
  for (const value of values) {
    if (!isObject(value)) continue;
    for (const part of partsOf(value)) {
      if (values.push(part) >= VALUES_MAX) return values;
    }
  }
  return values;
}

function hasChanged(sample: readonly unknown[]): boolean {
  const now = sampleOf(sample[0]);
  return now.length !== sample.length ||
    now.some((value, at) => !Object.is(value, sample[at]));
}

/** Runs no getters. Leaves out actors, which change by themselves, and requests, which notice who reads them. */
function* partsOf(value: object): Generator<unknown, void, void> {
  if (value instanceof Date) yield value.getTime();
  else if (Array.isArray(value)) {
    yield value.length;
    yield* value;
  } else if (value instanceof Map || value instanceof Set) {
    yield value.size;
    for (const entry of value.entries()) yield* entry;
  } else if (hasPlainPrototype(value)) {
    if ("send" in value || "type" in value && "reply" in value) return;
    for (const key of Object.keys(value)) {
      yield key;
      yield Object.getOwnPropertyDescriptor(value, key)?.value;
    }
  }
}
