/**
 * Keeps a node that hosts keyed actors from being ready until it has found the cluster that it looks up. Otherwise
 * a rollout would stop the old nodes, which have the keys, before the new one knows them.
 *
 * The node has found its cluster when it has met a host that is ready, or when its lookups leave no doubt. Until then,
 * it starts no key without a store either, since that key may run elsewhere.
 *
 * @module
 */
import type { DistributionNotification } from "../../api/distribution.ts";
import type { Clock } from "../../ports/world.ts";
import {
  type Doubt,
  textOf,
} from "../../protocol/distribution/cluster_search.ts";
import type { RunningDistribution } from "./distribution.ts";
import { warning } from "./distribution_events.ts";

/** Time after which a node whose lookups answer is ready anyway, in ms. The DNS of Kubernetes keeps an answer for 30 s. */
const searchMsMax = 45_000;

/** Time between two lookups during the search, in ms. */
const lookupMs = 1_000;

/** What the search needs from the host of one type. */
export interface SearchingHost {
  /** It is open once it has heard from all other hosts that it knows of. */
  readonly hosts: Readonly<Record<"isOpen" | "hasMetReadyHost", boolean>>;
  /** Tells the other hosts that `isSearching` has changed. */
  retell(): void;
}

interface SearchParts {
  readonly clock: Clock;
  readonly distribution: RunningDistribution | undefined;
  /** Whether the node is about to learn what a further node hosts. */
  isConnecting(): boolean;
  publish(notification: DistributionNotification): void;
}

export class ClusterSearch {
  readonly #parts: SearchParts;
  readonly #hosts: SearchingHost[] = [];
  /** Once it is over, the node stays ready whatever happens to its lookups. */
  #isOver: boolean;
  #endsMs = Infinity;
  /** When the node warns, and returns to the usual time between lookups. */
  #warnsAtMs = Infinity;
  #timer: ReturnType<Clock["setTimeout"]> | undefined;

  constructor(parts: SearchParts) {
    this.#parts = parts;
    this.#isOver = !parts.distribution;
  }

  /** Whether the node had not found its cluster at the latest check. */
  get isSearching(): boolean {
    return !this.#isOver;
  }

  /** The search begins with the first host. */
  add(host: SearchingHost): void {
    if (this.#hosts.push(host) > 1 || this.#isOver) return;
    this.#isOver = !this.#parts.distribution!.looksUp;
    if (this.#isOver) return;
    this.#endsMs = this.#warnsAtMs = this.#parts.clock.nowMs() + searchMsMax;
    this.#wait();
  }

  /** Returns why the node isn't ready, or ends the search. */
  check(): Doubt | undefined {
    if (this.#isOver || this.#hosts.length === 0) return undefined;
    const doubt = this.#doubt();
    if (!doubt) this.#end();
    return doubt;
  }

  /** Call it when the node begins to stop. */
  stop(): void {
    if (this.#timer !== undefined) this.#parts.clock.clearTimeout(this.#timer);
  }

  #doubt(): Doubt | undefined {
    const { distribution, isConnecting } = this.#parts;
    const hosts = this.#hosts.map(({ hosts }) => hosts);
    const areOpen = hosts.every(({ isOpen }) => isOpen);
    if (areOpen && hosts.some((host) => host.hasMetReadyHost)) return undefined;
    const doubt = distribution!.doubt();
    if (doubt || areOpen && !isConnecting()) return doubt;
    return { cause: "the node is still looking for other hosts of its keys" };
  }

  #wait(): void {
    this.#timer = this.#parts.clock.setTimeout(() => this.#tick(), lookupMs);
  }

  #tick(): void {
    const { clock, distribution, publish } = this.#parts, doubt = this.check();
    if (!doubt) return;
    const nowMs = clock.nowMs();
    if (doubt.lacksAnswer) this.#endsMs = nowMs + searchMsMax;
    const givesUp = nowMs >= this.#endsMs;
    if (givesUp) this.#end();
    else this.#wait();
    if (!givesUp && nowMs < this.#warnsAtMs) {
      if (this.#warnsAtMs < Infinity) distribution!.lookUpAgain();
      return;
    }
    this.#warnsAtMs = Infinity;
    const [state, effect] = givesUp
      ? [
        "is ready anyway",
        "It may run second copies of keys, and nodes that stop can't hand theirs to it",
      ]
      : ["isn't ready", "It starts no key without a store"];
    publish(warning(
      "cluster_not_found",
      `This node has not found its cluster within ${
        searchMsMax / 1_000
      } s, and ${state}: ${textOf(doubt)}. ` +
        `${effect}. Check distribution.connect and the network`,
    ));
  }

  #end(): void {
    this.#isOver = true;
    this.stop();
    for (const host of this.#hosts) host.retell();
  }
}
