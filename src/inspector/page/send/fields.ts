/**
 * The payload of an event as text, and as the fields of a form.
 *
 * @module
 */
import { hasRoundedInteger } from "../../../protocol/general/rounding.ts";
import type { Json } from "../../watch/frame.ts";
import { textCharsMax, wordsOf } from "../../watch/json_placeholder.ts";
import type { FormField } from "../../watch/source.ts";
import { withValue } from "../actor/context_at.ts";
import { collectionOf } from "../actor/json_text.ts";

type Payload = Readonly<Record<string, Json>>;

export function payloadText(payload: Json): string {
  return JSON.stringify(payload, undefined, 2);
}

/** The value in a text; undefined if it isn't JSON, or has an integer that parsing would round. */
export function parseJson(text: string): Json | undefined {
  return roundingProblem(text) ? undefined : parseRounding(text);
}

/** Undefined unless the text is JSON with an integer that parsing would round. */
export function roundingProblem(text: string): string | undefined {
  return parseRounding(text) !== undefined && hasRoundedInteger(text)
    ? "JavaScript can't hold this integer exactly. Write it as a string."
    : undefined;
}

function parseRounding(text: string): Json | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The payload in a text; undefined if it isn't the JSON of an object. */
export function parsePayload(text: string): Payload | undefined {
  const json = parseJson(text.trim() || "{}");
  return isObject(json) ? json : undefined;
}

/** Separates the fields of a recorded payload that have their real value from those that were shortened or replaced. */
export function wholeFields(
  recorded: Json,
): { readonly payload: Payload; readonly leftOut: readonly string[] } {
  if (wordsOf(recorded) !== undefined) {
    return { payload: {}, leftOut: ["the payload"] };
  }
  const fields = Object.entries(isObject(recorded) ? recorded : {});
  return {
    payload: Object.fromEntries(fields.filter(isWholeField)),
    leftOut: fields.filter((field) => !isWholeField(field)).map(([name]) =>
      name
    ),
  };
}

/** The texts that `jsonOf` writes for a secret, and for an encoded value that may have one. */
const replaced = /^protected$|"(bytes|rookery\.class)\\*"…$/;

function isWhole(json: Json): boolean {
  if (typeof json === "string") {
    return json.length <= textCharsMax && !replaced.test(json);
  }
  if (Array.isArray(json)) return json.every(isWhole);
  if (!isObject(json)) return true;
  // Placeholders have the key `$`, and so have the dates and maps of stored events.
  if ("$" in json || collectionOf(json)) return false;
  return Object.entries(json).every(isWholeField);
}

/** In the field `error`, asterisks replace the secrets of URLs. */
function isWholeField([name, json]: readonly [string, Json]): boolean {
  const isMasked = name === "error" && JSON.stringify(json).includes("***");
  return !isMasked && isWhole(name) && isWhole(json);
}

/** The fields of the schema, and one for each other value in the payload. */
export function fieldsOf(
  payload: Payload,
  described: readonly FormField[] = [],
): readonly FormField[] {
  const others = leavesOf(payload, []).filter((leaf) =>
    !described.some(({ path }) =>
      path.every((key, at) => key === leaf.path[at])
    )
  );
  return [...described, ...others];
}

/** Adds the required fields that the payload lacks. */
export function withRequired(
  payload: Json,
  fields: readonly FormField[],
): Json {
  return fields
    .filter(({ path, isOptional }) =>
      !isOptional && valueAt(payload, path) === undefined
    )
    .reduce(
      (json, { path, example }) => withValue(json, path, example),
      payload,
    );
}

export function valueAt(json: Json, path: readonly string[]): Json | undefined {
  return path.reduce<Json | undefined>(
    (inner, key) => isObject(inner) ? inner[key] : undefined,
    json,
  );
}

function leavesOf(payload: Payload, above: readonly string[]): FormField[] {
  return Object.entries(payload).flatMap(([name, example]) => {
    const path = [...above, name];
    const inner = isObject(example) ? leavesOf(example, path) : [];
    return inner.length > 0 ? inner : [{ path, example, isOptional: false }];
  });
}

function isObject(json: Json | undefined): json is Payload {
  return json !== null && typeof json === "object" && !Array.isArray(json);
}
