/**
 * The topologies of a node, and their error.
 *
 * @module
 */
import type { GossipSettings } from "../protocol/settings/node.ts";

/**
 * Manages a node's topologies. A topology discovers other nodes by exchanging heartbeats over UDP. You can add and remove
 * topologies while the node runs.
 */
export interface Topologies {
  /** Names of the topologies, in the order in which they were added. */
  names(): readonly string[];
  /**
   * Starts a topology.
   *
   * @returns Resolves once the topology's socket is bound. If a network route or interface is missing, the promise
   *   resolves without waiting for it, and the topology keeps trying.
   * @throws {SettingsError} Lists all unknown and invalid settings.
   * @throws {TopologyError} If the name is taken or the system refuses the address. Then nothing is added.
   */
  add(name: string, settings: GossipSettings): Promise<void>;
  /**
   * Replaces all settings of a running topology; omitted settings get their defaults. Known peers stay. The socket is
   * bound again only if the address, the groups, the port or the TTL changes.
   *
   * @throws {SettingsError} Lists all unknown and invalid settings.
   * @throws {TopologyError} If there is no such topology, or the system refuses the new address. Then the old settings
   * stay in force.
   */
  reconfigure(name: string, settings: GossipSettings): Promise<void>;
  /** Stops a topology and forgets its peers. Returns whether it existed. */
  remove(name: string): Promise<boolean>;
  /**
   * The settings in force, including defaults. The secret is hidden.
   *
   * @throws {TopologyError} If there is no such topology.
   */
  settings(name: string): Readonly<Record<string, unknown>>;
  /**
   * Sets whether the node publishes `heartbeat_sent` and `heartbeat_received` events for this topology.
   *
   * @throws {TypeError} If there is no such topology.
   */
  setDebug(name: string, on: boolean): void;
}

/**
 * A topology, which discovers other nodes, could not be started or changed.
 *
 * @example Add a topology, unless the node has it already.
 * ```ts ignore
 * import { startNode, TopologyError } from "rookery";
 *
 * const node = await startNode();
 * await node.topologies.add("lab", { port: 45_893 }).catch((error) => {
 *   if (!(error instanceof TopologyError && error.reason === "exists")) throw error;
 * });
 * ```
 */
export class TopologyError extends Error {
  override readonly name = "TopologyError";
  /**
   * A code for the cause: `exists` if the topology's name is taken, `missing` if there is no such topology, `stopped` if the
   * node has stopped, or the reason why the operating system refused an address.
   */
  readonly reason: string;

  constructor(message: string, reason: string) {
    super(message);
    this.reason = reason;
  }
}
