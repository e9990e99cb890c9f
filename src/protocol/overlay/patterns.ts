/**
 * XState's wildcards. A pattern travels as a subscription to a type with a reserved prefix, so `"*"` stays an ordinary
 * type for `subscribe` and for older members.
 *
 * @module
 */
import { isBuiltIn } from "./events.ts";

export const patternPrefix = "rookery.match:";

export type Types = Pick<ReadonlySet<string>, "has">;

/** The results of `subscriptionsFor`, which each event needs several times. */
const known = new Map<string, readonly string[]>();
const knownMax = 4_096;

/** The subscription for a type, for `"*"`, or for a pattern such as `"sensor.*"`. */
export function subscriptionOf(text: string): string {
  return /^([^*]+\.)?\*$/.test(text) ? patternPrefix + text : text;
}

/** The subscriptions that get all events of a type, or of another subscription. */
export function subscriptionsFor(type: string): readonly string[] {
  const found = known.get(type);
  if (found) return found;
  const all = new Set([type]);
  const isPattern = type.startsWith(patternPrefix);
  // `xstate.stop` or `*` would end a machine that listens to everything.
  if (
    isPattern || !isBuiltIn(type) && !/^(xstate\.|rookery\.|\*$)/.test(type)
  ) {
    let start = patternPrefix;
    all.add(`${start}*`);
    for (const word of type.slice(isPattern ? start.length : 0).split(".")) {
      all.add(`${start += `${word}.`}*`);
    }
  }
  if (known.size >= knownMax) known.clear();
  return known.set(type, [...all]).get(type)!;
}

export function wants(subscriptions: Types, type: string): boolean {
  return subscriptionsFor(type).some((each) => subscriptions.has(each));
}
