/**
 * Assigns keys to nodes by rendezvous hashing: if a node joins or leaves, only its own share moves.
 *
 * All releases must compute the same owners, or their hosts never agree.
 *
 * @module
 */
import { hashOf, mixed } from "../stable_hash.ts";

export class Placement {
  /** Sorted, and each once. */
  readonly nodes: readonly string[];
  readonly #seeds: readonly number[];

  constructor(nodes: Iterable<string>) {
    this.nodes = [...new Set(nodes)].sort();
    this.#seeds = this.nodes.map((node) => mixed(hashOf(node)));
  }

  /** Undefined without nodes. */
  ownerOf(id: string): string | undefined {
    const seeds = this.#seeds;
    if (seeds.length < 2) return this.nodes[0];
    const hash = hashOf(id);
    let owner = 0, highest = -Infinity;
    for (let at = 0; at < seeds.length; at++) {
      const weight = mixed(hash ^ seeds[at]!);
      if (weight <= highest) continue;
      owner = at;
      highest = weight;
    }
    return this.nodes[owner];
  }

  /** Takes sorted nodes. */
  isAmong(nodes: readonly string[]): boolean {
    return isSame(nodes, this.nodes);
  }
}

export function isSame(
  one: readonly string[],
  other: readonly string[],
): boolean {
  return one === other || one.length === other.length &&
      one.every((text, at) => text === other[at]);
}
