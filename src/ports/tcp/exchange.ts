/**
 * Sends one request on a connection of its own, and collects the answer.
 *
 * @module
 */
import { ByteWriter } from "../../wire/writer.ts";
import type { TcpConnectOptions, TcpFailure, TcpNetwork } from "../world.ts";

interface Exchange {
  readonly request: Uint8Array;
  /** Whether to stop reading before the peer closes the connection. */
  isEnough(answer: Uint8Array): boolean;
  readonly opened?: () => void;
  /** Called once, later, unless the exchange is disposed before. */
  done(answer: Uint8Array, failure?: TcpFailure): void;
}

/** Has no time limit; the caller must set one. */
export function exchange(
  tcp: TcpNetwork,
  to: TcpConnectOptions,
  { request, isEnough, opened = () => {}, done }: Exchange,
): Disposable {
  const answer = new ByteWriter();
  const socket = tcp.connect(to, {
    opened,
    received(bytes) {
      answer.bytes(bytes);
      if (!isEnough(answer.view())) return;
      socket.close();
      done(answer.view());
    },
    drained: () => {},
    closed: (failure) => done(answer.view(), failure),
  });
  socket.write(request);
  return { [Symbol.dispose]: () => socket.destroy() };
}
