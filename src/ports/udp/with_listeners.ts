/**
 * Gives a socket further sockets that only receive.
 *
 * @module
 */
import type { UdpNetwork, UdpOptions, UdpSocket } from "../world.ts";

/**
 * A network whose sockets also deliver what the sockets of `listeners` receive. A listener that can't be bound is left
 * out: the socket still sends, and its probes report that it receives nothing.
 */
export function withListeners(
  network: UdpNetwork,
  listeners: () => readonly UdpOptions[],
): UdpNetwork {
  return {
    open(options, handlers) {
      const others: UdpSocket[] = [];
      const sender = network.open(options, {
        ...handlers,
        bound(local) {
          const wanted = listeners();
          let unbound = wanted.length;
          if (unbound === 0) return handlers.bound(local);
          const bound = (): void => {
            if (--unbound === 0) handlers.bound(local);
          };
          others.push(...wanted.map((listener) =>
            network.open(listener, {
              ...handlers,
              bound,
              failed: (failure) =>
                failure.during === "bind" ? bound() : handlers.failed(failure),
            })
          ));
        },
      });
      return {
        send: (bytes, to) => sender.send(bytes, to),
        rejoin: () => [sender, ...others].forEach((each) => each.rejoin()),
        close: () => [sender, ...others].forEach((each) => each.close()),
      };
    },
  };
}
