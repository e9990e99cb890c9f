/**
 * Waits for the parts of a node that start: each reports when its socket is bound or refused.
 *
 * @module
 */
import { isChoice } from "./interfaces.ts";
import type { ResolvedSettings } from "./settings/node.ts";
import { isFinal } from "./socket_changes.ts";

/** Time limit for a node to start, in ms. Exceeds EPMD's limit for a registration. */
export const startMsMax = 10_000;

/**
 * How much longer a node may wait for an address, in ms: as long as systemd waits for the network. It needs one for a
 * generated name that other nodes use, since that can't change later.
 */
export function addressWaitMs(
  { name, topologies, distribution, wait_for_network }: ResolvedSettings,
): number {
  const needsAddress = !name?.includes("@") &&
    Object.values(topologies).some(({ announce }) => announce || distribution);
  return wait_for_network && needsAddress ? 120_000 : 0;
}

/**
 * Whether a node that starts without an address opens up once it has one. The settings must choose the interface of the
 * first topology, which names the node: by default, a laptop would open its ports on any network where it wakes up.
 */
export function opensLate({ topologies }: ResolvedSettings): boolean {
  return isChoice(Object.values(topologies)[0]?.multicast_if);
}

export class Startup {
  /** Paths of the parts that have not reported yet. */
  readonly #awaited: Set<string>;
  readonly #waitsForNetwork: boolean;
  readonly #onDone: () => void;
  readonly #settled = Promise.withResolvers<void>();

  /** @param onDone Called synchronously when the last part reports. */
  constructor(
    { topologies, distribution, http, wait_for_network }: ResolvedSettings,
    onDone: () => void,
  ) {
    this.#onDone = onDone;
    this.#waitsForNetwork = wait_for_network;
    this.#awaited = new Set([
      "identity",
      ...Object.keys(topologies).map((name) => `topologies/${name}`),
      ...distribution ? ["distribution/listener"] : [],
      ...distribution && distribution.erl_epmd_port === undefined
        ? ["distribution/epmd"]
        : [],
      ...http ? ["http"] : [],
    ]);
  }

  /** Resolves when all parts have reported. Rejects if one was refused for good. */
  get done(): Promise<void> {
    return this.#settled.promise;
  }

  /** A part is ready, or was refused. */
  report(part: string, refusal?: Error & { readonly reason: string }): void {
    if (!this.#awaited.has(part)) return;
    if (refusal && isFinal(refusal.reason) && !this.#waitsForNetwork) {
      return this.fail(refusal);
    }
    this.#awaited.delete(part);
    if (this.#awaited.size > 0) return;
    this.#onDone();
    this.#settled.resolve();
  }

  fail(error: unknown): void {
    this.#settled.reject(error);
  }

  lateness(limitMs: number): Error {
    const silent = [...this.#awaited].join(", ") || "overlays";
    const limit = `${limitMs / 1_000} s`;
    return new Error(
      `The node did not start within ${limit}. Not ready: ${silent}`,
    );
  }
}
