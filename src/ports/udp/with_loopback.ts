/**
 * Lets programs on this host reach a socket that is bound to another address.
 *
 * @module
 */
import { endpointText } from "../../wire/endpoint_text.ts";
import { isPermitted } from "../permissions.ts";
import type { UdpNetwork, UdpSocket } from "../world.ts";

/**
 * A network whose sockets also bind their port on `loopback`, and send from there to that address. If that port is taken or
 * not permitted, the socket works without it, since most overlays have no clients.
 */
export function withLoopback(
  network: UdpNetwork,
  loopback: string,
): UdpNetwork {
  return {
    open(options, handlers): UdpSocket {
      const host = endpointText(loopback, options.port);
      if (!isPermitted({ name: "net", host })) {
        return network.open(options, handlers);
      }
      let local: UdpSocket | undefined;
      const main = network.open(options, {
        ...handlers,
        bound(bound): void {
          local = network.open({ ...options, address: loopback }, {
            ...handlers,
            bound: () => handlers.bound(bound),
            failed(failure): void {
              if (failure.during !== "bind") return handlers.failed(failure);
              local?.close();
              local = undefined;
              handlers.bound(bound);
            },
          });
        },
      });
      return {
        send: (bytes, to) =>
          (to.address === loopback ? local ?? main : main).send(bytes, to),
        rejoin: () => main.rejoin(),
        close: () => [main, local].forEach((socket) => socket?.close()),
      };
    },
  };
}
