/**
 * A search, as Rookery's own stores take it.
 *
 * `Filter.values` lists the matching state values that existed a moment ago, and so misses an actor that has moved to a new
 * one since. Our stores therefore leave out only the values that are known not to match.
 *
 * @module
 */
import type { Filter, Listed, ListQuery } from "../../ports/store.ts";

export interface StateFilter extends Filter {
  /** Replaces `values`. A list may have other values that don't match, which its caller removes. */
  readonly except?: readonly string[];
  /** Decides about the values that a count finds. */
  readonly matches?: (value: string) => boolean;
  /** Replaces `terms`: each field must have one of its terms. No list is empty. */
  readonly anyOf?: Readonly<Record<string, readonly string[]>>;
  /** Lists only these actors. It comes with no other condition than their type. */
  readonly ids?: readonly string[];
}

/** Whether a row has the status, the state and the terms that a search asks for. */
export function isMatch(
  row: Pick<Listed, "status" | "value"> & { readonly terms?: Listed["terms"] },
  filter: StateFilter & Pick<ListQuery, "status">,
): boolean {
  const { status = row.status, matches, values } = filter;
  return row.status === status &&
    termsOf(filter).every(([field, terms]) =>
      terms.some((term) => term === row.terms?.[field])
    ) && (matches?.(row.value) ?? values?.includes(row.value) ?? true);
}

/** Each field of a search, with the terms of which it must have one. */
export function termsOf(
  { terms = {}, anyOf }: StateFilter,
): [field: string, terms: readonly string[]][] {
  return anyOf
    ? Object.entries(anyOf)
    : Object.entries(terms).map(([field, term]) => [field, [term]]);
}

/** The order of the SQL stores. `<` would put emoji before the characters from U+E000 on. */
export function byCodePoints(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
