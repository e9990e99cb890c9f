/**
 * A module for the command `durable check`.
 *
 * @module
 */
import type { Node } from "rookery";
import { room } from "../room.ts";

export function host(node: Pick<Node, "host">): void {
  node.host("room", room, { store: { everyMs: 1_000 }, idleMs: 60_000 });
}
