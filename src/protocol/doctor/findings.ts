/**
 * Evaluates an examination of this host: why nodes don't see each other, and what to do.
 *
 * @module
 */
import {
  type ConnectionCheck,
  connectionFindings,
  type EpmdCheck,
  epmdFinding,
} from "./distribution.ts";
import type { Finding } from "./finding.ts";
import { type MulticastCheck, multicastFindings } from "./multicast.ts";
import { type OverlayCheck, overlayFindings } from "./overlay.ts";
import { type Traffic, trafficFindings } from "./traffic.ts";

export interface Examination {
  /** Missing without a Gossip topology. */
  readonly multicast?: MulticastCheck;
  /** Missing without a Gossip topology. */
  readonly traffic?: Traffic;
  readonly overlays: readonly OverlayCheck[];
  readonly epmds: readonly EpmdCheck[];
  readonly connections: readonly ConnectionCheck[];
}

/** Returns errors first, then hints. */
export function findingsOf(examination: Examination): readonly Finding[] {
  const { multicast, traffic, overlays, epmds, connections } = examination;
  const local = multicast ? multicastFindings(multicast) : [];
  const received = traffic ? trafficFindings(traffic) : [];
  // If multicast fails on this host, it is no surprise that sockets fail and no packets arrive.
  const isBroken = local.some(({ level }) => level === "error");
  const findings = [
    ...local,
    ...received.filter(({ code }) =>
      !isBroken || code !== "no_peers" && code !== "check_incomplete"
    ),
    ...overlays.flatMap(overlayFindings),
    ...epmds.map(epmdFinding),
    ...connections.flatMap(connectionFindings),
  ];
  return findings.toSorted((a, b) => rank[a.level] - rank[b.level]);
}

const rank = { error: 0, hint: 1, ok: 2 } as const;

/** The only finding if Deno denies access to these hosts, since nothing else can be checked. */
export function permissionMissing(hosts: readonly string[]): Finding {
  return {
    level: "error",
    code: "permission_missing",
    message: `Deno denies access to ${hosts.join(", ")}`,
    advice:
      "Run with --allow-net. If you list hosts there, include the multicast groups",
  };
}
