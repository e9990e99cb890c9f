/**
 * A simulated UDP socket.
 *
 * Everything happens in separate events of the virtual clock, so no handler is called before `open` has returned.
 *
 * @module
 */

import type {
  Clock,
  Endpoint,
  NetworkFailure,
  NetworkFailureCode,
  UdpHandlers,
  UdpOptions,
  UdpSocket,
} from "../ports/world.ts";
import type { NetworkInterface } from "../protocol/interfaces.ts";
import { type GroupSocket, Memberships } from "../ports/udp/memberships.ts";
import type { Via } from "./routes.ts";
import { endpointText } from "../wire/endpoint_text.ts";

export interface SocketHost {
  readonly clock: Clock;
  interfaces(): readonly NetworkInterface[];
  /** Assigns a port, or returns the reason for refusing it. */
  bind(socket: SimSocket): Endpoint | NetworkFailureCode;
  /** The route of the socket's groups on an interface, or the reason why it can't join them. */
  join(
    socket: SimSocket,
    on: string,
  ): Via | { readonly refused: NetworkFailureCode };
  /** Sends a datagram, or returns the reason for refusing it. */
  send(
    socket: SimSocket,
    local: Endpoint,
    bytes: Uint8Array,
    to: Endpoint,
  ): NetworkFailureCode | undefined;
  /** Removes the socket. */
  closed(socket: SimSocket): void;
}

export class SimSocket implements UdpSocket {
  readonly options: UdpOptions;
  /** Undefined until it is bound. */
  local: Endpoint | undefined;
  readonly #host: SocketHost;
  readonly #handlers: UdpHandlers;
  readonly #beforeBound: [Uint8Array, Endpoint][] = [];
  readonly #memberships: Memberships | undefined;
  /** Why the latest join was refused. */
  #refusal: NetworkFailureCode = "interface_gone";
  #state: "opening" | "bound" | "useless" | "closed" = "opening";
  /** The route of its groups; undefined if it has joined none. */
  #via: Via | undefined;

  /** Opens at the clock's next event. */
  constructor(options: UdpOptions, handlers: UdpHandlers, host: SocketHost) {
    this.options = options;
    this.#handlers = handlers;
    this.#host = host;
    this.#memberships = options.multicast &&
      new Memberships(this.#groupSocket(), options.multicast);
    this.#later(() => this.#open());
  }

  /** The interface on which it sends to groups. */
  get interfaceAddress(): string | undefined {
    return this.#memberships?.joined[0] ??
      this.options.multicast?.interfaceAddress ??
      this.options.multicast?.follows;
  }

  send(bytes: Uint8Array, to: Endpoint): void {
    if (this.#state === "opening") this.#beforeBound.push([bytes, to]);
    if (this.#state !== "bound" || !this.local) return;
    const refused = this.#host.send(this, this.local, bytes.slice(), to);
    if (!refused) return;
    const what = `to ${endpointText(to.address, to.port)}`;
    this.#later(() => this.#fail("send", refused, what, to));
  }

  rejoin(): void {
    if (this.#state === "bound" && this.#memberships?.join() === false) {
      this.#later(() => this.#failJoin());
    }
  }

  close(): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    this.#memberships?.stop();
    this.#host.closed(this);
  }

  get isBound(): boolean {
    return this.#state === "bound";
  }

  /** Whether it has joined the group on this route. */
  isMember(group: string, via: Via): boolean {
    return this.#via === via && this.options.multicast!.groups.includes(group);
  }

  /** Passes a datagram to the owner, truncated to the size that it accepts. */
  receive(bytes: Uint8Array, from: Endpoint): void {
    if (this.#memberships?.admits(bytes, from.address) === false) return;
    this.#handlers.datagram(bytes.slice(0, this.options.receiveBytesMax), from);
  }

  /** Drops the group memberships on this route. */
  leave(via: Via): void {
    if (this.#via === via) this.#via = undefined;
  }

  /** Makes the socket useless and reports a failed receive. */
  break(): void {
    if (this.#state === "closed") return;
    this.#state = "useless";
    this.#later(() => this.#fail("receive", "unknown", "(broken by the test)"));
  }

  #open(): void {
    if (this.#state !== "opening") return;
    this.#state = "useless";
    const { address, port } = this.options;
    const bound = this.#host.bind(this);
    if (typeof bound === "string") {
      return this.#fail("bind", bound, endpointText(address, port));
    }
    this.local = bound;
    if (this.#memberships?.join() === false) return this.#failJoin();
    this.#state = "bound";
    // Earlier datagrams first: the owner may send more from its handler.
    for (const [bytes, to] of this.#beforeBound.splice(0)) this.send(bytes, to);
    this.#handlers.bound(bound);
  }

  #groupSocket(): GroupSocket {
    const host = this.#host;
    return {
      clock: host.clock,
      absenceMs: 0,
      interfaces: () => host.interfaces(),
      isOwn: (address) =>
        host.interfaces().some((it) => it.address === address),
      join: (on) => {
        const way = host.join(this, on);
        if (typeof way === "object") this.#refusal = way.refused;
        else this.#via = way;
        return typeof way !== "object";
      },
      leave: (on) =>
        on === "127.0.0.1" ? this.leave("loopback") : this.#via = undefined,
      checked: (isJoined) => isJoined || this.#failJoin(),
      doubted: (message) => this.#handlers.doubted?.(message),
    };
  }

  #failJoin(): void {
    this.#fail("join", this.#refusal, this.#memberships!.text);
  }

  #fail(
    during: NetworkFailure["during"],
    code: NetworkFailureCode,
    what: string,
    to?: Endpoint,
  ): void {
    this.#handlers.failed({
      during,
      code,
      message: `Cannot ${during} ${what}: ${code} (simulated)`,
      ...to && { to },
    });
  }

  #later(happens: () => void): void {
    this.#host.clock.setTimeout(() => {
      if (this.#state !== "closed") happens();
    }, 0);
  }
}
