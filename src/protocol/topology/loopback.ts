/**
 * Decides whether a topology of the command also works on the loopback interface, so that nodes on one host find each
 * other without sending a heartbeat to the network.
 *
 * @module
 */
import type { ResolvedTopology } from "../settings/node.ts";

/** What a topology does on the loopback interface, in addition to listening to the network. */
export type LoopbackRole = "announce" | "listen";

/** The `wanted` role, unless the settings announce the node to the network or say which interface it uses. */
export function loopbackRoleOf(
  { announce, broadcast_only, if_addr, multicast_if }: ResolvedTopology,
  wanted: LoopbackRole | undefined,
): LoopbackRole | undefined {
  const hasInterface = broadcast_only || if_addr !== "0.0.0.0" ||
    multicast_if !== undefined;
  return announce || hasInterface ? undefined : wanted;
}
