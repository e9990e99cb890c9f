/**
 * A simulated network of hosts in virtual time. The seed determines losses, delays and duplicates.
 *
 * Hosts on a segment reach each other as on one Ethernet. Unicast datagrams, and multicast ones with a TTL above 1,
 * also reach other segments. Unlike on Linux, a socket receives only from groups that it has joined itself, not from
 * those of another socket on the same port.
 *
 * @module
 */

import { isGroup } from "../wire/addresses.ts";
import { arrival } from "./deadlines.ts";
import type { Clock } from "../ports/world.ts";
import { getOrInsert } from "../wire/built_ins.ts";
import { SimDns } from "./dns.ts";
import type { OpenSocket, SimHost } from "./host.ts";
import { type Datagram, HostStack } from "./host_stack.ts";
import { LAN, Link, type LinkConditions } from "./link.ts";
import type { SeededRandom } from "./random.ts";
import type { Segment } from "./tcp_segment.ts";
import { type NetworkCounters, type NetworkEvent, Tally } from "./tally.ts";

const DEFAULT_SEGMENT = "lan";

/** Options for {@linkcode SimNetwork}. */
export interface SimNetworkOptions {
  readonly clock: Clock;
  /** The source of random losses and delays. Each link between two hosts derives its own random sequence from it. */
  readonly random: SeededRandom;
  /**
   * The loss, delay, duplication and reordering between all hosts. Fields that you omit come from `LAN`, a network without
   * faults.
   */
  readonly conditions?: Partial<LinkConditions>;
}

/** A simulated network, in which a test adds hosts and causes faults such as packet loss and partitions. */
export class SimNetwork {
  /** The DNS of all hosts. */
  readonly dns: SimDns;
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  readonly #hosts = new Map<string, HostStack>();
  readonly #links = new Map<string, Link>();
  readonly #linkConditions = new Map<string, Partial<LinkConditions>>();
  readonly #tally: Tally;
  #conditions: LinkConditions;
  #sides: Map<string, number> | undefined;
  #segmentsLost = 0;

  constructor({ clock, random, conditions }: SimNetworkOptions) {
    this.#clock = clock;
    this.dns = new SimDns(clock);
    this.#random = random;
    this.#conditions = { ...LAN, ...conditions };
    this.#tally = new Tally(clock);
  }

  /** Counts of sent, delivered and dropped datagrams. */
  get counters(): NetworkCounters {
    return this.#tally.counters;
  }

  /** The number of TCP segments that were lost on the way. TCP sends them again. */
  get segmentsLost(): number {
    return this.#segmentsLost;
  }

  /**
   * Returns the simulated host with this IP address, and creates the host if it doesn't exist yet. A new host joins the
   * network segment named `segment`, which is `lan` by default.
   */
  host(address: string, segment: string = DEFAULT_SEGMENT): SimHost {
    const known = this.#hosts.get(address);
    if (known) return known;
    const created = new HostStack(address, segment, {
      clock: this.#clock,
      carry: (datagram, from) => this.#carry(datagram, from),
      carrySegment: (segment, from) => this.#carrySegment(segment, from),
      resolve: (name) => this.dns.addressOf(name),
      random: (label) => this.#random.fork(label),
      tally: this.#tally,
    });
    this.#hosts.set(address, created);
    return created;
  }

  /**
   * Changes a host's address, as DHCP may. The host's programs keep running. From now on, use the address `to` to refer to
   * the host.
   *
   * @throws {RangeError} If no host has the address `from`, or if `to` is already in use.
   */
  changeAddress(from: string, to: string): void {
    const host = this.#hosts.get(from);
    if (!host || this.#hosts.has(to)) {
      const why = host ? "the new one is in use" : "no host has it";
      throw new RangeError(
        `Cannot change the address ${from} to ${to}: ${why}`,
      );
    }
    this.#hosts.delete(from);
    this.#hosts.set(to, host);
    host.address = to;
  }

  /**
   * Changes conditions such as loss and delay between all hosts, for UDP and TCP packets sent from now on. Fields that
   * you omit keep their values, and overrides from `setLink` still apply.
   */
  setConditions(conditions: Partial<LinkConditions>): void {
    this.#conditions = { ...this.#conditions, ...conditions };
  }

