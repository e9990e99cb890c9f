/**
 * What the command tells its user about discovery: which nodes see this one, and what to try next.
 *
 * @module
 */
import {
  type NodeSettings,
  resolveSettings,
} from "../protocol/settings/node.ts";
import {
  type LoopbackRole,
  loopbackRoleOf,
} from "../protocol/topology/loopback.ts";
import { invocation } from "./invocation.ts";

/** Whether the node announces itself to this computer alone. */
export function isLocalCluster(
  settings: NodeSettings,
  loopback: LoopbackRole | undefined,
): boolean {
  return Object.values(resolveSettings(settings).topologies)
    .some((topology) => loopbackRoleOf(topology, loopback) === "announce");
}

/** The lines to print once the node has started. */
export function discoveryHints(
  settings: NodeSettings,
  loopback: LoopbackRole | undefined,
): readonly string[] {
  if (isLocalCluster(settings, loopback)) {
    return [
      "next: run the same command in a second terminal, and the two nodes find each other",
      "next: add --announce, and other computers find this node too",
      `next: see a whole cluster with ${invocation("--allow-net")} demo`,
    ];
  }
  const topologies = Object.values(resolveSettings(settings).topologies);
  return topologies.every(({ announce }) => announce) ? [] : [
    "listening only: this node discovers others, but they don't discover it. With --announce they do, and libcluster nodes try to connect.",
  ];
}
