/**
 * Replaces the stopwatch of a node, whose own reads real time even in a simulation. The replacement knows of no hosted type
 * that has the option `freeze`.
 *
 * @module
 */
import { createMachine } from "xstate";
import type { Node } from "../../mod.ts";
import {
  NodeStopwatch,
  type StopwatchParts,
} from "../../src/inspector/node/node_stopwatch.ts";
import { type AnyRef, rootOf } from "../../src/otp/mod.ts";
import { type Witness, witnessOf } from "../../src/xstate/witness.ts";

/** Finds them through a short-lived actor. */
export function rootAndWitnessOf(
  node: Node,
): { root: AnyRef; witness: Witness } {
  let ref: AnyRef | undefined;
  const scout = createMachine({ entry: ({ self }) => void (ref = self) });
  node.spawn(`scout-${node.name.split("@")[0]}`, scout).stop();
  return { root: rootOf(ref!), witness: witnessOf(ref!)! };
}

export function replaceStopwatch(
  node: Node,
  time: Pick<StopwatchParts, "nowMs" | "cpuMs" | "later" | "overloads">,
): NodeStopwatch {
  const { root, witness } = rootAndWitnessOf(node);
  const tree = { root, closed: node.closed };
  return new NodeStopwatch({ tree, witness, hasFreeze: () => false, ...time });
}
