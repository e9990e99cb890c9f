/**
 * A binary heap of deadlines, ordered by time and then by age.
 *
 * Each deadline knows its position, so removing it needs no search. Nodes cancel far more timers than they let fire.
 *
 * @module
 */

export interface Deadline {
  readonly dueMs: number;
  /** Order of creation, for deadlines at the same time. */
  readonly age: number;
  readonly fire: () => void;
  /** Position in the heap, or -1. Only the heap sets it. */
  place: number;
}

/** The callbacks that don't count as timers. */
export const uncounted: WeakSet<() => void> = new WeakSet();

/** Marks a callback as the arrival of a datagram. Nobody can cancel that, so it doesn't count as a timer. */
export function arrival(fire: () => void): () => void {
  uncounted.add(fire);
  return fire;
}

export class Deadlines {
  readonly #heap: Deadline[] = [];

  /** The number of deadlines, without uncounted ones. */
  get size(): number {
    return this.#heap.filter(({ fire }) => !uncounted.has(fire)).length;
  }

  /** The earliest deadline. */
  get first(): Deadline | undefined {
    return this.#heap[0];
  }

  add(deadline: Deadline): void {
    this.#heap.push(deadline);
    this.#rise(deadline, this.#heap.length - 1);
  }

  /** Removes a deadline. Returns false if it isn't in the heap. */
  remove(deadline: Deadline): boolean {
    const { place } = deadline;
    if (this.#heap[place] !== deadline) return false;
    const last = this.#heap.pop()!;
    deadline.place = -1;
    if (last === deadline) return true;
    this.#rise(last, place);
    if (last.place === place) this.#sink(last, place);
    return true;
  }

  #rise(deadline: Deadline, place: number): void {
    while (place > 0) {
      const above = (place - 1) >> 1;
      const parent = this.#heap[above]!;
      if (!isBefore(deadline, parent)) break;
      this.#put(parent, place);
      place = above;
    }
    this.#put(deadline, place);
  }

  #sink(deadline: Deadline, place: number): void {
    for (;;) {
      const left = this.#heap[2 * place + 1];
      if (!left) break;
      const right = this.#heap[2 * place + 2];
      const child = right && isBefore(right, left) ? right : left;
      if (!isBefore(child, deadline)) break;
      const below = child.place;
      this.#put(child, place);
      place = below;
    }
    this.#put(deadline, place);
  }

  #put(deadline: Deadline, place: number): void {
    this.#heap[place] = deadline;
    deadline.place = place;
  }
}

function isBefore(a: Deadline, b: Deadline): boolean {
  return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.age < b.age);
}
