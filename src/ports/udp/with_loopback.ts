/**
 * Lets programs on this host reach a socket that is bound to another address.
 *
 * @module
 */
import { endpointText } from "../../wire/endpoint_text.ts";
import { isPermitted } from "../permissions.ts";
import type { UdpNetwork, UdpSocket } from "../world.ts";
import { spare } from "./spare_sockets.ts";

/** By network and endpoint, the functions that close the sockets which `withLoopback` has added. */
const added = new WeakMap<UdpNetwork, Map<string, () => void>>();

/** A network whose sockets replace one that `withLoopback` has added at their address and port. */
export function owningLoopback(network: UdpNetwork): UdpNetwork {
  return {
    open(options, handlers): UdpSocket {
      added.get(network)?.get(endpointText(options.address, options.port))?.();
      return network.open(options, handlers);
    },
  };
}

/**
 * A network whose sockets also bind their port on `loopback`, and send from there to that address. If that port is taken or
 * not permitted, the socket works without it, since most overlays have no clients.
 */
export function withLoopback(
  network: UdpNetwork,
  loopback: string,
): UdpNetwork {
  const closers = added.get(network) ?? new Map<string, () => void>();
  added.set(network, closers);
  return {
    open(options, handlers): UdpSocket {
      const host = endpointText(loopback, options.port);
      if (!isPermitted({ name: "net", host })) {
        return network.open(options, handlers);
      }
      let local: UdpSocket | undefined;
      const closeLocal = (): void => {
        if (closers.get(host) === closeLocal) closers.delete(host);
        local?.close();
        local = undefined;
      };
      let hasClients = false;
      const giveWay = (): void => void (hasClients || closeLocal());
      const main = network.open(options, {
        ...handlers,
        bound(bound): void {
          local = network.open(spare(options, loopback, giveWay), {
            ...handlers,
            bound(): void {
              closers.set(host, closeLocal);
              handlers.bound(bound);
            },
            failed(failure): void {
              if (failure.during !== "bind") return handlers.failed(failure);
              closeLocal();
              handlers.bound(bound);
            },
          });
        },
      });
      return {
        send(bytes, to): void {
          hasClients ||= to.address === loopback;
          (to.address === loopback ? local ?? main : main).send(bytes, to);
        },
        rejoin: () => main.rejoin(),
        close(): void {
          main.close();
          closeLocal();
        },
      };
    },
  };
}
