/**
 * Clusters with different secrets may share a group and a port. A node then refuses each of its neighbours' heartbeats,
 * which is worth one line.
 *
 * @module
 */
import type { NodeEvent } from "../api/events.ts";

/** A neighbour is reported again after a silence of this length, in ms. */
const forgottenAfterMs = 600_000;

/** Reasons for packets that this node can't decrypt or authenticate. */
const mismatches: ReadonlySet<string> = new Set([
  "wrong_secret",
  "wrong_key",
  "not_enveloped",
  "not_heartbeat",
  "authenticated_gossip",
  "not_authenticated",
  "unknown_key",
  "forged",
]);

/** A neighbour also causes these now and then: the wrong key decrypts to random bytes, and a refused member leaves. */
const sideEffects: ReadonlySet<string> = new Set([
  "missing_field",
  "wrong_type",
  "too_many",
  "unknown_version",
  "unknown_member",
]);

type Refusal = Extract<
  NodeEvent,
  { type: "datagrams_refused" | "digests_refused" }
>;

/** The setting in which the sender of refused packets probably differs from this node. */
export function differingSetting(event: NodeEvent): string | undefined {
  if (!isRefusal(event) || !mismatches.has(event.reason)) return undefined;
  if (event.reason === "authenticated_gossip") {
    return "libcluster strategy (AuthenticatedGossip)";
  }
  return "topology" in event || event.reason === "wrong_secret"
    ? "secret"
    : "symmetric_key or cipher";
}

export class Neighbours {
  #known: { place: string; setting: string; seenAtMs: number }[] = [];

  /** Records an event, and returns whether it only repeats that a topology or an overlay has a neighbour. */
  isRepeated(event: NodeEvent): boolean {
    if (!isRefusal(event)) return false;
    const { atMs, reason } = event, setting = differingSetting(event);
    const place = "topology" in event
      ? `topologies/${event.topology}`
      : `overlays/${event.overlay}`;
    this.#known = this.#known
      .filter(({ seenAtMs }) => atMs - seenAtMs < forgottenAfterMs);
    const here = this.#known.filter((one) => one.place === place);
    if (!setting) return here.length > 0 && sideEffects.has(reason);
    const known = here.find((one) => one.setting === setting);
    if (known) known.seenAtMs = atMs;
    else this.#known.push({ place, setting, seenAtMs: atMs });
    return known !== undefined;
  }
}

function isRefusal(event: NodeEvent): event is Refusal {
  return event.type === "datagrams_refused" || event.type === "digests_refused";
}
