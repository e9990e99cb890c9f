/**
 * Writes what a step has changed in a context, such as `cents: 20 → 40, open.p1: none → true`. It hides what `brief.ts` hides,
 * calls no getter, and never throws. It doesn't see a change in place.
 *
 * @module
 */
import { summaries } from "../../otp/summaries.ts";
import { descriptionOf } from "../watch/json_value.ts";
import {
  briefCharsMax,
  cut,
  depthMax,
  keysMax,
  shortened,
  textOf,
} from "./brief.ts";

/** Fields compared for one step. */
const comparedMax = 200;

/**
 * For each record with too many keys, the number of steps in which its keys aren't listed again. JavaScript can only list all
 * keys at once, which is slow. So a record of 10,000 keys, and the copies that replace it, are skipped for 1,000 steps.
 */
const pauses = new WeakMap<object, number>();

interface Found {
  text: string;
  /** How many more fields may be compared. */
  left: number;
}

/** Undefined if the contexts are equal. */
export function changedOf(before: unknown, after: unknown): string | undefined {
  if (Object.is(before, after)) return undefined;
  const found = { text: "", left: comparedMax };
  try {
    compare(before, after, "", 0, found);
  } catch {
    add(found, "unreadable"); // A proxy can throw on any access.
  }
  if (found.left < 0) add(found, "…");
  return found.text === "" ? undefined : cut(found.text);
}

/** Adds the innermost differences to `found`. Values that are too deep, too wide or no plain data are written whole. */
function compare(
  before: unknown,
  after: unknown,
  path: string,
  depth: number,
  found: Found,
): void {
  const isOpened = depth < depthMax && isData(before) && isData(after) &&
    Array.isArray(before) === Array.isArray(after);
  const keys = isOpened && keysOf(before, after);
  if (!keys) {
    const write = isOpened ? sizeText : valueText;
    const old = write(before, depth), now = write(after, depth);
    const change = old === now ? "replaced" : `${old} → ${now}`;
    return add(found, `${path || "context"}: ${change}`);
  }
  for (const key of keys) {
    if (found.text.length > briefCharsMax || --found.left < 0) return;
    const old = Object.getOwnPropertyDescriptor(before, key);
    const now = Object.getOwnPropertyDescriptor(after, key);
    if (Object.is(old?.value, now?.value) || old?.get || now?.get) continue;
    if (old?.enumerable === false || now?.enumerable === false) continue;
    const inner = path === "" ? shortened(key) : `${path}.${shortened(key)}`;
    compare(old?.value, now?.value, inner, depth + 1, found);
  }
}

/** The keys of both; undefined if they are too many. */
function keysOf(before: object, after: object): string[] | undefined {
  const isLong = (it: object): boolean =>
    Array.isArray(it) && it.length > keysMax;
  if (isLong(before) || isLong(after)) return undefined;
  const pause = pauses.get(before);
  if (pause) return void pauses.set(after, pause - 1);
  const keys = Object.keys(after);
  if (keys.length > keysMax) {
    return void pauses.set(after, Math.floor(keys.length / 10));
  }
  const old = Object.keys(before);
  if (old.length > keysMax) return undefined;
  for (const key of old) if (!Object.hasOwn(after, key)) keys.push(key);
  return keys;
}

function isData(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  const kind = Object.getPrototypeOf(value);
  return (kind === Object.prototype || kind === Array.prototype || !kind) &&
    descriptionOf(value) === undefined && !summaries.has(value);
}

function valueText(value: unknown, depth: number): string {
  if (typeof value === "function") return "a function";
  const text = textOf(value, depth || 1, 100) ?? "none";
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}

function sizeText(value: unknown): string {
  return Array.isArray(value) ? `${value.length} items` : "";
}

function add(found: Found, text: string): void {
  found.text = found.text === "" ? text : `${found.text}, ${text}`;
}
