/**
 * Collects facts about why nodes don't see each other, by doing for some seconds what a node does.
 * `src/protocol/doctor/findings.ts` evaluates them.
 *
 * It sends only probes, which libcluster ignores. With a cookie, it also connects to nodes as a hidden node.
 *
 * @module
 */
import type { World } from "../ports/world.ts";
import { loopbackOf, unnamedNode } from "../protocol/distribution/listening.ts";
import type { Examination } from "../protocol/doctor/findings.ts";
import { isLocal, type MulticastCheck } from "../protocol/doctor/multicast.ts";
import { defaultGroups } from "../protocol/doctor/traffic.ts";
import type { NetworkInterface } from "../protocol/interfaces.ts";
import type { ResolvedOverlay } from "../protocol/overlay/settings.ts";
import type { Secret } from "../wire/secret.ts";
import { checkConnections } from "./connections.ts";
import { checkEpmd } from "./epmd.ts";
import { listen } from "./listen.ts";
import {
  checkInterface,
  checkPort,
  interfacesMax,
  type MulticastPath,
} from "./multicast.ts";
import { checkOverlay } from "./overlays.ts";
import { hostOf } from "../protocol/distribution/allow.ts";

export interface ExamineOptions {
  /** If missing, Gossip isn't examined. */
  readonly gossip?: MulticastPath & { readonly secret?: Secret | undefined };
  readonly overlays: readonly ResolvedOverlay[];
  /** How long to listen. */
  readonly seconds: number;
  /** This host's IPv4 interfaces; missing without the permission to read them. */
  readonly interfaces?: readonly NetworkInterface[] | undefined;
  /** Nodes to connect to, in addition to discovered ones. */
  readonly connect: readonly string[];
  /** If missing, the doctor connects to no node. */
  readonly cookie?: Secret | undefined;
  /** False to connect in plain text. Default: true. */
  readonly tls?: boolean | undefined;
  /** EPMD's port on every host. */
  readonly epmdPort: number;
}

const hostsMax = 16;

/** Takes little longer than `options.seconds`. */
export async function examine(
  world: World,
  options: ExamineOptions,
): Promise<Examination> {
  const { gossip, overlays, seconds, cookie, tls = true, epmdPort } = options;
  const multicast = gossip && await checkMulticast(world, options, gossip);
  const otherGroups = Object.keys(defaultGroups);
  const [traffic, ...checks] = await Promise.all([
    gossip && listen(world, { ...gossip, otherGroups, seconds }),
    ...overlays.map((overlay) => checkOverlay(world, overlay, seconds)),
  ]);
  const discovered = (traffic?.packets ?? []).flatMap(({ content }) =>
    content.type === "heartbeat" ? [content.node] : []
  );
  const nodes = [...new Set([...options.connect, ...discovered])]
    .filter((node) => node !== unnamedNode);
  const hosts = [...new Set(nodes.map(hostOf))].slice(0, hostsMax);
  const own = multicast?.selected.returnedFrom ?? "127.0.0.1";
  const epmds = await Promise.all([
    checkEpmd(world, "127.0.0.1", epmdPort, true),
    ...hosts.filter((host) => host !== own)
      .map((host) => checkEpmd(world, host, epmdPort, false)),
  ]);
  const checked = cookie
    ? await checkConnections(world, {
      nodes,
      address: own,
      cookie,
      tls,
      epmdPort,
    })
    : [];
  const isMisnamed = (node: string): boolean =>
    loopbackOf(node) !== undefined &&
    (traffic?.packets ?? []).some(({ address, content }) =>
      content.type === "heartbeat" && content.node === node &&
      address !== own && !isLocal(address)
    );
  const connections = checked.map((check) =>
    check.reason && isMisnamed(check.node)
      ? { ...check, reason: "loopback_name" }
      : check
  );
  if ([...options.connect, ...discovered].includes(unnamedNode)) {
    connections.push({ node: unnamedNode, reason: "unnamed_node" });
  }
  return {
    ...(multicast && { multicast }),
    ...(traffic && { traffic }),
    interfaces: options.interfaces,
    overlays: checks,
    epmds,
    connections,
  };
}

async function checkMulticast(
  world: World,
  { interfaces }: ExamineOptions,
  path: MulticastPath,
): Promise<MulticastCheck> {
  const others = interfaces?.map(({ address }) => address)
    .filter((address) => address !== path.interfaceAddress)
    .slice(0, interfacesMax)
    .map((interfaceAddress) =>
      checkInterface(world, { ...path, interfaceAddress })
    );
  return {
    port: path.port,
    ttl: path.ttl,
    selected: await checkInterface(world, path),
    ...(others && { others: await Promise.all(others) }),
    portCheck: await checkPort(world, path),
  };
}
