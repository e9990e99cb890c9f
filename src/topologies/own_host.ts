/**
 * Learns from probes which addresses this host has, and when another node starts on it. Each run of a node sends a probe
 * with a new id, even if it only listens or has the name of a killed node.
 *
 * @module
 */
import { AgeMap } from "../protocol/general/age_map.ts";
import { isLoopback } from "../wire/addresses.ts";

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

  /** Returns whether this is the first probe of another node on this host. */
  noteProbe(id: string, address: string): boolean {
    if (id === this.#ownProbeId) {
      this.#addresses.set(address, true);
      return false;
    }
    if (!this.has(address) || this.#probeIds.get(id)) return false;
    this.#probeIds.set(id, true);
    return true;
  }
}
