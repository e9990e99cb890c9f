import { SeededRandom } from "rookery/sim";

/** Random choices that a seed repeats. The methods can be destructured. */
export class Dice {
  readonly #random: SeededRandom;

  constructor(seed: string) {
    this.#random = new SeededRandom(seed);
  }

  below = (limit: number): number => Math.floor(this.#random.next() * limit);

  chance = (share: number): boolean => this.#random.next() < share;

  pick = <Item>(items: readonly Item[]): Item =>
    items[this.below(items.length)]!;

  /** Makes from `min` to `max` items. */
  some = <Item>(min: number, max: number, make: (at: number) => Item): Item[] =>
    Array.from(
      { length: min + this.below(max - min + 1) },
      (_, at) => make(at),
    );
}
