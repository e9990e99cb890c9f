/**
 * What a node knows about its members, peers and connections, for the inspector. Collected on demand, and limited: long lists
 * are cut, and their full length is given.
 *
 * @module
 */
import type {
  ConnectionFacts,
  MemberFacts,
  NodeFacts,
  TopologyFacts,
} from "../watch/frame.ts";
import type { Node, NodeView, PeerView } from "../../api/node.ts";
import type { MemberView } from "../../api/overlays.ts";
import type { OverlayActivity } from "../../protocol/overlay/activity.ts";

/** Most members of an overlay, peers of a topology, or connections listed. The page can't draw more. */
export const listedMax = 5_000;

/** Most subscribers of an overlay listed, and most types of each. */
const subscribersMax = 200, typesMax = 20;

type FactsHost = Pick<
  Node,
  "overlays" | "topologies" | "peers" | "nodes"
>;

export function nodeFacts(
  node: FactsHost,
  activity: (overlay: string) => OverlayActivity,
): NodeFacts {
  const { overlays, topologies } = node;
  const peers = Map.groupBy(node.peers(), ({ topology }) => topology);
  return {
    overlays: overlays.names().map((name) => {
      const members = overlays.members(name);
      const { traffic, subscribers, types } = activity(name);
      return {
        name,
        memberName: overlays.settings(name).member_name,
        members: members.slice(0, listedMax).map(memberFacts),
        memberCount: members.length,
        traffic: { ...traffic },
        types,
        subscribers: subscribers
          .toSorted((a, b) => (b.backlog ?? 0) - (a.backlog ?? 0))
          .slice(0, subscribersMax)
          .map(({ types, ...subscriber }) => ({
            ...subscriber,
            types: types.slice(0, typesMax),
            typeCount: types.length,
          })),
        subscriberCount: subscribers.length,
      };
    }),
    topologies: topologies.names().map((name) =>
      topologyFacts(name, peers.get(name) ?? [])
    ),
    connections: node.nodes().slice(0, listedMax).map(connectionFacts),
  };
}

function memberFacts(
  { name, state, ip, port, lastSeenAtMs, local }: MemberView,
): MemberFacts {
  const side = local ? "bridge" : "group";
  const address = ip.includes(":") ? `[${ip}]:${port}` : `${ip}:${port}`;
  return { name, address, state, side, lastSeenAtMs: Math.round(lastSeenAtMs) };
}

function topologyFacts(
  name: string,
  peers: readonly PeerView[],
): TopologyFacts {
  const listed = peers.slice(0, listedMax);
  return {
    name,
    peers: listed.map(({ node, address, state, lastSeenAtMs }) => ({
      node,
      address,
      state,
      lastSeenAtMs: Math.round(lastSeenAtMs),
    })),
    peerCount: peers.length,
  };
}

function connectionFacts(
  { node, sinceMs, path, ...known }: NodeView,
): ConnectionFacts {
  return { node, path, about: { ...known, sinceMs: Math.round(sinceMs) } };
}
