/**
 * A module for the command `durable check`. Its rooms have a new delay.
 *
 * @module
 */
import type { Node } from "rookery";
import { createMachine } from "xstate";

const room = createMachine({
  id: "room",
  initial: "open",
  states: { open: { after: { 1_000: "closed" } }, closed: { type: "final" } },
});

export function host(node: Pick<Node, "host">): void {
  node.host("room", room, { store: { everyMs: 1_000 }, idleMs: 60_000 });
}
