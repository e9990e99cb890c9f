/**
 * Builds the subtree of a topology, and the actor that decides this node's name.
 *
 *     <topology>  rest_for_one
 *     ├── peers   the nodes whose heartbeats arrive
 *     ├── socket  the UDP socket
 *     └── beacon  announces this node
 *
 * @module
 */
import type { AnyActorLogic } from "xstate";
import { beaconMachine } from "../../actors/topology/beacon.ts";
import {
  identityMachine,
  type KnownAs,
  loopbackAddress,
} from "../../actors/topology/identity.ts";
import { peersMachine } from "../../actors/topology/peers.ts";
import { type ProbeValue, socketMachine } from "../../actors/socket.ts";
import { type ChildSpec, type Logic, supervisor } from "../otp/mod.ts";
import { udpPort } from "../ports/udp/port.ts";
import type { Endpoint, UdpOptions, World } from "../ports/world.ts";
import type { Ambient } from "../protocol/ambient.ts";
import type {
  ResolvedSettings,
  ResolvedTopology,
} from "../protocol/settings/node.ts";
import { hexOf } from "../wire/built_ins.ts";
import { gossipCodec, type GossipValue } from "../wire/libcluster/codec.ts";
import type { Codec } from "../wire/codec.ts";
import { PROBE_ID_BYTES } from "../wire/libcluster/probe.ts";
import { addressWaitMs } from "../protocol/startup.ts";

export type { KnownAs };

/** Largest datagram to read, in bytes; libcluster has the same limit. */
const datagramBytesMax = 8_192;

export interface TopologyParts {
  readonly world: World;
  readonly ambient: Ambient;
  /** The datagram by which this node's sockets recognise themselves. */
  readonly probe: ProbeValue;
}

/** The actor that decides the name of this node. Without a configured name, it probes the first topology. */
export function identityChild(
  parts: TopologyParts & { readonly basename: string },
  settings: ResolvedSettings,
): ChildSpec {
  const { name: given, topologies } = settings;
  const { world, probe } = parts;
  const basename = given ?? parts.basename;
  const [topology] = Object.values(topologies);
  const name = basename.includes("@")
    ? basename
    // Without a topology there are no peers, and any address will do.
    : topology
    ? undefined
    : `${basename}@${loopbackAddress}`;
  const udp = topology && gossipPort(world, () => topology, { port: 0 });
  const logic = udp
    ? identityMachine.provide({ actors: { udp: udp as AnyActorLogic } })
    : identityMachine;
  const input = { name, basename, probe, waitMs: addressWaitMs(settings) };
  return { id: "identity", logic, input };
}

/** The settings of a topology. They outlive its actors, which read them when they start. */
export interface Topology {
  readonly name: string;
  settings: ResolvedTopology;
}

/** Nodes add and remove topologies at run time. */
export const topologiesChild: ChildSpec = {
  id: "topologies",
  logic: supervisor({ id: "topologies", strategy: "one_for_one" }),
};

export function topologyChild(
  parts: TopologyParts,
  us: KnownAs,
  topology: Topology,
): ChildSpec {
  const { name } = topology;
  const logic = supervisor({
    id: "topology",
    strategy: "rest_for_one",
    children: [
      peersChild(parts, us, topology),
      socketChild(parts, topology),
      beaconChild(parts, us, topology),
    ],
  });
  return { id: name, logic };
}

function peersChild(
  { ambient }: TopologyParts,
  { node }: KnownAs,
  topology: Topology,
): ChildSpec {
  // Getters, so that running peers follow changed settings.
  const silence = {
    get silentAfterMs() {
      return topology.settings.silent_after_ms;
    },
    get forgottenAfterMs() {
      return topology.settings.forgotten_after_ms;
    },
  };
  const limits = {
    get peersMax() {
      return topology.settings.peers_max;
    },
    get namesPerMinuteMax() {
      return topology.settings.names_per_minute_max;
    },
    get namesPerAddressMax() {
      return topology.settings.names_per_address_max;
    },
  };
  const input = { node, silence, limits, ambient };
  return { id: "peers", logic: peersMachine, input };
}

