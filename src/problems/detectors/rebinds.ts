/**
 * Decides when an overlay's multicast socket has recovered. A firewall lets the socket bind again, and then refuses its
 * first datagram. If each bind ended the problem, the log would alternate between "Cannot send" and "works again".
 *
 * @module
 */
import type { NodeEvent } from "../../api/events.ts";

/** Time for which the socket must stay open, in ms. A new socket sends at once, so a firewall refuses it sooner. */
const provenMs = 1_000;

/** Deno reports a firewall as `no_route`, and Node and Bun as `permission_denied`. */
const firewallReasons = ["no_route", "permission_denied"];

export class Rebinds {
  /** The refused overlays, each with the time of its bind since the latest refusal, or Infinity. */
  readonly #boundAtMs = new Map<string, number>();

  /** Notes an event. Returns true for a bind that must not end the problem yet: `recovered` reports that overlay later. */
  holdsBack(event: NodeEvent, clock: { nowMs(): number }): boolean {
    if (event.type === "overlay_stopped") this.#boundAtMs.delete(event.overlay);
    if (!("socket" in event) || event.socket !== "multicast") return false;
    const { type, overlay } = event;
    if (type === "overlay_socket_refused") {
      if (firewallReasons.includes(event.reason)) {
        this.#boundAtMs.set(overlay, Infinity);
      } else this.#boundAtMs.delete(overlay);
    }
    const waits = type === "overlay_socket_bound" &&
      this.#boundAtMs.has(overlay);
    if (waits) this.#boundAtMs.set(overlay, clock.nowMs());
    return waits;
  }

  /** Yields each overlay that has recovered, once. */
  *recovered(nowMs: number): Generator<string> {
    for (const [overlay, atMs] of this.#boundAtMs) {
      if (nowMs - atMs < provenMs) continue;
      this.#boundAtMs.delete(overlay);
      yield overlay;
    }
  }
}
