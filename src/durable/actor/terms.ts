/**
 * Computes an actor's entries in the index of fields.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { HostOptions } from "../../api/durable.ts";
import type { FieldValue } from "../../api/durable_lists.ts";
import type { Terms } from "../../ports/coordination.ts";
import type { StoredStatus } from "../../ports/store.ts";
import type { Problem } from "./turn.ts";
import { digest } from "../format/receipts.ts";
import type { Bookkeeping } from "../format/record.ts";
import { shown, termOf } from "../format/term.ts";

/** The term of a field that can't be computed. No value has it. */
export const FAILED_TERM = "?";

/** An actor also has these while its attempts fail. */
export const failingTerms: Terms = { "rookery.failing": "true" };

/**
 * Returns the terms if the index has others, or another state, and notes them in `bookkeeping`. A field that fails doesn't stop the
 * actor, but is added to `problems`.
 *
 * The note is a digest of what the index has, followed by the values that the index has only as digests. Earlier releases
 * replace or remove it as a whole, so those values are never out of date, and don't outlast a deletion.
 */
export function changedTerms(
  bookkeeping: Bookkeeping,
  index: HostOptions["index"],
  snapshot: AnyMachineSnapshot,
  status: StoredStatus,
  problems: Problem[],
  isFailing: boolean,
): Terms | undefined {
  if (!index && !isFailing) {
    if (bookkeeping.indexed === undefined) return undefined;
    delete bookkeeping.indexed;
    return {};
  }
  const terms: Record<string, string> = { ...(isFailing && failingTerms) },
    failed: Problem[] = [];
  let values: Record<string, unknown> | undefined;
  for (const [field, read] of Object.entries(index ?? {})) {
    try {
      const value = read(snapshot) ?? null;
      terms[field] = fieldTerm(value, "its value");
      if (isDigest(terms[field])) (values ??= {})[field] = value;
    } catch (cause) {
      terms[field] = FAILED_TERM;
      failed.push({
        type: "action",
        error: new Error(`Cannot compute index.${field}`, { cause }),
      });
    }
  }
  const indexed = digest(JSON.stringify([terms, status, snapshot.value])) +
    (values ? JSON.stringify(values) : "");
  if (indexed === bookkeeping.indexed) return undefined;
  bookkeeping.indexed = indexed;
  problems.push(...failed);
  return terms;
}

/** Whether only the stored state has the value of this term. */
export function isDigest(term: string): boolean {
  return term.startsWith("#");
}

/**
 * The values of these fields, or else of all, as far as they are known. `isComplete` unless indexing the actor again would
 * add some. The `note` of `changedTerms` is needed only if a term is a digest.
 */
export function fieldsOf(
  terms: Terms,
  names: readonly string[] = Object.keys(terms),
  note = "",
): { fields: Record<string, FieldValue>; isComplete: boolean } {
  const values: Record<string, FieldValue> = JSON.parse(
    note.replace(/^[^{]*/, "") || "{}",
  );
  for (const [name, term] of Object.entries(terms)) {
    if (term !== FAILED_TERM && !isDigest(term)) {
      values[name] = JSON.parse(term);
    } // The state may be newer than the terms.
    else if (termOf(values[name]) !== term) delete values[name];
  }
  const wanted = names.filter((name) =>
    terms[name] !== FAILED_TERM && !Object.hasOwn(failingTerms, name)
  );
  const known = wanted.filter((name) => Object.hasOwn(values, name));
  return {
    fields: Object.fromEntries(known.map((name) => [name, values[name]!])),
    isComplete: known.length === wanted.length,
  };
}

/** @throws {TypeError} If no field can have this value. */
export function fieldTerm(value: unknown, place: string): string {
  const term = termOf(value);
  if (term !== undefined) return term;
  throw new TypeError(
    `${place} must be a string, a number, a boolean or null, not ${
      shown(value)
    }`,
  );
}
