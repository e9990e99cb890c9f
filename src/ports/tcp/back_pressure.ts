/**
 * Makes a paused TLS socket slow its sender down. On Deno 2.9.6, it reads on and holds all data, unless the connection
 * under it stops too. Only a private handle leads there; `tests/ports/tcp/tls_test.ts` fails if that changes.
 *
 * @module
 */
import type { Socket } from "node:net";

interface TcpHandle {
  readStart?(): void;
  readStop?(): void;
}

interface Internals {
  readonly _handle?: { readonly _nativeTcpHandle?: TcpHandle } | null;
}

/** Call it after the handshake. Does nothing for other runtimes, or without TLS. */
export function addBackPressure(socket: Socket): void {
  if (!tcpHandleOf(socket)) return;
  // The event `resume` comes late, when the socket may be paused again.
  const follow = (): void => {
    if (socket.isPaused()) tcpHandleOf(socket)?.readStop?.();
    else tcpHandleOf(socket)?.readStart?.();
  };
  socket.on("pause", follow).on("resume", follow);
  if (socket.isPaused()) follow();
}

function tcpHandleOf(socket: Socket): TcpHandle | undefined {
  return socket.destroyed
    ? undefined
    : (socket as Internals)._handle?._nativeTcpHandle;
}
