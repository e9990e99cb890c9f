/**
 * Stores what a step has returned or thrown.
 *
 * @module
 */
import { reasonForCaller } from "../../protocol/general/reason.ts";
import { decodeValue } from "../../wire/values/decode.ts";
import type { References } from "../../wire/values/encode.ts";
import { encodeEntry } from "../format/logs.ts";
import { type Result, type Step, triedOf } from "./attempts.ts";
import { borrowedIn, type Lender } from "./borrowed_parts.ts";
import { gapsOf } from "./gaps.ts";
import type { Journal } from "./journal.ts";
import type { Outcome } from "./record.ts";

/** A longer list of what the copy of an error lacks isn't stored, and counts as unknown. */
const GAPS_CHARS_MAX = 4_000;

export interface OutcomeParts {
  readonly journal: Journal;
  readonly references: References;
  readonly lender: Lender | undefined;
  /** Gets the error that replaces a result which can't be stored. */
  unstorable(error: Error): void;
}

/** Resolves once the outcome is stored. It has a copy of a result, but the original of an error. */
export async function storeOutcome(
  step: Step,
  result: Result,
  parts: OutcomeParts,
): Promise<Outcome> {
  if (result.hasFailed) return await storeFailure(step, result, parts);
  const { name, place } = step, { journal, references, lender } = parts;
  let text: string, value: unknown;
  try {
    text = encodeEntry(result.value, place, references);
    value = decodeValue(text, references);
  } catch (error) {
    parts.unstorable(error as Error);
    return await storeFailure(step, { ...result, value: error }, parts);
  }
  const borrowed = lender ? borrowedIn(result.value, lender) : [];
  const about = borrowed.length > 0 ? { borrowed } : undefined;
  const at = await journal.store(name, "done", text, about);
  return { name, kind: "done", value, at };
}

async function storeFailure(
  { name, place, policy }: Step,
  result: Result,
  { journal, references }: OutcomeParts,
): Promise<Outcome> {
  let { value } = result, text: string;
  try {
    text = encodeEntry(value, `${place} has failed`, references);
  } catch (problem) {
    // The first run gets the replacement too, so that it takes the way of the later ones.
    const { message } = problem as Error;
    value = new Error(`${message}. It threw: ${reasonForCaller(value)}`);
    text = encodeEntry(value, place, references);
  }
  const gaps = journal.isStored
    ? gapsOf(decodeValue(text, references), value)
    : "none";
  const about = {
    ...triedOf(policy, { ...result, value }),
    isLossy: gaps !== "none",
    ...(typeof gaps === "object" &&
      JSON.stringify(gaps).length <= GAPS_CHARS_MAX && { gaps }),
    isSpent: policy.attempts !== undefined,
  };
  const at = await journal.store(name, "failed", text, about);
  return { name, kind: "failed", value, about, at };
}
