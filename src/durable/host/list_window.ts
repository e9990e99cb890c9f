/**
 * The first rows of a search, which stay right as long as `update` learns of each change.
 *
 * @module
 */
import type { Listed } from "../../ports/store.ts";
import { byCodePoints, isMatch } from "../store/state_filter.ts";
import type { Search } from "./lists.ts";

/** Has all matches up to its end, in order, and at most the `limit` of its search. */
export class ListWindow {
  readonly search: Search;
  readonly rows: Listed[];
  /** How many rows its list shows. */
  readonly shown: number;
  readonly #needed: number;
  readonly #byId: Map<string, Listed>;
  /** The matches after this row are unknown. Undefined if there are none. */
  #end: Listed | undefined;

  /**
   * @param found The result of `Lists.find`. If that took several statements, it may have an actor twice.
   * @param needed How many rows its list shows or counts.
   */
  constructor(
    search: Search,
    found: readonly Listed[],
    shown: number,
    needed: number,
  ) {
    const first = found.slice(0, search.limit);
    this.search = search;
    this.shown = shown;
    this.#needed = needed;
    this.#byId = new Map(first.map((row) => [row.id, row]));
    this.rows = [...this.#byId.values()].sort((a, b) => this.#compare(a, b));
    if (found.length > first.length) this.#end = first.at(-1);
  }

  /** Whether its list needs rows from beyond the end. */
  get isShort(): boolean {
    return this.#end !== undefined && this.rows.length < this.#needed;
  }

  /** `row` is undefined if the actor is gone. Returns whether `rows` has changed. */
  update(id: string, row: Listed | undefined): boolean {
    const { rows, search } = this, before = this.#byId.get(id);
    if (before?.seq === row?.seq) return false;
    if (before) rows.splice(this.#placeOf(before), 1);
    this.#byId.delete(id);
    const belongs = row && isMatch(row, search) &&
      !(this.#end && this.#compare(row, this.#end) > 0);
    if (!belongs) return before !== undefined;
    rows.splice(this.#placeOf(row), 0, row);
    this.#byId.set(id, row);
    if (rows.length > search.limit) {
      this.#byId.delete(rows.pop()!.id);
      this.#end = rows.at(-1);
    }
    return true;
  }

  #placeOf(row: Listed): number {
    let low = 0;
    for (let high = this.rows.length; low < high;) {
      const at = (low + high) >> 1;
      if (this.#compare(this.rows[at]!, row) < 0) low = at + 1;
      else high = at;
    }
    return low;
  }

  #compare(a: Listed, b: Listed): number {
    const { order } = this.search;
    if (!order) return byCodePoints(a.id, b.id);
    const time = order === "changed" ? "changedAtMs" : "sinceUs";
    return (a[time]! - b[time]! || byCodePoints(a.id, b.id)) *
      (order === "oldest" ? 1 : -1);
  }
}
