/**
 * Cuts the items of a frozen container into _runs_ of about 1 kB. The next version of the container takes over each run whose
 * items are identical, with its size and text. So an edit costs one pass over pointers, plus the work for one run.
 *
 * @module
 */
import { isObject } from "../patch.ts";
import { PLAIN_DEPTH_MAX, TEXT_CHARS_MAX } from "./plain.ts";

/** The longest run of several items. A container that exceeds it is large. */
const RUN_CHARS_MAX = 1_024;

/** The height of a value that may change. It exceeds the limit of `isConstant`, and so does that of each container around it. */
export const MUTABLE_HEIGHT: number = PLAIN_DEPTH_MAX + 1;

export interface Size {
  /** An estimate of the length of the value's text. */
  readonly chars: number;
  /** How many levels of objects the value has. */
  readonly height: number;
}

/** Consecutive items of a container, with their keys. Several versions of the container may share it. */
export interface Run extends Size {
  readonly count: number;
  /** The items' text once they have been encoded, or only its length if they have been measured. */
  text: string | number | undefined;
}

/** Each frozen context and large container. Small ones would be millions, and visiting one again takes little time. */
export const containers: WeakMap<object, Frozen> = new WeakMap();

/** Describes a frozen list, record, map or set. `encodeValue` accepts it in place of a constant one. */
export class Frozen implements Size {
  readonly kind: "list" | "record" | "map" | "set";
  /** A copy, since V8 reads frozen arrays ten times more slowly. */
  readonly items: readonly unknown[];
  /** Only of a record or a map. */
  readonly keys: readonly unknown[] | undefined;
  readonly runs: Run[] = [];
  chars = 2;
  height = 1;

  constructor(kind: Frozen["kind"], items: unknown[], keys?: unknown[]) {
    this.kind = kind;
    this.items = items;
    this.keys = keys;
  }

  get isLarge(): boolean {
    return this.chars > RUN_CHARS_MAX;
  }

  /** The keys in the constant runs of a record. */
  constantKeys(): unknown[] {
    let end = 0;
    return this.runs.flatMap((run) => {
      end += run.count;
      return isConstant(run) ? this.keys!.slice(end - run.count, end) : [];
    });
  }

  /** Takes over the runs of the previous version `old`, and passes each other item to `visit`, with its likely predecessor. */
  addRuns(
    old: Frozen | undefined,
    visit: (value: unknown, old?: unknown) => Size,
    keepsItemsApart: boolean,
  ): void {
    const { items, keys, runs } = this;
    const finder = old?.kind === this.kind ? new RunFinder(old, this) : null;
    for (let at = 0; at < items.length;) {
      const run = finder?.runAt(at) ?? joined(
        keys ? visit(keys[at]) : noKey,
        visit(items[at], finder?.oldItemAt(at)),
        1,
      );
      const last = at > 0 && !keepsItemsApart && runs[runs.length - 1];
      if (!last || last.chars + run.chars > RUN_CHARS_MAX) runs.push(run);
      else runs[runs.length - 1] = joined(last, run, last.count + run.count);
      this.chars += run.chars;
      this.height = Math.max(this.height, run.height + 1);
      at += run.count;
    }
  }
}

export function frozenOf(value: unknown): Frozen | undefined {
  return containers.get(value as object);
}

/** Returns the description of a large container in which nothing can change. */
export function constantOf(value: unknown): Frozen | undefined {
  const frozen = frozenOf(value);
  return frozen?.isLarge && isConstant(frozen) ? frozen : undefined;
}

/** Also false for a value that is very deep or long. The usual encoder then checks its limits. */
export function isConstant({ chars, height }: Size): boolean {
  return height < MUTABLE_HEIGHT && chars <= TEXT_CHARS_MAX;
}

const noKey: Size = { chars: 0, height: 0 };

function joined(one: Size, other: Size, count: number): Run {
  const height = Math.max(one.height, other.height);
  return { chars: one.chars + other.chars, height, count, text: undefined };
}

/** The index of a run of the old version, and that of its first item. */
type Place = readonly [run: number, from: number];

/** Finds the runs of an old version in a new one. It guesses where to look, but returns a run only if all its items match. */
class RunFinder {
  readonly #old: Frozen;
  readonly #new: Frozen;
  /** The place of the old run that is expected next. */
  #run = 0;
  #from = 0;
  /** By how many items the latest run that was found has moved. */
  #shift = 0;
  /** The old runs by their first key or item. Only built if items have moved. */
  #places: Map<unknown, Place> | undefined;

  constructor(old: Frozen, next: Frozen) {
    this.#old = old;
    this.#new = next;
  }

  /** The old item that the new one at this index has probably replaced. */
  oldItemAt(at: number): unknown {
    return this.#old.items[at - this.#shift];
  }

  /** Returns an old run that starts at this index of the new version. Call it with ascending indexes. */
  runAt(at: number): Run | undefined {
    const { runs } = this.#old, from = at - this.#shift;
    while (this.#from < from && this.#run < runs.length) {
      this.#from += runs[this.#run++]!.count;
    }
    const expected = this.#from === from && this.#take(at, this.#run, from);
    if (expected) return expected;
    const all = this.#new.keys ?? this.#new.items, first = all[at];
    const old = this.#old.keys ?? this.#old.items;
    // If this item or the next is in its place, nothing has moved.
    if (first === old[from] || all[at + 1] === old[from + 1]) return;
    // In a list of numbers, an equal one elsewhere is chance. Keys are unique.
    const isDistinct = isObject(first) || typeof first === "string";
    if (!isDistinct && this.#new.kind === "list") return;
    const place = (this.#places ??= placesOf(this.#old)).get(first);
    return place && this.#take(at, ...place);
  }

  /** Returns the old run at this place if the new version has its items at `at`, and continues from there. */
  #take(at: number, index: number, from: number): Run | undefined {
    const { items, keys } = this.#new, old = this.#old, run = old.runs[index];
    if (!run || at + run.count > items.length) return;
    for (let n = 0; n < run.count; n++) {
      if (!Object.is(items[at + n], old.items[from + n])) return;
      if (keys && keys[at + n] !== old.keys![from + n]) return;
    }
    this.#run = index;
    this.#from = from;
    this.#shift = at - from;
    return run;
  }
}

function placesOf({ runs, items, keys = items }: Frozen): Map<unknown, Place> {
  const places = new Map<unknown, Place>();
  for (let index = 0, from = 0; index < runs.length; index++) {
    places.set(keys[from], [index, from]);
    from += runs[index]!.count;
  }
  return places;
}
