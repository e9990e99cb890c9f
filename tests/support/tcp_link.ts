/**
 * A way to a server on loopback that can swallow everything, or lead to another server, as a changed name does.
 *
 * @module
 */
import { once } from "node:events";
import net from "node:net";

export class TcpLink implements AsyncDisposable {
  /** The port to which new connections lead. Without one, they get no answer. */
  target: number | undefined;
  /** Connections so far. */
  accepted = 0;
  readonly #sockets = new Set<net.Socket>();
  readonly #server = net.createServer(
    { allowHalfOpen: true, noDelay: true },
    (client) => {
      this.accepted++;
      const server = this.target === undefined
        ? undefined
        : net.connect({ port: this.target, host: "127.0.0.1", noDelay: true });
      for (const socket of server ? [client, server] : [client]) {
        this.#sockets.add(socket);
        socket.on("error", () => client.destroy());
      }
      server?.pipe(client).pipe(server);
    },
  );

  static async to(target: number | undefined): Promise<TcpLink> {
    const link = new TcpLink();
    link.target = target;
    await once(link.#server.listen(0, "127.0.0.1"), "listening");
    return link;
  }

  get port(): number {
    return (this.#server.address() as net.AddressInfo).port;
  }

  /** The connections stay open, but never carry anything again. */
  swallow(): void {
    this.target = undefined;
    for (const socket of this.#sockets) socket.unpipe();
  }

  /** Ends the connections. */
  reset(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.reset();
    await once(this.#server.close(), "close");
  }
}
