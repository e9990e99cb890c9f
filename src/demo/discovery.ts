/**
 * Lets the demo's nodes find each other with Gossip, on the loopback interface.
 *
 * @module
 */
import type { Node } from "../api/node.ts";
import { TopologyError } from "../api/topologies.ts";
import { inTime } from "../ports/in_time.ts";
import type { Clock } from "../ports/world.ts";
import { causeOf } from "../protocol/advice.ts";
import type { GossipSettings } from "../protocol/settings/node.ts";

const topology = "gossip";

/** From the local scope of RFC 2365. It isn't one of libcluster's, so that other nodes on this host receive nothing. */
const group = "239.255.66.67";

/** Time limit for all connections, in ms. Each node sends at least two heartbeats in that time. */
const meetingMsMax = 10_000;

/**
 * Adds a topology to all nodes, and waits until each is connected to the others. If multicast doesn't work, removes the
 * topology again and returns the cause.
 */
export async function discoverEachOther(
  nodes: readonly Node[],
  own: Pick<GossipSettings, "port" | "secret">,
  clock: Clock,
): Promise<string | undefined> {
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const areConnected = (): boolean =>
    nodes.every((node) =>
      nodes.every((other) =>
        other === node || node.nodes().some((each) => each.node === other.name)
      )
    );
  const subscriptions = nodes.map((node) =>
    node.events.subscribe((event) => {
      if (event.type === "socket_refused") resolve(causeOf(event.reason));
      if (event.type === "node_up" && areConnected()) resolve(undefined);
    })
  );

  try {
    for (const node of nodes) {
      await node.topologies.add(topology, {
        ...own,
        multicast_addr: group,
        multicast_if: "127.0.0.1",
      }).catch((error) => {
        if (!(error instanceof TopologyError)) throw error;
        resolve(causeOf(error.reason));
      });
    }
    const late = (): string =>
      "the nodes didn't receive each other's heartbeats";
    const cause = await inTime(clock, meetingMsMax, promise, late);
    if (cause === undefined) return undefined;
    for (const node of nodes) await node.topologies.remove(topology);
    return cause;
  } finally {
    for (const unsubscribe of subscriptions) unsubscribe();
  }
}
