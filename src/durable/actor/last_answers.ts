/**
 * The late answers that actors have given as they finished, in the memory of the replica that has stored them.
 *
 * A finished actor is often deleted at once: by its parent, or after `result()`. That erases its stored answers, sooner than a
 * caller on another node can fetch them.
 *
 * @module
 */
import type { Outcome } from "../format/message.ts";
import { OWED_MAX } from "../format/owed.ts";

/** Limit of all answers together, in characters. The oldest go first. */
const CHARS_MAX = 4_000_000;

export class LastAnswers {
  readonly #byTag = new Map<string, Outcome>();
  #chars = 0;

  add(tag: string, outcome: Outcome): void {
    // A tag is answered again if the database has gone back.
    this.#delete(tag);
    this.#byTag.set(tag, outcome);
    this.#chars += lengthOf(outcome);
    while (this.#byTag.size > OWED_MAX || this.#chars > CHARS_MAX) {
      this.#delete(this.#byTag.keys().next().value!);
    }
  }

  get(tag: string): Outcome | undefined {
    return this.#byTag.get(tag);
  }

  #delete(tag: string): void {
    const known = this.#byTag.get(tag);
    if (this.#byTag.delete(tag)) this.#chars -= lengthOf(known!);
  }
}

function lengthOf(outcome: Outcome): number {
  return JSON.stringify(outcome).length;
}
