/**
 * Converts events to what viewers see of them.
 *
 * @module
 */
import { withoutReply } from "../../xstate/requests.ts";
import type { Json } from "./frame.ts";
import { jsonOf } from "./json_value.ts";
import { withoutUrlPasswords } from "../../protocol/general/password.ts";

/** Size of a payload, in characters of JSON. */
const payloadCharsMax = 16_384;

/** Longest event type, in characters. */
const typeCharsMax = 200;

/** Converts an event to its type and the rest. It can be anything, because nothing validates events. */
export function payloadOf(
  event: unknown,
): { readonly type: string; readonly payload?: Json } {
  const { type: _, ...rest } = withoutReply(Object(event));
  const type = typeOf(event);
  if (Object.keys(rest).length === 0) return { type };
  const json = jsonOf(rest, payloadCharsMax);
  // These events have the error in `data`, where `jsonOf` doesn't recognise a thrown text or plain object.
  const hasError = /^xstate\..*\.(reject|error)$/.test(type);
  return { type, payload: hasError ? withoutUrlPasswords(json) : json };
}

/** The type of an event, as viewers see it. Only a string is shown, so a `Secret` in its place stays hidden. */
export function typeOf(event: unknown): string {
  const { type } = (event ?? {}) as Record<string, unknown>;
  return typeof type === "string"
    ? type.slice(0, typeCharsMax)
    : "event without a type";
}
