/**
 * What a test of `explore` gets and gives.
 *
 * @module
 */
import type { AnyRef } from "../otp/mod.ts";
import type { DurableStore } from "../ports/store.ts";
import type { World } from "../ports/world.ts";

/**
 * What can go wrong. A service is the store, or whatever a node reaches with {@linkcode ExploredHost.call}.
 *
 * - `kill`: one node or all end as by `kill -9`, and start again later.
 * - `redeploy`: a node stops gracefully, and starts again.
 * - `pause`: a node freezes, and then goes on.
 * - `partition`: a node can't reach the other nodes.
 * - `outage`: a service fails for one node or for all.
 * - `drop`: one call or its answer is lost, and the caller gets an error.
 * - `delay`: one call or its answer is late.
 */
export type FaultKind =
  | "kill"
  | "redeploy"
  | "pause"
  | "partition"
  | "outage"
  | "drop"
  | "delay";

/** Options for `explore`. */
export interface ExploreOptions {
  /** The number of runs with faults. Default: 200. */
  readonly runs?: number;
  /** The faults that the program must survive. Default: all. */
  readonly faults?: readonly FaultKind[];
  /** How long a fault lasts at most, in simulated ms. Default: 20,000. */
  readonly faultMs?: number;
  /** How long a run may take, besides its faults, in simulated ms. Default: 120,000. */
  readonly limitMs?: number;
  /** Another seed gives other runs. Default: 1. */
  readonly seed?: number;
  /** Repeats only the run that an error has named. The text may mean another run in another release. */
  readonly replay?: string;
}

/** What `explore` has tried. */
export interface Explored {
  readonly runs: number;
  /** The pairs of a step and a fault for which `runs` was too low. */
  readonly untried: number;
}

/** The part of a node that `explore` uses. */
export interface ExploredNode {
  readonly root: AnyRef;
  stop(): Promise<void>;
}

/** Starts `count` nodes. It calls `start` for each of them, and again for each restart. */
export type StartCluster = <Node extends ExploredNode>(
  count: number,
  start: (host: ExploredHost) => Promise<Node>,
) => Promise<ExploredCluster<Node>>;

/** What one process has, from its start to its end. */
export interface ExploredHost {
  /** From 1 on. The host's address is `10.0.0.NUMBER`. */
  readonly number: number;
  /** The second argument of `startNode`. */
  readonly world: World;
  /** The store that all nodes share. */
  readonly store: DurableStore;
  /** Calls a fake service, whose part is `effect`. Faults strike before and after it. A dead process calls nothing. */
  call<Result>(service: string, effect: () => Result): Promise<Awaited<Result>>;
}

/** The nodes of one run. */
export interface ExploredCluster<Node> {
  /**
   * Acts as a client behind a load balancer: runs `handle` on a node that is up, or on the node with the number `on`. If a
   * fault leaves the client without an answer, it tries again, unless `retry` is false.
   */
  request<Result>(
    handle: (node: Node) => Result,
    options?: { readonly on?: number; readonly retry?: boolean },
  ): Promise<Awaited<Result>>;
  /** Waits in simulated time. */
  sleep(ms: number): Promise<void>;
  /** Waits until the cluster has recovered from all faults, and then repeats `check` until it passes. It gets all nodes. */
  check(check: (node: Node, ...others: Node[]) => unknown): Promise<void>;
}
