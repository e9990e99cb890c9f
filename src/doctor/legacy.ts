/**
 * The findings of `rookery doctor` in the first release.
 *
 * @module
 */
import type { Finding } from "../protocol/doctor/finding.ts";

/** A finding as it is printed. */
export interface PrintedFinding extends Omit<Finding, "level"> {
  readonly level: Finding["level"] | "fault";
  /** @deprecated Use `message`. */
  readonly what: string;
}

const earlierCodes: ReadonlyMap<string, string> = new Map(Object.entries({
  connected: "connects",
  epmd_responds: "epmd_answers",
  interface_without_multicast: "interface_deaf",
  interfaces_not_checked: "interfaces_unknown",
  local_peer: "heard",
  loopback_only: "only_loopback",
  low_ttl: "one_hop",
  member_found: "heard",
  multicast_works: "group_carries",
  no_epmd: "epmd_absent",
  no_members: "nobody_heard",
  no_peers: "nobody_heard",
  peer_found: "heard",
  peer_without_secret: "secret_only_here",
  probe_lost: "unheard",
  unknown_packets: "foreign_packets",
  wrong_overlay_secret: "overlay_secret",
}));

/** Adds `what`. With `compat`, the finding also has its earlier level and code. */
export function printedFinding(
  finding: Finding,
  compat: boolean,
): PrintedFinding {
  const { level, code, message: what } = finding;
  if (!compat) return { ...finding, what };
  return {
    ...finding,
    level: level === "error" ? "fault" : code === "no_epmd" ? "hint" : level,
    code: earlierCodes.get(code) ?? code,
    what,
  };
}
