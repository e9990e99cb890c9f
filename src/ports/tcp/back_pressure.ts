/**
 * Reaches the connection under a TLS socket of Deno. Such a socket reads on while it is paused, and reports a reset
 * as a regular end. Only a private handle leads there; `tests/ports/tcp/tls_test.ts` fails if that changes.
 *
 * @module
 */
import type { Socket } from "node:net";

interface TcpHandle {
  readStart?(): void;
  readStop?(): void;
  /** Returns 0, or the system's error. */
  getpeername?(address: object): number;
}

interface Internals {
  readonly _handle?: { readonly _nativeTcpHandle?: TcpHandle } | null;
}

/** Makes a paused socket slow its sender down. Call it after the handshake. Does nothing for other runtimes, or without TLS. */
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

/** Whether the end of a socket was really a reset. After a regular end, the system still knows the peer. */
export function wasReset(socket: Socket): boolean {
  return (tcpHandleOf(socket)?.getpeername?.({}) ?? 0) !== 0;
}

function tcpHandleOf(socket: Socket): TcpHandle | undefined {
  return socket.destroyed
    ? undefined
    : (socket as Internals)._handle?._nativeTcpHandle;
}
