/**
 * Opens UDP sockets for the doctor.
 *
 * @module
 */
import type { Endpoint, UdpOptions, UdpSocket, World } from "../ports/world.ts";
import type { Failure } from "../protocol/doctor/multicast.ts";

export interface OpenedSocket extends Disposable {
  readonly local: Endpoint;
  readonly send: UdpSocket["send"];
}

type Opening =
  | { readonly ok: true; readonly socket: OpenedSocket }
  | { readonly ok: false; readonly failure: Failure };

interface Handlers {
  datagram?(bytes: Uint8Array, from: Endpoint): void;
  /** Called if the bound socket fails, for example when it sends. */
  failed?(failure: Failure): void;
}

/** Settles when the socket is bound or refused. */
export function openSocket(
  { udp }: Pick<World, "udp">,
  options: UdpOptions,
  handlers: Handlers = {},
): Promise<Opening> {
  return new Promise((resolve) => {
    let isBound = false;
    const socket = udp.open(options, {
      bound(local) {
        isBound = true;
        resolve({
          ok: true,
          socket: {
            local,
            send: (bytes, to) => socket.send(bytes, to),
            [Symbol.dispose]: () => socket.close(),
          },
        });
      },
      datagram: (bytes, from) => handlers.datagram?.(bytes, from),
      failed({ code: reason, message, advice }) {
        const failure = { reason, message, ...(advice && { advice }) };
        if (isBound) return handlers.failed?.(failure);
        socket.close();
        resolve({ ok: false, failure });
      },
    });
  });
}

export function pause({ clock }: Pick<World, "clock">, ms: number) {
  return new Promise<void>((resolve) => clock.setTimeout(resolve, ms));
}
