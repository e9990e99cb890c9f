/**
 * Remembers during which event an error was thrown, so that its report can say so. The error itself stays unchanged.
 *
 * @module
 */
import { FREEZE_ADVICE } from "./frozen_contexts.ts";
import { callSafely } from "./rejections.ts";

export interface Trigger {
  /** The type of the event. Empty for an observer, which gets none. */
  readonly type: string;
  /** For a listener, the actor or overlay that it listens to. */
  readonly source?: string | undefined;
  /** What a guard has thrown. XState throws another error, which has only its message. */
  readonly original?: unknown;
}

const triggers = new WeakMap<object, Trigger>();

/** A thrown string or number can't be a key. It is reported before the next one is thrown. */
let latest: { readonly error: unknown; readonly trigger: Trigger } | undefined;

let guardError: unknown;

/** Events that only pass an error on, and those that say less than the parent's event, which names the work. */
const passing = /^(xstate\.error|actor\.crash$)/;
const vague = /^xstate\.(init|error$|promise|observable)/;

/** Returns the error. */
export function thrownOn(
  error: unknown,
  type: string,
  source?: string,
): unknown {
  const known = triggerOf(error),
    original = known?.original ?? guardErrorIn(error);
  const trigger = { type, source, original };
  if (known && passing.test(type) && !vague.test(known.type)) {
    return error;
  }
  if (isObject(error)) triggers.set(error, trigger);
  else latest = { error, trigger };
  return error;
}

/** Calls a listener of the program, and passes on what it throws or rejects with. */
export function callListener<Event>(
  listener: (event: Event) => unknown,
  event: Event,
  failed: (error: unknown) => void,
  source?: string,
): void {
  callSafely(
    () => listener(event),
    (error) => failed(thrownOn(error, textIn(event, "type"), source)),
  );
}

export function triggerOf(error: unknown): Trigger | undefined {
  if (isObject(error)) return triggers.get(error);
  return latest?.error === error ? latest?.trigger : undefined;
}

/** Returns the error. */
export function thrownByGuard(error: unknown): unknown {
  return guardError = error;
}

/** Returns what a guard has just thrown, if `error` is the one that XState has made of it. */
function guardErrorIn(error: unknown): unknown {
  const thrown = guardError;
  guardError = undefined;
  const ending = `:\n${textIn(thrown, "message")}`;
  const message = textIn(error, "message").replace(FREEZE_ADVICE, "");
  return message.endsWith(ending) ? thrown : undefined;
}

/** Empty if the field can't be read. The crash that is being reported may be that of its getter. */
export function textIn(
  value: unknown,
  field: "type" | "message" | "id",
): string {
  try {
    return String(Object(value)[field] ?? "");
  } catch {
    return "";
  }
}

function isObject(value: unknown): value is object {
  return Object(value) === value;
}

/**
 * Whether this is a `TypeError` or `ReferenceError`, also inside the error in which XState wraps that of a guard. Programs
 * mostly refuse input with other errors.
 */
export function isBug(error: unknown): boolean {
  const thrown = triggerOf(error)?.original ?? error;
  return thrown instanceof Error && /^(Type|Reference)Error$/.test(thrown.name);
}
