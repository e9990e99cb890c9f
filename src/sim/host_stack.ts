/**
 * Implements the network of a simulated host; `host.ts` describes its behaviour.
 *
 * @module
 */

import { isAddress } from "../wire/address_syntax.ts";
import { isGroup, isLoopback, isUnspecified } from "../wire/addresses.ts";
import { isBroadcast, LOOPBACK_ADDRESS } from "./addresses.ts";
import { arrival } from "./deadlines.ts";
import type {
  Clock,
  Endpoint,
  NetworkFailureCode,
  Random,
  TcpFailureCode,
  UdpHandlers,
  UdpOptions,
  UdpSocket,
} from "../ports/world.ts";
import type { InterfaceState, OpenSocket, SimHost } from "./host.ts";
import { PortTable } from "./port_table.ts";
import { groupsVia, route, sourceAddress, type Via } from "./routes.ts";
import { SimSocket, type SocketHost } from "./socket.ts";
import type { Tally } from "./tally.ts";
import type { Segment } from "./tcp_segment.ts";
import { type TcpHost, TcpStack } from "./tcp_stack.ts";

/** Largest payload of a UDP datagram over IPv4. */
const PAYLOAD_BYTES_MAX = 65_507;

/** A wildcard: the socket may send from any address. */
const ANY_ADDRESS = "0.0.0.0";

/** The failures of UDP that TCP has too. */
const bindFailures = [
  "address_in_use",
  "address_unavailable",
  "permission_denied",
] as const;

export interface Datagram {
  readonly from: Endpoint;
  readonly to: Endpoint;
  /** The payload. It must not be changed. */
  readonly bytes: Uint8Array;
  /** Hops that it may travel. With 1, it stays on its segment. */
  readonly ttl: number;
}

interface HostNetwork {
  readonly clock: Clock;
  /** Sends a datagram to other hosts. */
  carry(datagram: Datagram, from: HostStack): void;
  /** Sends a segment to another host. */
  carrySegment(segment: Segment, from: HostStack): void;
  /** Looks up the address of a name. */
  resolve(name: string): string | undefined;
  /** A random stream that depends only on the seed and the label. */
  random(label: string): Random;
  readonly tally: Tally;
}

export class HostStack implements SimHost, SocketHost, TcpHost {
  address: string;
  readonly segment: string;
  readonly tcp: TcpStack = new TcpStack(this);
  state: InterfaceState = "up";
  /** Set by the host's clock. */
  onKill?: () => void;
  readonly #network: HostNetwork;
  readonly #ports = new PortTable();
  #bindsRefused: NetworkFailureCode | null = null;
  #joinsRefused: NetworkFailureCode | null = null;

  constructor(address: string, segment: string, network: HostNetwork) {
    this.address = address;
    this.segment = segment;
    this.#network = network;
  }

  get clock(): Clock {
    return this.#network.clock;
  }

