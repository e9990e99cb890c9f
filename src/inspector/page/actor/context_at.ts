/**
 * The context of an actor between two moments at which it was recorded.
 *
 * @module
 */
import type { Change, Json, Step } from "../../watch/frame.ts";

/** A context, and when the actor had it. */
export interface KnownContext {
  readonly atMs: number;
  readonly context: Json;
}

/** The context at a time, from a known one and the steps of the same actor. */
export function contextAt(
  { atMs, context }: KnownContext,
  steps: readonly Step[],
  wantedMs: number,
): Json {
  if (wantedMs >= atMs) {
    return steps.filter((step) => step.atMs > atMs && step.atMs <= wantedMs)
      .flatMap(({ changes = [] }) => changes)
      .reduce((json, { path, after }) => withValue(json, path, after), context);
  }
  return steps.filter((step) => step.atMs > wantedMs && step.atMs <= atMs)
    .flatMap(({ changes = [] }) => changes)
    .reduceRight(
      (json, { path, before }) => withValue(json, path, before),
      context,
    );
}

/** A copy with another value at a path; without it if that is undefined. */
export function withValue(
  json: Json,
  [key, ...rest]: Change["path"],
  value: Json | undefined,
): Json {
  if (key === undefined) return value ?? null;
  const isRecord = json !== null && typeof json === "object" &&
    !Array.isArray(json);
  // Large contexts are cut off, so that the parts around a change can be missing.
  const { [key]: inner, ...others } = (isRecord ? json : {}) as Readonly<
    Record<string, Json>
  >;
  if (rest.length === 0 && value === undefined) return others;
  const changed = rest.length === 0
    ? value!
    : withValue(inner ?? {}, rest, value);
  return inner === undefined
    ? { ...others, [key]: changed }
    : { ...(json as Readonly<Record<string, Json>>), [key]: changed };
}
