/**
 * Groups entries by node, so that the loss of a node costs only as much as its entries.
 *
 * @module
 */
import { SetMap } from "../general/set_map.ts";

/** Limit of links or monitors between one node and this one, each about 300 bytes. */
const entriesPerNodeMax = 262_144;

export class NodeIndex<Entry> extends SetMap<Entry> {
  /** Whether the node has reached its limit. */
  isFull(node: string): boolean {
    return this.get(node).size >= entriesPerNodeMax;
  }
}
