/**
 * Validates input from browsers and other nodes. Unknown fields are ignored.
 *
 * @module
 */
import type { DurableRequest, DurableStatus } from "./durable.ts";
import type { ViewerOptions } from "./frame.ts";
import type { ActorAction, SentEvent } from "./source.ts";

/** Longest id. Real ones have a few dozen characters. */
const idCharsMax = 1_000;

/** Parses a viewer's options; undefined if they are invalid. */
export function viewerOptionsOf(given: object): ViewerOptions | undefined {
  const { selected, facts } = given as Record<keyof ViewerOptions, unknown>;
  const isValid = isSelection(selected) && isFlag(facts);
  if (!isValid) return undefined;
  return {
    ...(selected !== undefined && { selected }),
    ...(facts !== undefined && { facts }),
  };
}

/** Parses an action; undefined if it is invalid. */
export function actionOf(given: object): ActorAction | undefined {
  const { action, id, event } = given as Readonly<Record<string, unknown>>;
  if (!isId(id)) return undefined;
  switch (action) {
    case "restart":
    case "crash":
    case "debug":
      return { action, id };
    case "send":
      return isEvent(event) ? { action, id, event } : undefined;
    default:
      return undefined;
  }
}

/** Parses a request for a preview; undefined if it is invalid. */
export function previewedOf(
  given: object,
): { readonly id: string; readonly event: SentEvent } | undefined {
  const { id, event } = given as Readonly<Record<string, unknown>>;
  return isId(id) && isEvent(event) ? { id, event } : undefined;
}

/** Parses a request about durable actors; undefined if it is invalid. */
export function durableOf(given: object): DurableRequest | undefined {
  const { what, type, id, status, value, keyPrefix, after } = given as Readonly<
    Record<string, unknown>
  >;
  switch (what) {
    case "types":
      return { what };
    case "list": {
      const isQuery = isId(type) && isStatus(status) && isText(value) &&
        isText(keyPrefix) && isText(after);
      if (!isQuery) return undefined;
      return { what, type, status, value, keyPrefix, after };
    }
    case "preview":
    case "send": {
      const sent = previewedOf(given);
      return sent?.id.includes("/") ? { what, ...sent } : undefined;
    }
    case "actor":
    case "retry":
    case "delete":
      return isId(id) && id.includes("/") ? { what, id } : undefined;
    default:
      return undefined;
  }
}

function isStatus(value: unknown): value is DurableStatus | undefined {
  return value === undefined || value === "active" || value === "done" ||
    value === "parked";
}

function isText(value: unknown): value is string | undefined {
  return value === undefined || isId(value);
}

/** Names of XState's own events, which only it may send. */
const internalPrefix = "xstate.";

function isEvent(value: unknown): value is SentEvent {
  const { type } = (value ?? {}) as { readonly type?: unknown };
  return typeof type === "string" && type !== "" &&
    !type.startsWith(internalPrefix);
}

function isSelection(value: unknown): value is string | null | undefined {
  return value === undefined || value === null || isId(value);
}

function isId(value: unknown): value is string {
  return typeof value === "string" && value.length <= idCharsMax;
}

function isFlag(value: unknown): value is boolean | undefined {
  return value === undefined || typeof value === "boolean";
}
