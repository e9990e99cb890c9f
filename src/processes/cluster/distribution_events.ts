/**
 * Converts events of the distribution's actors to public events.
 *
 * @module
 */
import type { ConnectionsNotification } from "../../../actors/distribution/connections_events.ts";
import type { DiscoveryNotification } from "../../../actors/distribution/discovery.ts";
import type { EpmdNotification } from "../../../actors/distribution/epmd.ts";
import type { ListenerNotification } from "../../../actors/distribution/listener.ts";
import type { DistributionNotification } from "../../api/distribution.ts";
import { adviceFor } from "../../protocol/advice.ts";

export type EmittedInDistribution =
  | ConnectionsNotification
  | DiscoveryNotification
  | EpmdNotification
  | ListenerNotification;

/** Returns the public events for an emitted one. */
export function distributionNotificationsOf(
  emitted: EmittedInDistribution,
): readonly DistributionNotification[] {
  switch (emitted.type) {
    case "node.up": {
      const { node, hidden, direction, durationMs } = emitted;
      const up = { type: "node_up", node, hidden } as const;
      if (direction === "in") return [up];
      return [{ type: "connect_node_ok", node, durationMs }, up];
    }
    case "node.down": {
      const { node, hidden, reason } = emitted;
      return [{ type: "node_down", node, hidden, reason }];
    }
    case "connect.failed": {
      const { node, reason, durationMs, isRepeated } = emitted;
      return isRepeated ? [] : [unreachable(node, reason, durationMs)];
    }
    case "connections.refused": {
      const { reason, count } = emitted;
      return [{ type: "connections_refused", reason, count }];
    }
    case "discovery.resolved": {
      const { source, nodes, isRepeated } = emitted;
      return isRepeated ? [] : [{ type: "nodes_discovered", source, nodes }];
    }
    case "discovery.refused": {
      const { isRepeated, type: _, ...refusal } = emitted;
      const advice = adviceFor(refusal.reason);
      return isRepeated
        ? []
        : [{ type: "discovery_refused", ...refusal, advice }];
    }
    case "listener.bound": {
      const { address, port } = emitted;
      return [{ type: "distribution_listening", address, port }];
    }
    case "listener.refused": {
      const { reason, message, retryInMs } = emitted;
      const advice = adviceFor(reason);
      const refusal = { reason, message, advice, retryInMs };
      return [{ type: "distribution_refused", ...refusal }];
    }
    case "epmd.registered":
      return [{ type: "epmd_registered", port: emitted.port }];
    case "epmd.serving":
      return [{ type: "epmd_serving", port: emitted.port }];
    case "epmd.refused": {
      const { reason, retryInMs } = emitted;
      const advice = adviceFor(reason);
      return [{ type: "epmd_refused", reason, advice, retryInMs }];
    }
  }
}

export function unreachable(
  node: string,
  detail: string,
  durationMs: number,
): DistributionNotification {
  const reason = detail === "ignored" ? "not_part_of_network" : "unreachable";
  const advice = adviceFor(detail);
  return {
    type: "connect_node_error",
    node,
    reason,
    detail,
    advice,
    durationMs,
  };
}
