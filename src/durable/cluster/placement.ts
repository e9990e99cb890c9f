/**
 * Assigns durable actors to nodes by rendezvous hashing: if a node joins or leaves, only its own share moves.
 *
 * @module
 */
import { hashOf, mixed } from "../../protocol/stable_hash.ts";

/** Returns the node that should run an actor; undefined without nodes. */
export function ownerOf(
  id: string,
  nodes: readonly string[],
): string | undefined {
  if (nodes.length < 2) return nodes[0];
  let owner: string | undefined, highest = -1;
  for (const node of nodes) {
    const weight = mixed(hashOf(`${node} ${id}`)) >>> 0;
    if (weight < highest) continue;
    if (weight === highest && node > owner!) continue;
    owner = node;
    highest = weight;
  }
  return owner;
}
