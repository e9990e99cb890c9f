/**
 * A firewall lets an overlay's multicast socket bind again, and then refuses its first datagram. So that socket has
 * recovered only once it has stayed open for a moment.
 *
 * @module
 */
import type { NodeEvent } from "../../api/events.ts";

/** Time for which the socket must stay open, in ms. It greets the group at once. */
const provenMs = 1_000;

/** What Deno and the other runtimes report for a firewall. */
const firewallReasons = ["no_route", "permission_denied"];

export class Rebinds {
  /** The refused overlays, each with the time of its bind since the latest refusal, or Infinity. */
  readonly #boundAtMs = new Map<string, number>();

  /** Returns whether the event is a bind that must not end its problem yet. */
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
