/**
 * A small cluster to explore, in one process and only on the loopback interface: three connected nodes, an overlay in which
 * they publish events, some actors, one of which crashes now and then, and durable orders, one of which is stuck.
 *
 * It uses free ports, so that several demos can run at once.
 *
 * @module
 */
import { startNode } from "../node.ts";
import type { NodeEvent } from "../api/events.ts";
import type { Node } from "../api/node.ts";
import type { World } from "../ports/world.ts";
import type { HttpSettings } from "../protocol/settings/http.ts";
import { type DemoNodes, spawnActors } from "./cast.ts";
import { joinOverlay } from "./overlay.ts";
import { MemoryStore } from "../durable/store/memory/memory_store.ts";
import { openOrders } from "./orders.ts";

interface DemoParts {
  readonly world: World;
  /** The cluster's cookie, also used as the overlay's key. */
  readonly cookie: string;
  /** HTTP settings of the first node, which also shows the other two in the inspector. */
  readonly http: HttpSettings;
  readonly onEvent: (event: NodeEvent, node: string) => void;
  /** Cancels the start. */
  readonly signal: AbortSignal;
  /** The first of the ports to try for EPMD. Default: Erlang's own. */
  readonly epmdPort?: number;
}

export interface Demo extends AsyncDisposable {
  /** Only the first node serves HTTP. */
  readonly nodes: DemoNodes;
  /** The EPMD port that Erlang nodes need to find these nodes. */
  readonly epmdPort: number;
  /** Rejects if a node fails. */
  readonly closed: Promise<unknown>;
}

const address = "127.0.0.1";

const nodeNames: readonly [string, string, string] = [
  `north@${address}`,
  `south@${address}`,
  `west@${address}`,
];

/**
 * Further ports to try for EPMD. On Erlang's own port, 4369, an EPMD that already runs is used. The others are for hosts
 * where it knows nodes with the same names, or where another program has the port.
 */
const spareEpmdPorts = 10;

/**
 * Starts a demo.
 *
 * @throws {OverlayError} If no port is free for the overlay.
 * @throws {Error} If the nodes can't register with EPMD on any port.
 * @throws The signal's reason, if it is aborted during the start.
 */
export async function startDemo(parts: DemoParts): Promise<Demo> {
  const { epmdPort: first = 4_369 } = parts;
  const last = first + spareEpmdPorts;
  for (let epmdPort = first; epmdPort <= last; epmdPort++) {
    const nodes = await connectedBy(epmdPort, parts);
    if (!nodes) continue;
    const stop = async () => {
      await Promise.all(nodes.map((node) => node.stop()));
    };
    try {
      await joinOverlay(nodes, parts.cookie);
      spawnActors(nodes, () => parts.world.random.next());
      await openOrders(nodes[0]);
    } catch (error) {
      await stop();
      throw error;
    }
    const closed = Promise.all(nodes.map(({ closed }) => closed));
    // Prevents an unhandled rejection if the caller ignores `closed`.
    closed.catch(() => {});
    return { nodes, epmdPort, closed, [Symbol.asyncDispose]: stop };
  }
  throw new Error(
    `Cannot register nodes with EPMD on any port from ${first} to ${last}`,
  );
}

/** Starts and connects the nodes; returns undefined if they can't register with EPMD on this port. */
async function connectedBy(
  epmdPort: number,
  { world, cookie, http, onEvent, signal }: DemoParts,
): Promise<Demo["nodes"] | undefined> {
  const nodes: Node[] = [];
  let areConnected = false;
  await using _stopping = {
    async [Symbol.asyncDispose]() {
      if (areConnected) return;
      for (const node of nodes.toReversed()) await node.stop();
    },
  };
  for (const [index, name] of nodeNames.entries()) {
    let isRefused = false;
    const node = await startNode(
      {
        name,
        topologies: {},
        // Starts even if no port is free for HTTP: Erlang nodes can still call its actors.
        wait_for_network: true,
        allow_chaos: true,
        distribution: {
          cookie,
          address,
          epmd_address: address,
          epmd_port: epmdPort,
          connect: nodeNames.slice(0, index),
        },
        ...(index === 0 && { http, durable: { store: new MemoryStore() } }),
      },
      world,
      (event) => {
        if (event.type === "epmd_refused") isRefused = true;
        onEvent(event, name);
      },
      signal,
    );
    nodes.push(node);
    if (isRefused) return undefined;
    for (const before of nodeNames.slice(0, index)) await node.connect(before);
  }
  areConnected = true;
  const [north, south, west] = nodes;
  return [north!, south!, west!];
}
