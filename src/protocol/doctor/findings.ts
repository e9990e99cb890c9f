/**
 * Evaluates an examination of this host: why nodes don't see each other, and what to do.
 *
 * @module
 */
import {
  chosenInterfaces,
  isLan,
  type NetworkInterface,
} from "../interfaces.ts";
import {
  type ConnectionCheck,
  connectionFindings,
  type EpmdCheck,
  epmdFinding,
} from "./distribution.ts";
import { error, type Finding, hint } from "./finding.ts";
import {
  isLocal,
  type MulticastCheck,
  multicastFindings,
} from "./multicast.ts";
import { type OverlayCheck, overlayFindings } from "./overlay.ts";
import { type Traffic, trafficFindings } from "./traffic.ts";

export interface Examination {
  /** Missing without a Gossip topology. */
  readonly multicast?: MulticastCheck;
  /** Missing without a Gossip topology. */
  readonly traffic?: Traffic;
  /** Missing without the permission to list them. */
  readonly interfaces?: readonly NetworkInterface[] | undefined;
  readonly overlays: readonly OverlayCheck[];
  readonly epmds: readonly EpmdCheck[];
  readonly connections: readonly ConnectionCheck[];
  /** What running nodes report about themselves. */
  readonly problems?: readonly Finding[];
}

/** Returns errors first, then hints. */
export function findingsOf(examination: Examination): readonly Finding[] {
  const { multicast, traffic, overlays, epmds, connections } = examination;
  const local = multicast ? multicastFindings(multicast) : [];
  const isOwn = (address: string): boolean =>
    isLocal(address) || address === multicast?.selected.returnedFrom ||
    !!examination.interfaces?.some((it) => it.address === address);
  const received = traffic ? trafficFindings(traffic, isOwn) : [];
  // If another program has joined on the LAN, Linux delivers its packets here too. Only an answer shows a shared network.
  const isAnswered = traffic?.answered?.some((address) => !isOwn(address));
  // If multicast fails on this host, it is no surprise that sockets fail and no packets arrive.
  const isBroken = local.some(({ level }) => level === "error");
  const findings = [
    ...local,
    ...isAnswered ? [] : otherLans(examination),
    ...received.filter(({ code }) => !isBroken || !consequences.has(code)),
    ...overlays.flatMap(overlayFindings),
    ...epmds.map(epmdFinding),
    ...connections.flatMap(connectionFindings),
    ...examination.problems ?? [],
  ];
  return findings.toSorted((a, b) => rank[a.level] - rank[b.level]);
}

/** The LANs of this host that multicast doesn't use, for example because a VPN holds the route. */
function otherLans(
  { multicast, interfaces = [] }: Examination,
): readonly Finding[] {
  if (!multicast) return [];
  const { interfaceAddress, returnedFrom = "" } = multicast.selected;
  const used = chosenInterfaces(interfaceAddress ?? returnedFrom, interfaces)
    .map(({ name }) => name);
  const instead = used.length > 0 ? `, but ${used.join(", ")}` : "";
  return chosenInterfaces("all", interfaces)
    .filter((it) => isLan(it) && !used.includes(it.name))
    .map(({ name, subnet }) =>
      hint(
        "other_lan",
        `Multicast doesn't use ${name} (${subnet})${instead}`,
        `If the other nodes are on that network, use --multicast-if ${name}. The settings are multicast_if and, for overlays, multicast.local_iface_address`,
      )
    );
}

const consequences = new Set([
  "no_peers",
  "one_way",
  "no_answer",
  "check_incomplete",
]);

const rank = { error: 0, hint: 1, ok: 2 } as const;

/** The only finding if Deno denies access to these hosts, since nothing else can be checked. */
export function permissionMissing(hosts: readonly string[]): Finding {
  return error(
    "permission_missing",
    `Deno denies access to ${hosts.join(", ")}`,
    "Run with --allow-net. If you list hosts there, include the multicast groups",
  );
}
