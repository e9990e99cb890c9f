/**
 * The batches that were answered in part, until their senders continue them.
 *
 * An actor that is behind gives a caller the outcomes of each turn at once, and keeps the other messages. The caller then sends a
 * continuation: those messages again, and the new ones. So the actor is never idle, and a lane still has one request under way.
 * A continuation is also a valid repetition, so a replica that takes it for one gives the right answers. If anything fails, the
 * sender repeats its unanswered messages as a new attempt.
 *
 * @module
 */
import { type Batch, type Reply, TryAgain } from "../format/message.ts";

export type Resume = (continuation: Batch, reply: Reply) => void;

/** Calls of `tidy` after which no continuation is expected any more. */
const TICKS_MAX = 3;

export class Continuations {
  readonly #expected = new Map<string, { resume: Resume; ticks: number }>();

  get isEmpty(): boolean {
    return this.#expected.size === 0;
  }

  add(answered: Batch, resume: Resume): void {
    this.#expected.set(keyOf(answered), { resume, ticks: 0 });
  }

  resume(continuation: Batch, reply: Reply): void {
    const key = keyOf(continuation), expected = this.#expected.get(key);
    this.#expected.delete(key);
    if (expected) expected.resume(continuation, reply);
    else reply.reject(notOpen());
  }

  /** Call it every few seconds. */
  tidy(): void {
    for (const [key, expected] of this.#expected) {
      if (++expected.ticks >= TICKS_MAX) this.#expected.delete(key);
    }
  }
}

export function notOpen(): TryAgain {
  return new TryAgain("The batch can't be continued here");
}

function keyOf({ from, attempt }: Batch): string {
  return `${from} ${attempt}`;
}
