/**
 * A search by state, as Rookery's own stores take it.
 *
 * `Filter.values` lists the matching state values that existed a moment ago, and so misses an actor that has moved to a new
 * one since. Our stores therefore leave out only the values that are known not to match.
 *
 * @module
 */
import type { Filter } from "../../ports/store.ts";

export interface StateFilter extends Filter {
  /** Replaces `values`. A list may have other values that don't match, which its caller removes. */
  readonly except?: readonly string[];
  /** Decides about the values that a count finds. */
  readonly matches?: (value: string) => boolean;
}
