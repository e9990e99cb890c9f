/**
 * The port behind a TCP listener. It offers each accepted connection to an actor, and closes it unless the actor claims
 * it at once.
 *
 * @module
 */
import { fromPort, type Logic } from "../../otp/mod.ts";
import { AcceptedSocket } from "./accepted_socket.ts";
import { notAccepting, watchAccepting } from "../tcp/accepting.ts";
import type { TcpListenHandlers, TcpListenOptions } from "../tcp/world.ts";
import type { World } from "../world.ts";
import { listenAt } from "../tcp/listen_at.ts";
import type { ListenerPortEvent } from "./events.ts";

interface ListenerPortSpec {
  readonly world: Pick<World, "tcp" | "clock">;
  readonly addresses: readonly string[];
  readonly options: Omit<TcpListenOptions, "address">;
  /** Reports a client whose TLS handshake failed. */
  readonly refused: NonNullable<TcpListenHandlers["refused"]>;
  /** System id of the actor that receives `socket.accepted {socket, address, port}` and `socket.refused {reason}`. */
  readonly listener: string;
}

export function listenerPort(spec: ListenerPortSpec): Logic<never, unknown> {
  return fromPort<never, unknown, ListenerPortEvent>(
    ({ up, deliver }) => {
      const { world, addresses, options, refused, listener: path } = spec;
      let accepting: Disposable | undefined;
      const listener = listenAt(world.tcp, addresses, options, {
        refused(failure) {
          const { code: reason } = failure;
          const isCounted = options.tls?.cookie &&
            (reason === "wrong_cookie" || reason === "tls_refused");
          const event = { type: "socket.refused", reason };
          if (isCounted) deliver(path, event);
          else refused(failure);
        },
        listening({ address, port }) {
          accepting = watchAccepting(
            world,
            listener,
            () => up({ type: "listener.refused", ...notAccepting }),
          );
          up({ type: "listener.bound", address, port });
        },
        accepted(socket, { address, port }) {
          const accepted = new AcceptedSocket(socket);
          const event = { socket: accepted, address, port };
          deliver(path, { type: "socket.accepted", ...event });
          return accepted.owner;
        },
        failed: ({ code, message }) =>
          up({ type: "listener.refused", reason: code, message }),
      });
      return {
        [Symbol.dispose]() {
          accepting?.[Symbol.dispose]();
          listener.close();
        },
      };
    },
  );
}
