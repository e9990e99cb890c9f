/**
 * The payload of an event as text, and as the fields of a form.
 *
 * @module
 */
import type { Json } from "../../watch/frame.ts";
import { wordsOf } from "../../watch/json_placeholder.ts";
import type { FormField } from "../../watch/source.ts";
import { withValue } from "../actor/context_at.ts";

type Payload = Readonly<Record<string, Json>>;

export function payloadText(payload: Json): string {
  return JSON.stringify(payload, undefined, 2);
}

/** The value in a text; undefined if it isn't JSON. */
export function parseJson(text: string): Json | undefined {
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

/** A recorded payload without the fields that JSON couldn't hold, such as functions. */
export function withoutPlaceholders(json: Json): Json {
  if (Array.isArray(json)) return json.map(withoutPlaceholders);
  if (!isObject(json)) return json;
  return Object.fromEntries(
    Object.entries(json).filter(([, value]) => wordsOf(value) === undefined)
      .map(([name, value]) => [name, withoutPlaceholders(value)]),
  );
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
