/**
 * Says why work or an actor failed, for the events that report it.
 *
 * @module
 */
import type { Json, Step } from "../../watch/frame.ts";
import { wordsOf } from "../../watch/json_placeholder.ts";

/** For example `charge, attempt 2: no bank`; undefined for events that report no failure. */
export function failureText(
  { type, payload, failure }: Pick<Step, "type" | "payload" | "failure">,
): string | undefined {
  if (failure !== undefined) return failure;
  const { error, data, name, attempt } = fieldsOf(payload);
  if (type === "rookery.failed" || type === "rookery.parked") {
    return `${name}, attempt ${attempt}: ${error}`;
  }
  if (type === "rookery.refused") return `${name}: ${error}`;
  const isRejection = type === "xstate.promise.reject";
  if (!isRejection && !type.startsWith("xstate.error")) return undefined;
  // A durable actor's history may have a placeholder instead of the payload.
  if (wordsOf(payload ?? null) !== undefined) return "The error isn't kept";
  return errorText(isRejection ? data : error);
}

/** A program can throw any value. */
function errorText(thrown: Json | undefined): string | undefined {
  if (thrown === undefined || typeof thrown === "string") return thrown;
  const { $, is, error, message } = fieldsOf(thrown);
  // The store has an error as its name, message, stack and fields.
  if ($ === "error" && Array.isArray(is)) return `${is[0]}: ${is[1]}`;
  const text = error ?? message;
  if (typeof text === "string") return text;
  return wordsOf(thrown) ?? JSON.stringify(thrown);
}

function fieldsOf(value: Json | undefined): Partial<Record<string, Json>> {
  return Object(value);
}
