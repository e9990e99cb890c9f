/**
 * The context of an actor between two moments at which it was recorded.
 *
 * @module
 */
import type { Change, Json, Step } from "../../watch/frame.ts";
import { wordsOf } from "../../watch/json_placeholder.ts";
import { collectionOf } from "./json_text.ts";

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
      .reduce(withChange, context);
  }
  return steps.filter((step) => step.atMs > wantedMs && step.atMs <= atMs)
    .flatMap(({ changes = [] }) => changes)
    .reduceRight(
      (json, { path, before, after }) =>
        withChange(json, { path, before: after, after: before }),
      context,
    );
}

/** Unlike {@linkcode withValue}, it also adds entries to lists, maps and sets, and removes them. */
function withChange(
  json: Json,
  { path: [key, ...path], before, after }: Change,
): Json {
  if (key === undefined) return after ?? null;
  const collection = collectionOf(json);
  if (collection) {
    const change = { path: [key, ...path], before, after };
    const entries = withChange(collection.entries, change);
    const growth = path.length > 0
      ? 0
      : Number(before === undefined) - Number(after === undefined);
    return { [`${collection.kind}(${collection.size + growth})`]: entries };
  }
  const inner = (json as Readonly<Record<string, Json>> | null)?.[key];
  const changed = path.length === 0
    ? after
    : withChange(inner ?? {}, { path, before, after });
  if (!Array.isArray(json)) return withValue(json, [key], changed);
  const isAdded = path.length === 0 && before === undefined;
  // Long lists are cut off, and end with the number of the other entries.
  const isCut = /^\d+ more$/.test(wordsOf(json.at(-1) ?? null) ?? "");
  if (isCut && Number(key) >= json.length - 1) return json;
  return json.toSpliced(
    Number(key),
    isAdded ? 0 : 1,
    ...changed === undefined ? [] : [changed],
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