  get openSockets(): readonly OpenSocket[] {
    const datagrams = [...this.#ports.sockets]
      .map(({ local, options }) => local ?? options);
    return [...datagrams, ...this.tcp.open]
      .map(({ address, port }) => ({ host: this.address, address, port }));
  }

  setInterface(state: InterfaceState): void {
    this.state = state;
    if (state === "deleted") this.deafen();
  }

  deafen(): void {
    for (const socket of this.#ports.sockets) socket.leave("interface");
  }

  refuseBinds(code: NetworkFailureCode | null): void {
    this.#bindsRefused = code;
  }

  refuseJoins(code: NetworkFailureCode | null): void {
    this.#joinsRefused = code;
  }

  breakSockets(port?: number): number {
    const broken = [...this.#ports.sockets].filter(({ local }) =>
      port === undefined || local?.port === port
    );
    for (const socket of broken) socket.break();
    return broken.length;
  }

  deafenListeners(): void {
    this.tcp.deafenListeners();
  }

  kill(): void {
    this.tcp.kill();
    for (const socket of this.#ports.sockets) socket.close();
    this.onKill?.();
  }

  open(options: UdpOptions, handlers: UdpHandlers): UdpSocket {
    const socket = new SimSocket(options, handlers, this);
    this.#ports.sockets.add(socket);
    return socket;
  }

  closed(socket: SimSocket): void {
    this.#ports.sockets.delete(socket);
  }

  bind(socket: SimSocket): Endpoint | NetworkFailureCode {
    if (this.#bindsRefused) return this.#bindsRefused;
    return this.#owns(socket.options.address)
      ? this.#ports.bind(socket)
      : "address_unavailable";
  }

  interfaces(): ReturnType<SocketHost["interfaces"]> {
    const { address } = this;
    const subnet = `${address}/${address.includes(":") ? 64 : 24}`;
    return [
      ...this.state === "deleted" ? [] : [{ name: "eth0", address, subnet }],
      { name: "lo", address: "127.0.0.1", subnet: "127.0.0.1/8" },
    ];
  }

  join(
    { options }: SimSocket,
    on: string,
  ): Via | { readonly refused: NetworkFailureCode } {
    const { ttl, groups, interfaceAddress } = options.multicast!;
    if (this.#joinsRefused) return { refused: this.#joinsRefused };
    const isUnsupported = ttl < 1 || ttl > 255 || !Number.isInteger(ttl) ||
      /^::%\d+$/.test(interfaceAddress ?? "");
    if (isUnsupported) return { refused: "unknown" };
    if (!groups.every(isGroup)) {
      return { refused: "interface_gone" };
    }
    const isRouted = interfaceAddress === undefined && isUnspecified(on);
    return groupsVia(this, on) ??
      { refused: isRouted ? "no_route" : "interface_gone" };
  }

  send(
    { options, interfaceAddress }: SimSocket,
    local: Endpoint,
    bytes: Uint8Array,
    to: Endpoint,
  ): NetworkFailureCode | undefined {
    if (bytes.length > PAYLOAD_BYTES_MAX) return "too_large";
    const via = route(this, options, to, interfaceAddress);
    if (!via) return "no_route";
    const address = sourceAddress(
      this,
      local.address,
      to.address,
      via,
    );
    const ttl = options.multicast?.ttl ?? 1;
    const datagram = { from: { address, port: local.port }, to, bytes, ttl };
    this.#network.tally.note("sent", datagram, this.address);
    if (via === "loopback" || this.isForMany(to)) {
      this.clock.setTimeout(arrival(() => this.#deliver(datagram, via)), 0);
    }
    if (via === "interface") this.#network.carry(datagram, this);
  }

  /** Whether a socket of this host uses the port. */
  holds(port: number): boolean {
    return this.#ports.isHeld(port);
  }

  /** Receives a datagram from the network. */
  receive(datagram: Datagram): void {
    if (this.state === "up") return this.#deliver(datagram, "interface");
    this.#network.tally.note("interface_down", datagram, this.address);
  }

  random(label: string): Random {
    return this.#network.random(`${this.address} ${label}`);
  }

  resolve(name: string): string | undefined {
    if (isAddress(name)) return name;
    if (name === "localhost") return LOOPBACK_ADDRESS;
    return this.#network.resolve(name);
  }

  sourceFor(to: Endpoint): string | undefined {
    const via = this.#viaFor(to);
    return via && sourceAddress(this, ANY_ADDRESS, to.address, via);
  }

  refusal(address: string): TcpFailureCode | undefined {
    const code = this.#bindsRefused;
    if (code) return bindFailures.find((each) => each === code) ?? "unknown";
    const isForOne = this.#owns(address) && !isGroup(address);
    return isForOne ? undefined : "address_unavailable";
  }

  /** Sends a segment. It is lost if there is no route, or the host has another address by now. */
  sendSegment(segment: Segment): void {
    const via = this.#viaFor(segment.to);
    if (via === "interface" && this.#owns(segment.from.address)) {
      this.#network.carrySegment(segment, this);
    }
    if (via === "loopback") {
      this.clock.setTimeout(() => this.tcp.receive(segment), 0);
    }
  }

  /** Receives a segment from the network. */
  receiveSegment(segment: Segment): void {
    if (this.state === "up") this.tcp.receive(segment);
  }

  #viaFor(to: Endpoint): Via | undefined {
    if (isGroup(to.address)) return undefined;
    return route(
      this,
      { address: ANY_ADDRESS, broadcast: false },
      to,
    );
  }

  #deliver(datagram: Datagram, via: Via): void {
    const { to, from, bytes } = datagram;
    const receivers = this.#ports.receivers(to, via, this.address);
    if (receivers.length === 0 && !this.isForMany(to)) {
      this.#network.tally.note("no_listener", datagram, this.address);
    }
    for (const socket of receivers) {
      if (!socket.isBound) continue; // closed by the handler of another socket
      this.#network.tally.note("delivered", datagram, this.address);
      socket.receive(bytes, from);
    }
  }

  #owns(address: string): boolean {
    if (address === this.address) return this.state !== "deleted";
    return isUnspecified(address) || isLoopback(address) ||
      isGroup(address);
  }

  /** Whether it is a group, or a broadcast on this host's segment. */
  isForMany({ address }: Endpoint): boolean {
    return isGroup(address) || isBroadcast(address, this.address);
  }
}
