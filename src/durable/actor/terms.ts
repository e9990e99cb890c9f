/**
 * Computes an actor's entries in the index of fields.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { HostOptions } from "../../api/durable.ts";
import type { Terms } from "../../ports/coordination.ts";
import type { StoredStatus } from "../../ports/store.ts";
import type { Setback } from "./agenda.ts";
import { digest } from "../format/receipts.ts";
import type { Bookkeeping } from "../format/record.ts";
import { shown, termOf } from "../format/term.ts";

/** The term of a field that can't be computed. No value has it. */
const FAILED = "?";

/** An actor also has these while its attempts fail. */
export const failingTerms: Terms = { "rookery.failing": "true" };

/**
 * Returns the terms if the index has others, or another state, and notes them in `books`. A field that fails doesn't stop the
 * actor, but is added to `setbacks`.
 */
export function changedTerms(
  books: Bookkeeping,
  index: HostOptions["index"],
  snapshot: AnyMachineSnapshot,
  status: StoredStatus,
  setbacks: Setback[],
  isFailing: boolean,
): Terms | undefined {
  if (!index && !isFailing) {
    if (books.indexed === undefined) return undefined;
    delete books.indexed;
    return {};
  }
  const terms: Record<string, string> = { ...(isFailing && failingTerms) },
    failed: Setback[] = [];
  for (const [field, read] of Object.entries(index ?? {})) {
    try {
      terms[field] = fieldTerm(read(snapshot) ?? null, "its value");
    } catch (cause) {
      terms[field] = FAILED;
      failed.push({
        type: "action",
        error: new Error(`Cannot compute index.${field}`, { cause }),
      });
    }
  }
  const indexed = digest(JSON.stringify([terms, status, snapshot.value]));
  if (indexed === books.indexed) return undefined;
  books.indexed = indexed;
  setbacks.push(...failed);
  return terms;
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