  /**
   * Overrides conditions such as loss and delay for traffic from the host `from` to the host `to`. The opposite direction
   * is unaffected. Pass `null` to remove the override.
   */
  setLink(
    from: string,
    to: string,
    conditions: Partial<LinkConditions> | null,
  ): void {
    if (conditions) this.#linkConditions.set(`${from}>${to}`, conditions);
    else this.#linkConditions.delete(`${from}>${to}`);
  }

  /**
   * Splits the network into sides that can't reach each other. Each side is a list of host addresses, and all unlisted
   * hosts form one more side. So `partition([["10.0.0.1"]])` cuts one host off from the rest.
   *
   * Each call replaces the previous partition. Packets that are already on their way still arrive.
   */
  partition(sides: readonly (readonly string[])[]): void {
    this.#sides = new Map(
      sides.flatMap((side, index) => side.map((host) => [host, index])),
    );
  }

  /** Undoes `partition()`, so that its sides can reach each other again. */
  heal(): void {
    this.#sides = undefined;
  }

  /** Makes the simulated DNS resolve `name` to one or more addresses. Pass `null` to remove the name. */
  setName(name: string, address: string | readonly string[] | null): void {
    this.dns.setName(name, address === null ? [] : [address].flat());
  }

  /** Sockets open on any host. Empty after everything was stopped. */
  openSockets(): readonly OpenSocket[] {
    return [...this.#hosts.values()].flatMap((host) => host.openSockets);
  }

  /** Calls `see` whenever a datagram is sent, delivered, duplicated or dropped. Returns a function that stops watching. */
  watch(see: (event: NetworkEvent) => void): (() => void) & Disposable {
    const stop = this.#tally.watch(see);
    return Object.assign(stop, { [Symbol.dispose]: stop });
  }

  #carry(datagram: Datagram, from: HostStack): void {
    const receivers = this.#receivers(datagram, from);
    if (receivers.length === 0 && !from.isForMany(datagram.to)) {
      this.#tally.note("no_host", datagram, datagram.to.address);
    }
    for (const to of receivers) this.#transmit(datagram, from, to);
  }

  #receivers(datagram: Datagram, from: HostStack): readonly HostStack[] {
    const { to, ttl } = datagram;
    if (!from.isForMany(datagram.to)) {
      const host = this.#hosts.get(to.address);
      return host ? [host] : [];
    }
    const leaves = isGroup(to.address) && ttl > 1;
    return [...this.#hosts.values()].filter((host) =>
      host !== from && (leaves || host.segment === from.segment) &&
      host.holds(to.port)
    );
  }

  #transmit(datagram: Datagram, from: HostStack, to: HostStack): void {
    if (this.#isCut(from, to)) {
      return this.#tally.note("partition", datagram, to.address);
    }
    const nowMs = this.#clock.nowMs();
    const arrivals = this.#arrivals("", from, to);
    if (arrivals.length === 0) this.#tally.note("loss", datagram, to.address);
    if (arrivals.length > 1) {
      this.#tally.note("duplicated", datagram, to.address);
    }
    for (const atMs of arrivals) {
      this.#clock.setTimeout(arrival(() => to.receive(datagram)), atMs - nowMs);
    }
  }

  #carrySegment(segment: Segment, from: HostStack): void {
    const to = this.#hosts.get(segment.to.address);
    if (!to || this.#isCut(from, to)) return;
    const nowMs = this.#clock.nowMs();
    const arrivals = this.#arrivals("tcp ", from, to);
    if (arrivals.length === 0) this.#segmentsLost++;
    for (const atMs of arrivals) {
      this.#clock.setTimeout(() => to.receiveSegment(segment), atMs - nowMs);
    }
  }

  #isCut(from: HostStack, to: HostStack): boolean {
    return this.#sides?.get(from.address) !== this.#sides?.get(to.address);
  }

  /** Uses separate links for TCP, so that it doesn't affect datagrams. */
  #arrivals(
    kind: "" | "tcp ",
    from: HostStack,
    to: HostStack,
  ): readonly number[] {
    const key = `${from.address}>${to.address}`;
    const link = getOrInsert(
      this.#links,
      kind + key,
      () => new Link(this.#random.fork(kind + key)),
    );
    return link.transmit(this.#clock.nowMs(), {
      ...this.#conditions,
      ...this.#linkConditions.get(key),
    });
  }
}
