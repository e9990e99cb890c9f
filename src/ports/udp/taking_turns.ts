/**
 * Lets the nodes of a host take turns at one port, as they do at EPMD's.
 *
 * @module
 */
import type { UdpNetwork, UdpSocket, World } from "../world.ts";
import type { YieldingOptions } from "./spare_sockets.ts";

const retryMs = 1_000;

/** A network whose sockets count as bound while another one has their port, and take it once it is free. */
export function takingTurns({ udp, clock }: World): UdpNetwork {
  return {
    open(options, handlers): UdpSocket {
      const { address, port } = options;
      // The node whose turn it is would refuse and report each request for its port.
      const patient: YieldingOptions = {
        ...options,
        isNeeded: false,
        takesTurns: true,
      };
      let socket: UdpSocket | undefined;
      let timer: unknown;
      let isReported = false;
      const bound = (): void => {
        if (!isReported) handlers.bound({ address, port });
        isReported = true;
      };
      const attempt = (): void => {
        socket = udp.open(patient, {
          ...handlers,
          bound,
          failed(failure): void {
            if (failure.code !== "address_in_use") {
              return handlers.failed(failure);
            }
            socket?.close();
            socket = undefined;
            timer = clock.setTimeout(attempt, retryMs);
            bound();
          },
        });
      };
      attempt();
      return {
        send: (bytes, to) => socket?.send(bytes, to),
        rejoin(): void {},
        close(): void {
          clock.clearTimeout(timer);
          socket?.close();
        },
      };
    },
  };
}
