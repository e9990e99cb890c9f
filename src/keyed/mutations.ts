/**
 * Warns of a context that an event changes in place, if that does harm. XState makes a new snapshot only for `assign` or
 * another state, and gives all actors of a machine the same objects unless its `context` is a function.
 *
 * It takes samples, so that its cost grows neither with the events nor with the state.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import { hasChanged, sampleOf } from "../processes/context_sample.ts";
import type { Warnings } from "./warnings.ts";

/** Limit of the types of events, which callers can make up. */
const TYPES_MAX = 256;

interface Actor {
  snapshot(): { readonly context?: unknown };
}

export class Mutations {
  readonly #machine: AnyStateMachine;
  readonly #warnings: Warnings;
  readonly #counts = new Map<string, number>();

  constructor(machine: AnyStateMachine, warnings: Warnings) {
    this.#machine = machine;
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
    const shared = sampleOf(this.#machine.config.context);
    return () => {
      if (hasChanged(shared)) this.#warnings.uses(id, "sharedContext");
      if (actor.snapshot() === snapshot && hasChanged(own)) {
        this.#warnings.uses(id, "mutation");
      }
    };
  }
}
