/**
 * Random values, their next versions, and attempts to change them in place.
 *
 * @module
 */
import assert from "node:assert/strict";
import { registerClass } from "rookery";
import { Dice } from "../keyed/moves_trial/dice.ts";

/** What values consist of: JSON, also what else can be frozen, or also what can't. */
export const mixes = ["json", "freezable", "anything"] as const;

export type Mix = typeof mixes[number];

class Purse {
  readonly coins: number[];

  constructor(coins: number[]) {
    this.coins = coins;
  }
}

registerClass("freeze.Purse", Purse, {
  encode: ({ coins }) => coins,
  decode: (coins) => new Purse(coins),
});

/** These mean something to JavaScript, or to the encoder. */
const oddKeys = ["__proto__", "reply", "toJSON", "is", "id", ""];

type Entry = [key: unknown, item: unknown];

/** The same seed and calls give equal values, which share no object. */
export class Edits {
  readonly #dice: Dice;
  readonly #mix: Mix;

  constructor(seed: number | string, mix: Mix) {
    this.#dice = new Dice(`edits ${seed}`);
    this.#mix = mix;
  }

  /** Returns a value with up to `leaves` primitive values, dates and instances. */
  value(leaves: number): unknown {
    if (leaves <= 1) return this.#leaf();
    const { below, chance, pick } = this.#dice;
    const length = 1 + below(Math.min(leaves, pick([6, 300])));
    const items = Array.from(
      { length },
      () => this.value(Math.floor(leaves / length) - below(2)),
    );
    if (this.#mix === "json" || chance(0.75)) {
      if (chance(0.5)) return items;
      return Object.fromEntries(items.map((item) => [this.#key(), item]));
    }
    if (chance(0.5)) return new Set(items);
    const key = () => chance(0.9) ? this.#key() : this.value(2);
    return new Map(items.map((item) => [key(), item]));
  }

  /** Returns the next version of a value, which shares its unchanged parts. */
  next(value: unknown): unknown {
    const changesKind = this.#mix !== "json" && this.#dice.chance(0.03);
    if (Array.isArray(value)) {
      return changesKind ? new Set(value) : this.#nextItems(value);
    }
    if (value instanceof Set) {
      return changesKind ? [...value] : new Set(this.#nextItems([...value]));
    }
    if (value instanceof Map) return new Map(this.#nextEntries([...value]));
    if (isRecord(value)) {
      const entries = Object.entries(value);
      if (changesKind) return new Map(entries);
      return Object.fromEntries(this.#nextEntries(entries));
    }
    // These two are equal for `===`, but their texts differ.
    return Object.is(value, 0) && this.#mix !== "json" ? -0 : this.#newItem();
  }

  #leaf(): unknown {
    const { below, chance, pick } = this.#dice, n = below(1_000);
    if (this.#mix === "anything" && chance(0.02)) {
      return pick<unknown>([
        new Purse([n]),
        Object.freeze(new Purse([n])),
        new Uint8Array([n, 1]),
        /a/g,
        Object.freeze(new Date(n)),
        { $: "date", is: 1 },
        { xstate$$type: 1, id: "x" },
      ]);
    }
    if (this.#mix !== "json" && chance(0.2)) {
      const dates = [new Date(n * 1e6), new Date(n % 3)];
      return pick([undefined, ...dates, -0, NaN, Infinity, BigInt(n)]);
    }
    return pick<unknown>([
      ...[0, 0, n, n / 7, true, null, "same", [], {}],
      `text ${n} \n"✓😀\ud800`,
      "long ".repeat(chance(0.03) ? 300 : n % 12),
      Object.freeze({ shallow: [n] }),
    ]);
  }

  #key(): string {
    const { below, chance, pick } = this.#dice;
    if (chance(0.03)) return pick(oddKeys);
    return pick(["k", "k", "", 'é"']) + below(400);
  }

  #newItem(): unknown {
    const { below, chance } = this.#dice;
    return this.value(chance(0.08) ? 150 : below(8));
  }

  #nextItems(items: unknown[]): unknown[] {
    const changed = (item: unknown) => this.next(item);
    return this.#nextList(items, changed, () => this.#newItem());
  }

  #nextEntries(entries: Entry[]): Entry[] {
    const changed = ([key, item]: Entry): Entry =>
      this.#dice.chance(0.12) ? [this.#key(), item] : [key, this.next(item)];
    const added = (): Entry => [this.#key(), this.#newItem()];
    return this.#nextList(entries, changed, added);
  }

  #nextList<Item>(
    list: Item[],
    changed: (item: Item) => Item,
    added: () => Item,
  ): Item[] {
    if (list.length === 0) return [added()];
    const { below, chance, pick } = this.#dice;
    const at = below(list.length), other = below(list.length);
    if (chance(0.45)) return list.with(at, changed(list[at]!));
    return pick([
      () => [...list, added()],
      () => [added(), ...list],
      () => list.toSpliced(at, 1 + below(3)),
      () => list.toSpliced(at, 0, added(), added()),
      () => [...list.slice(1), added()],
      () => [...list.toSpliced(at, 1), list[at]!],
      () => list.toReversed(),
      () => list.with(at, list[other]!).with(other, list[at]!),
      () => list.with(at, list[other]!),
      () => list.map((item) => chance(0.1) ? changed(item) : item),
      () => list.slice(0, -1),
      () => [...list],
    ])();
  }
}

/** Changes in place each part of a value that the option can't freeze. These changes must be stored and shown. */
export function changeUnfrozen(value: unknown): void {
  if (value instanceof Purse) value.coins[0]!++;
  else if (value instanceof Uint8Array) value[0]!++;
  else if (value instanceof Date && isUnguarded(value)) {
    value.setTime(value.getTime() + 1);
  } else partsOf(value).forEach(changeUnfrozen);
}

/** Tries to change in place the other parts, along one random path through a frozen value. Each attempt must throw. */
export function assertRefusesChanges(value: unknown, dice: Dice): void {
  for (const change of changesOf(value)) assert.throws(change, TypeError);
  const parts = partsOf(value);
  if (parts.length > 0) assertRefusesChanges(dice.pick(parts), dice);
}

function changesOf(value: unknown): readonly (() => unknown)[] {
  if (Array.isArray(value)) return [() => value.push(1), () => value[0] = 1];
  if (value instanceof Map) return [() => value.set(1, 1), () => value.clear()];
  if (value instanceof Set) return [() => value.add(1), () => value.delete(0)];
  if (value instanceof Date && !isUnguarded(value)) {
    return [() => value.setTime(1), () => value.setUTCHours(1)];
  }
  if (!isRecord(value)) return [];
  const [key = "added"] = Object.keys(value);
  return [() => value.added = 1, () => value[key] = 1];
}

function partsOf(value: unknown): readonly unknown[] {
  if (value instanceof Map) return [...value.keys(), ...value.values()];
  if (value instanceof Set || Array.isArray(value)) return [...value];
  return isRecord(value) ? Object.values(value) : [];
}

/** The program has frozen it, so Rookery can't replace its methods. */
function isUnguarded(date: Date): boolean {
  return Object.isFrozen(date) && date.setTime === Date.prototype.setTime;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return value instanceof Object &&
    Object.getPrototypeOf(value) === Object.prototype;
}
