/**
 * The ports of a simulated host, and the sockets that receive a datagram.
 *
 * @module
 */

import type { Endpoint, NetworkFailureCode } from "../ports/world.ts";
import { isGroup, isUnspecified } from "../wire/addresses.ts";
import { isBroadcast, overlap } from "./addresses.ts";
import { DynamicPorts } from "./dynamic_ports.ts";
import type { Via } from "./routes.ts";
import type { SimSocket } from "./socket.ts";

export class PortTable {
  /** All open sockets, also those without a port. The last one bound is at the end. */
  readonly sockets: Set<SimSocket> = new Set();
  readonly #dynamicPorts = new DynamicPorts();

  /** Assigns the port that a socket asks for, or returns the reason for refusing it. */
  bind(socket: SimSocket): Endpoint | NetworkFailureCode {
    const { address, shared } = socket.options;
    const port = socket.options.port ||
      this.#dynamicPorts.give((port) => this.isHeld(port));
    if (port === undefined) return "address_in_use";
    const rivals = this.#holders(port).filter(({ options }) =>
      overlap(options.address, address)
    );
    if (
      rivals.length > 0 &&
      !(shared && rivals.every(({ options }) => options.shared))
    ) return "address_in_use";
    // Move it to the end: if sockets share a port, unicast datagrams go to the last one bound.
    this.sockets.delete(socket);
    this.sockets.add(socket);
    return { address, port };
  }

  isHeld(port: number): boolean {
    return this.#holders(port).length > 0;
  }

  /**
   * The sockets that receive a datagram to this address: all members of a group, all for a broadcast, otherwise one.
   */
  receivers(to: Endpoint, via: Via, hostAddress: string): readonly SimSocket[] {
    const holders = this.#holders(to.port).filter((socket) => socket.isBound);
    const onWildcard = holders.filter(({ options }) =>
      isUnspecified(options.address)
    );
    const onAddress = holders.filter(({ options }) =>
      options.address === to.address
    );
    if (isGroup(to.address)) {
      return [...onWildcard, ...onAddress].filter((socket) =>
        socket.isMember(to.address, via)
      );
    }
    if (isBroadcast(to.address, hostAddress)) return onWildcard;
    return (onAddress.length > 0 ? onAddress : onWildcard).slice(-1);
  }

  #holders(port: number): readonly SimSocket[] {
    return [...this.sockets].filter(({ local }) => local?.port === port);
  }
}
