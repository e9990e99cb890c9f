/**
 * Guesses whether an actor that gets its first event here is new, which saves the read before its first write. A wrong guess
 * costs a step and a rejected append, so it is made only for types whose recent actors were all new.
 *
 * @module
 */
import { partsOf } from "../format/message.ts";

/** New actors in a row after which the next one of their type is taken for new. */
const STREAK = 16;

export class Guesses {
  /** By type. */
  readonly #streaks = new Map<string, number>();

  isNew(id: string): boolean {
    return (this.#streaks.get(partsOf(id)[0]) ?? 0) >= STREAK;
  }

  learn(id: string, wasNew: boolean): void {
    const [type] = partsOf(id);
    this.#streaks.set(type, wasNew ? (this.#streaks.get(type) ?? 0) + 1 : 0);
  }
}
