/**
 * An HTTP server for Bun, with the interface that Node's has.
 *
 * In Bun, node:http reports a connection when its first request has arrived, so silent clients would escape the
 * limit of connections. Here node:net or node:tls accepts connections, and node:http parses what they send. It applies
 * no time limits then, so this file does.
 *
 * @module
 */
import { createServer, type RequestListener, type Server } from "node:http";
import {
  createServer as createTcpServer,
  type Server as TcpServer,
  type Socket,
} from "node:net";
import { createServer as createTlsServer, type TlsOptions } from "node:tls";

/** The options of node:http that this server applies itself. */
interface TimeLimits {
  readonly headersTimeout: number;
  readonly requestTimeout: number;
  readonly keepAliveTimeout: number;
}

/** @param tls Without it, the server speaks plain HTTP. */
export function createBunServer(
  options: TimeLimits,
  answer: RequestListener,
  tls?: TlsOptions,
): Server {
  const parser = createServer(options, answer);
  const server: TcpServer = tls ? createTlsServer(tls) : createTcpServer();
  const connections = new Map<Socket, Connection>();
  server.on(tls ? "secureConnection" : "connection", (socket: Socket) => {
    const connection = new Connection(socket, options);
    connections.set(socket, connection);
    socket.once("close", () => {
      connections.delete(socket);
      connection.waitFor(undefined);
    });
    parser.emit("connection", socket);
  });
  server.on("tlsClientError", (_error, socket: Socket) => socket.destroy());
  parser.prependListener("request", (incoming, outgoing) => {
    const connection = connections.get(incoming.socket);
    connection?.begin(() => incoming.complete);
    outgoing.once("close", () => connection?.end());
  });
  const close = (all: boolean) => {
    for (const [socket, { isIdle }] of connections) {
      if (all || isIdle) socket.destroy();
    }
  };
  return Object.assign(server, {
    closeAllConnections: () => close(true),
    closeIdleConnections: () => close(false),
  }) as unknown as Server;
}

/** Ends a connection whose client takes too long. */
class Connection {
  readonly #socket: Socket;
  readonly #limits: TimeLimits;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #unanswered = 0;

  constructor(socket: Socket, limits: TimeLimits) {
    this.#socket = socket;
    this.#limits = limits;
    this.waitFor(limits.headersTimeout);
  }

  get isIdle(): boolean {
    return this.#unanswered === 0;
  }

  /** A request's header has arrived. */
  begin(isComplete: () => boolean): void {
    this.#unanswered++;
    this.waitFor(this.#limits.requestTimeout, isComplete);
  }

  /** A response was sent. */
  end(): void {
    this.#unanswered--;
    if (this.isIdle && !this.#socket.destroyed) {
      this.waitFor(this.#limits.keepAliveTimeout);
    }
  }

  /** Replaces the time limit. Without `ms`, there is none. */
  waitFor(ms: number | undefined, isDone = () => false): void {
    clearTimeout(this.#timer);
    if (ms === undefined) return;
    this.#timer = setTimeout(() => {
      if (!isDone()) this.#socket.destroy();
    }, ms);
  }
}
