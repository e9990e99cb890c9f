/**
 * Checks the options of `explore` and `request`. A mistake there could make a test pass without testing anything.
 *
 * @module
 */
import * as v from "valibot";
import { faultKinds, limitInReplay } from "./plan.ts";
import type { ExploreOptions } from "./types.ts";

export type Options =
  & ExploreOptions
  & Required<Pick<ExploreOptions, "runs" | "faultMs" | "limitMs" | "seed">>;

export const defaultLimitMs = 120_000;

/** Adds the defaults. */
export function exploreOptionsOf(given: ExploreOptions): Options {
  const positive = v.pipe(v.number(), v.finite(), v.minValue(1));
  const kinds = v.pipe(v.array(v.picklist(faultKinds)), v.minLength(1));
  const limitMs = limitInReplay(String(given?.replay)) ?? defaultLimitMs;
  return parsed("explore", given, {
    runs: v.optional(v.pipe(positive, v.integer()), 100),
    faults: v.optional(kinds),
    faultMs: v.optional(positive, 20_000),
    limitMs: v.optional(positive, limitMs),
    seed: v.optional(v.pipe(v.number(), v.safeInteger()), 1),
    replay: v.optional(v.string()),
    wholeStory: v.optional(v.boolean()),
  });
}

export function requestOptionsOf(
  given: object,
  nodes: readonly string[],
): { readonly on?: string; readonly retry: boolean } {
  return parsed("request", given, {
    on: v.optional(v.picklist(nodes)),
    retry: v.optional(v.boolean(), true),
  });
}

/** @throws {TypeError} For an unknown option or an invalid value. */
function parsed<Entries extends v.ObjectEntries>(
  caller: string,
  given: object,
  entries: Entries,
): v.InferOutput<v.StrictObjectSchema<Entries, string>> {
  const known = `The options are ${Object.keys(entries).join(", ")}`;
  const result = v.safeParse(v.strictObject(entries, known), given);
  if (result.success) return result.output;
  const [{ path, message, received }] = result.issues;
  const name = String(path?.[0].key ?? received);
  throw new TypeError(`${caller} can't use the option ${name}. ${message}`);
}
