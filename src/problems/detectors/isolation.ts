/**
 * Finds out whether a node is alone although its settings name others. With multicast, it may well be the only one.
 *
 * @module
 */
import type { NodeEvent } from "../../api/events.ts";
import type { Node } from "../../api/node.ts";
import type { Finding } from "../finding.ts";
import { hasDefaultAddress } from "../../protocol/overlay/by_name.ts";
import type { Isolation } from "../../protocol/overlay/seed_addresses.ts";
import { seedAdvice } from "../../protocol/overlay/seed_advice.ts";

/** Time for which being alone is normal, in ms. */
const graceMs = 30_000;

/** The same with `seeds`. Kubernetes may cache an answer for 30 s. */
const seedsGraceMs = 60_000;

/** Most names in a text. */
const namesMax = 3;

export interface Cluster {
  readonly downAfterMs: number;
  expected(): { nodes: readonly string[]; failing: readonly string[] };
  isAlone(expected: readonly string[]): boolean;
  /** A connected Rookery node on another host that the setting `connect` leads to. */
  distantNode?(): string | undefined;
}

export class IsolationDetector {
  /** Whether another node or member has ever been there. */
  hasMetOthers = false;
  /** Whether the latest departure from the cluster was orderly: the other node was stopped, and not cut off. */
  #hasNodeLeft = false;
  /** The overlays for which the same holds. */
  readonly #left = new Set<string>();
  /** `member_out` also follows when a silent member is dropped. */
  #dropped: string | undefined;
  /** When each multicast overlay is due to have met another node, in ms. Infinity once it has, or was reported. */
  readonly #dueAtMs = new Map<string, number>();

  note(event: NodeEvent): void {
    switch (event.type) {
      case "node_up":
      case "peer_alive":
      case "member_in":
        this.hasMetOthers = true;
        if ("overlay" in event && !event.local) {
          this.#dueAtMs.set(event.overlay, Infinity);
        }
        return;
      case "node_down":
        this.#hasNodeLeft = event.reason === "connection_closed";
        return;
      case "connect_node_error":
        if (event.detail === "wrong_cookie") this.#hasNodeLeft = false;
        return;
      case "member_drop":
        this.#dropped = event.member;
        return;
      case "member_out":
      case "member_quarantine":
      case "member_unreachable": {
        const isOrderly = event.type === "member_out" &&
          event.member !== this.#dropped;
        this.#dropped = undefined;
        if (!event.local) this.#departed(event.overlay, isOrderly);
        return;
      }
      case "overlay_stopped":
        this.#dueAtMs.delete(event.overlay);
        this.#left.delete(event.overlay);
    }
  }

  *missing(
    overlays: Node["overlays"],
    cluster: Cluster | undefined,
    isolation?: (overlay: string) => Isolation | undefined,
  ): Generator<Omit<Finding, "kind">, void, void> {
    const { nodes = [], failing = [] } = cluster?.expected() ?? {};
    const expected = [...nodes, ...failing];
    if (expected.length > 0 && cluster?.isAlone(expected)) {
      const names = expected.sort().slice(0, namesMax).join(", ");
      const isIntended = this.#hasNodeLeft && failing.length === 0;
      yield {
        about: { part: "cluster" },
        cause: { code: "nodes_silent", names },
        graceMs,
        isIntended,
      };
    }
    for (const name of overlays.names()) {
      const why = isolation?.(name);
      const advice = why?.text ?? silentSeeds(overlays, name);
      if (!advice) continue;
      const isIntended = why?.isIntended || this.#left.has(name);
      yield {
        about: { part: "overlay", name },
        cause: { code: "seeds_silent", advice },
        graceMs: why ? seedsGraceMs : graceMs,
        isIntended,
      };
    }
  }

  /** Advises `seeds`, but only once: nodes don't know which overlays the others have. */
  *unheard(
    overlays: Node["overlays"],
    cluster: Cluster | undefined,
    nowMs: number,
  ): Generator<Finding, void, void> {
    for (const name of overlays.names()) {
      const dueAtMs = this.#dueAtMs.get(name) ?? nowMs + graceMs;
      const node = dueAtMs < Infinity &&
        hasDefaultAddress(overlays.settings(name)) && cluster?.distantNode?.();
      if (!node) continue;
      this.#dueAtMs.set(name, nowMs < dueAtMs ? dueAtMs : Infinity);
      if (nowMs < dueAtMs) continue;
      yield {
        kind: "advice",
        about: { part: "overlay", name },
        cause: { code: "multicast_silent", node },
        bucket: "seeds",
      };
    }
  }

  #departed(overlay: string, isOrderly: boolean): void {
    if (isOrderly) this.#left.add(overlay);
    else this.#left.delete(overlay);
  }
}

function silentSeeds(
  overlays: Node["overlays"],
  name: string,
): string | undefined {
  const settings = overlays.settings(name);
  if (settings.multicast || settings.seeds) return undefined;
  const { racks, rack_name, ip, ip_hint, port } = settings;
  const seeds = racks[rack_name]?.filter((it) => it !== ip && it !== ip_hint);
  // Without a definite address, one of the seeds may be this node.
  const isVague = !ip_hint && (settings.iface || /^[0.:]*$/.test(ip ?? ""));
  if (
    !seeds || seeds.length <= (isVague ? 1 : 0) ||
    overlays.members(name).some((it) => !it.local && it.state === "reachable")
  ) return undefined;
  return seedAdvice(seeds.slice(0, namesMax), port);
}