/** The socket of a topology. It reads the current settings whenever it opens. */
export function socketChild(
  { world, ambient, probe }: TopologyParts,
  topology: Topology,
): ChildSpec {
  const path = `topologies/${topology.name}`;
  const udp = gossipPort(world, () => topology.settings, {
    listener: `${path}/peers`,
  }) as AnyActorLogic;
  const logic = socketMachine.provide({ actors: { udp } });
  const input = { followers: [`${path}/beacon`], probe, ambient };
  return { id: "socket", logic, input };
}

export function beaconChild(
  { ambient }: TopologyParts,
  us: KnownAs,
  topology: Topology,
): ChildSpec {
  const input = {
    ...us,
    get announce() {
      return topology.settings.announce;
    },
    socket: `topologies/${topology.name}/socket`,
    ambient,
  };
  return { id: "beacon", logic: beaconMachine, input };
}

interface PortOptions {
  /** Port to bind in place of the group's. 0 picks a free one, on which the node receives only its own probe. */
  readonly port?: number;
  readonly listener?: string;
}

/** The port for a socket on the topology's groups. */
function gossipPort(
  world: World,
  inForce: () => ResolvedTopology,
  { port, listener }: PortOptions,
): Logic {
  const { codec, release } = codecOf(world, inForce);
  return udpPort<GossipValue, GossipValue>({
    world,
    options: () => udpOptions(inForce(), port ?? inForce().port),
    codec,
    ...(listener !== undefined && { listener }),
    isControl: ({ type }) => type === "probe",
    release,
    targets: (boundPort): Endpoint[] =>
      inForce().multicast_addr.map((address) => ({ address, port: boundPort })),
  });
}

function udpOptions(settings: ResolvedTopology, port: number): UdpOptions {
  const { multicast_addr: groups, multicast_if } = settings;
  const multicast = {
    groups,
    ttl: settings.multicast_ttl,
    ...(multicast_if !== undefined && { interfaceAddress: multicast_if }),
  };
  return {
    address: settings.if_addr,
    port,
    shared: port !== 0,
    broadcast: true,
    receiveBytesMax: datagramBytesMax,
    ...(!settings.broadcast_only && { multicast }),
  };
}

/** A codec for the current secret. A new secret applies from the next datagram on. */
function codecOf(world: World, inForce: () => ResolvedTopology) {
  const held = () => {
    const { secret } = inForce();
    const cipher = secret && world.ciphers.aes256Cbc(secret.reveal());
    const codec = gossipCodec(cipher ? { cipher } : {});
    return { secret, codec, release: () => cipher?.release() };
  };
  let now = held();
  const current = () => {
    if (now.secret === inForce().secret) return now.codec;
    now.release();
    now = held();
    return now.codec;
  };
  const codec: Codec<GossipValue> = {
    open: (bytes) => current().open(bytes),
    seal: (value) => current().seal(value),
  };
  return { codec, release: () => now.release() };
}

/** Random bytes in a generated node name. */
const basenameBytes = 4;

export interface NodeParts extends TopologyParts {
  /** The settings, with defaults filled in. */
  readonly settings: ResolvedSettings;
  /** The part before the `@` of a generated node name. */
  readonly basename: string;
}

/** Collects the parts of a node, and draws its random name and probe id. */
export function partsOf(
  settings: ResolvedSettings,
  world: World,
): NodeParts {
  const { clock, random } = world;
  return {
    settings,
    world,
    ambient: {
      nowMs: () => clock.nowMs(),
      wallMs: (atMs) => clock.wallMs(atMs),
      random: () => random.next(),
    },
    probe: { type: "probe", id: hexOf(random.bytes(PROBE_ID_BYTES)) },
    basename: `rookery-${hexOf(random.bytes(basenameBytes))}`,
  };
}
