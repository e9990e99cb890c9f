/**
 * Converts the results of JavaScript functions to the values that Elixir expects.
 *
 * @module
 */
import { DEPTH_CEILING } from "../../wire/etf/limits.ts";
import {
  atom,
  type Encodable,
  Float,
  type Term,
  Tuple,
  tuple,
} from "../../wire/etf/mod.ts";
import { refuseDepth } from "../../wire/etf/shorthand.ts";
import { sendable } from "../distribution/sendable.ts";
import { viewOf } from "../messaging/incoming_request.ts";
import { isPlainObject } from "../../wire/etf/term.ts";

/**
 * Like `sendable`, but at any depth, a date becomes a `DateTime`, a snapshot or an error a map, a set a list, `undefined`
 * nil, and an instance of another class what its `toJSON` returns.
 *
 * @throws {TypeError | RangeError} If a part has no term.
 */
export function resultTerm(value: unknown): Term {
  return sendable(convert(value, 0) as Encodable);
}

function convert(value: unknown, depth: number): unknown {
  if (typeof value !== "object" || value === null) return value ?? null;
  if (value instanceof Uint8Array || value instanceof Float) return value;
  if (value instanceof Date) return dateTime(value);
  if (depth > DEPTH_CEILING + 1) refuseDepth();
  const inner = (each: unknown): unknown => convert(each, depth + 1);
  if (Array.isArray(value) || value instanceof Set) {
    return Array.from(value, inner);
  }
  if (value instanceof Tuple) return new Tuple(value.elements.map(inner));
  if (value instanceof Map) {
    return new Map(
      Array.from(value, ([key, each]) => [inner(key), inner(each)]),
    );
  }
  if (value instanceof Error) {
    return { name: value.name, message: value.message };
  }
  const { matches, hasTag, toJSON } = value as Record<string, unknown>;
  if (typeof matches === "function" && typeof hasTag === "function") {
    return inner(viewOf(value));
  }
  if (typeof toJSON === "function") return inner(toJSON.call(value));
  if (!isPlainObject(value as Encodable)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, inner(each)]),
  );
}

function dateTime(date: Date): Encodable {
  if (Number.isNaN(date.getTime())) {
    throw new RangeError("Cannot encode an invalid date");
  }
  const fields: Record<string, Encodable> = {
    __struct__: atom("Elixir.DateTime"),
    calendar: atom("Elixir.Calendar.ISO"),
    year: date.getUTCFullYear(),
    month: date.getUTCMonth() + 1,
    day: date.getUTCDate(),
    hour: date.getUTCHours(),
    minute: date.getUTCMinutes(),
    second: date.getUTCSeconds(),
    microsecond: tuple(date.getUTCMilliseconds() * 1_000, 3),
    time_zone: "Etc/UTC",
    zone_abbr: "UTC",
    utc_offset: 0,
    std_offset: 0,
  };
  return new Map(
    Object.entries(fields).map(([key, value]) => [atom(key), value]),
  );
}
