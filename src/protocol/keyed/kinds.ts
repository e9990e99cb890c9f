/**
 * Finds a type that connected hosts run both as durable and as keyed. Those kinds place their keys separately, so each would have
 * its own state of a key. Saved and in-memory hosts place theirs together.
 *
 * @module
 */
import { hostsEntry } from "./entries.ts";

/** Returns why the hosts of a type must refuse its calls; undefined if they may take them. */
export function whyMixed(
  type: string,
  nodesOf: (entry: string) => readonly string[],
): string | undefined {
  const [keyed] = nodesOf(hostsEntry(type));
  const durable = keyed && nodesOf(type)[0];
  return durable &&
    `Cannot call ${type}: ${durable} hosts it as durable, and ${keyed} in memory or saved, so a key could have two states. Stop the hosts of one kind, or give all the same option store`;
}
