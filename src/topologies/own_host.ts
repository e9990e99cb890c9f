/**
 * Learns from probes which addresses this host has, and when another node starts on it. Each run of a node sends a probe
 * with a new id, even if it only listens or has the name of a killed node.
 *
 * @module
 */
import { AgeMap } from "../protocol/general/age_map.ts";
import { isLoopback } from "../wire/addresses.ts";
import type { GossipValue } from "../wire/libcluster/codec.ts";

/**
 * A node sends this on the loopback interface when its socket there opens, since its own probe needs a network. It asks the
 * nodes on this host for a heartbeat. libcluster ignores it, like any probe.
 */
export const hello = { type: "probe", id: "0".repeat(32) } as const;

export function isHello(value: GossipValue | undefined): boolean {
  return value?.type === "probe" && value.id === hello.id;
}

/** How many addresses and ids are remembered. Anyone can send probes. */
const entriesMax = 256;

export class OwnHost {
  readonly #ownProbeId: string;
  readonly #addresses = new AgeMap<true>(entriesMax);
  readonly #probeIds = new AgeMap<true>(entriesMax);

  constructor(ownProbeId: string) {
    this.#ownProbeId = ownProbeId;
  }

  has(address: string): boolean {
    return isLoopback(address) || this.#addresses.get(address) === true;
  }

  /** Returns whether this is a hello, or the first probe of another node on this host. */
  noteProbe(id: string, address: string): boolean {
    if (id === hello.id) return isLoopback(address);
    if (id === this.#ownProbeId) {
      this.#addresses.set(address, true);
      return false;
    }
    if (!this.has(address) || this.#probeIds.get(id)) return false;
    this.#probeIds.set(id, true);
    return true;
  }
}
