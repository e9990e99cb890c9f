/**
 * Assigns durable actors to nodes by rendezvous hashing: if a node joins or leaves, only its own share moves.
 *
 * @module
 */

/** Returns the node that should run an actor; undefined without nodes. */
export function ownerOf(
  id: string,
  nodes: readonly string[],
): string | undefined {
  if (nodes.length < 2) return nodes[0];
  let owner: string | undefined, highest = -1;
  for (const node of nodes) {
    const weight = hash(`${node} ${id}`);
    if (weight < highest) continue;
    if (weight === highest && node > owner!) continue;
    owner = node;
    highest = weight;
  }
  return owner;
}

/** FNV-1a, with a final mix so that similar texts differ in all bits. */
function hash(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
