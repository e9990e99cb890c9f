/**
 * The methods of snapshots. The client has its own, so that it needs no XState.
 *
 * @module
 */
import type { Shown } from "../protocol/served.ts";

type Value = string | { readonly [state: string]: Value };

export type Snapshot = NonNullable<Shown["snapshot"]> & {
  readonly value?: Value;
  readonly tags?: readonly string[];
};

const methods = {
  can(this: Snapshot, { type }: { readonly type: string }): boolean {
    return this.possibleEvents.includes(type);
  },
  matches(this: Snapshot, pattern: Value): boolean {
    return matches(pattern, this.value);
  },
  hasTag(this: Snapshot, tag: string): boolean {
    return this.tags?.includes(tag) ?? false;
  },
};

export function snapshotOf(data: Snapshot): Snapshot {
  return Object.setPrototypeOf(data, methods);
}

function matches(pattern: Value, value: Value | undefined): boolean {
  if (typeof value !== "object") return pattern === value;
  if (typeof pattern === "object") {
    return Object.entries(pattern).every(([state, inner]) =>
      matches(inner, value[state])
    );
  }
  const [state, ...inner] = pattern.split(".");
  return Object.hasOwn(value, pattern) ||
    (inner.length > 0 && matches(inner.join("."), value[state!]));
}
