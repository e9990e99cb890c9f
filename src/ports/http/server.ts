/**
 * An HTTP server on node:http and node:https, which need only `--allow-net`.
 *
 * `Deno.serve` waits forever for the rest of a header or body, limits neither connections nor headers, and
 * keeps idle connections open. node:http has options for all of that, TLS handshakes included.
 * `tests/ports/http/server_test.ts` checks each one.
 *
 * Clients that are too slow lose their connection. Those that send too much get a response that says so.
 *
 * @module
 */

import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import { createBunServer } from "./bun_server.ts";
import { ParserFeed, readByEvents } from "./parser_feed.ts";
import { requestOf } from "./request.ts";
import { sendResponse } from "./response.ts";
import type {
  HttpCertificate,
  HttpHandlers,
  HttpListener,
  HttpListenOptions,
  HttpNetwork,
} from "./world.ts";
import { selfSigned } from "./self_signed.ts";
import { failure, tcpFailure } from "../tcp/failure.ts";
import { isPermitted } from "../permissions.ts";
import { SelfProbe } from "../tcp/self_probe.ts";
import { listenerTls } from "../tcp/tls.ts";
import type { Endpoint, IncomingConnection, TcpFailure } from "../world.ts";
import { endpointText } from "../../wire/endpoint_text.ts";

/** Connections that may wait to be accepted: as many as Linux allows by default. With Node's 511, a burst of them got resets. */
const backlog = 4_096;

/** Limits of a listener; tests lower them. */
export interface HttpLimits {
  /** Largest request header. Rookery's own have a few hundred bytes. */
  readonly headerBytesMax: number;
  /** Time limit for a TLS handshake or a request header, in ms. Allows many round trips on a slow connection. */
  readonly headersMsMax: number;
  /** Time limit for a whole request, in ms. Allows 1 MiB at 300 kbit/s. */
  readonly requestMsMax: number;
  /** Time limit for the next request on a connection, in ms. */
  readonly idleMsMax: number;
  /** Time limit for pending responses when the listener closes, in ms. A node stops within two seconds. */
  readonly closingMsMax: number;
}

/** The default limits. */
export const httpLimits: HttpLimits = {
  headerBytesMax: 16_384,
  headersMsMax: 10_000,
  requestMsMax: 30_000,
  idleMsMax: 5_000,
  closingMsMax: 1_000,
};

/** Checks for slow clients within the shortest time limit. */
const checksPerLimit = 4;

/** Listeners that were closed and still have connections. */
const closing = new Set<Promise<void>>();

/** HTTP servers of this host. */
export const httpNetwork: HttpNetwork = httpNetworkOf(httpLimits);

/** HTTP servers of this host with other limits. */
export function httpNetworkOf(limits: HttpLimits): HttpNetwork {
  return {
    listen: (options, handlers) =>
      new NodeHttpListener(options, handlers, limits),
    settled: async () => void await Promise.all(closing),
  };
}

class NodeHttpListener implements HttpListener {
  readonly #options: HttpListenOptions;
  readonly #handlers: HttpHandlers;
  readonly #limits: HttpLimits;
  readonly #where: string;
  /** All open connections, also those in a TLS handshake. */
  readonly #sockets = new Set<Socket>();
  readonly #feeds = new WeakMap<Socket, ParserFeed>();
  /**
   * The node's admission of each connection, by the client's address and port, because TLS wraps the socket in another
   * one.
   */
  readonly #places = new Map<string, IncomingConnection>();
  readonly #probe = new SelfProbe();
  #server: Server | undefined;
  #isListening = false;
  #isClosed = false;

  constructor(
    options: HttpListenOptions,
    handlers: HttpHandlers,
    limits: HttpLimits,
  ) {
    this.#options = options;
    this.#handlers = handlers;
    this.#limits = limits;
    this.#where = endpointText(options.address, options.port);
    queueMicrotask(() => void this.#listen());
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#probe[Symbol.dispose]();
    if (this.#server && this.#isListening) {
      track(this.#drained(this.#server, this.#limits.closingMsMax));
    }
  }

  probe(accepted: () => void): void {
    this.#probe.start(this.#server, accepted);
  }

  async #listen(): Promise<void> {
    const { address, port } = this.#options;
    if (!isPermitted({ name: "net", host: this.#where })) {
      const reason = "Deno doesn't permit it";
      return this.#refuse("listen", "permission_denied", reason);
    }
    const created = await this.#makeServer();
    if (!created || this.#isClosed) return;
    const { server, fingerprint } = created;
    this.#server = server;
    server.on("connection", (socket: Socket) => {
      this.#probe.sort(socket, () => this.#count(socket));
    });
    const opened = this.#options.tls ? "secureConnection" : "connection";
    server.prependListener(opened, readByEvents);
    server.on(opened, (socket: Socket) => {
      this.#feeds.set(socket, new ParserFeed(socket));
    });
    server.on("error", (error) => {
      const during = this.#isListening ? "accept" : "listen";
      this.#report(tcpFailure(during, this.#where, error));
    });
    server.once("listening", () => this.#listening(server, fingerprint));
    server.listen({ host: address, port, exclusive: port === 0, backlog });
  }

  /** Creates the server. Returns undefined if its certificate or key is invalid. */
  async #makeServer(): Promise<
    { readonly server: Server; readonly fingerprint?: string } | undefined
  > {
    const { tls, address } = this.#options;
    const answer = (request: IncomingMessage, response: ServerResponse) =>
      void this.#answer(request, response);
    const options = this.#serverOptions();
    const isBun = "Bun" in globalThis;
    if (!tls) {
      const create = isBun ? createBunServer : createServer;
      return { server: create(options, answer) };
    }
    const own = tls === "self_signed" ? await selfSigned(address) : undefined;
    const pair = own ?? tls as Exclude<HttpCertificate, "self_signed">;
    const { cert, key } = pair;
    const secured = listenerTls({ cert, key, verify: "none" });
    if (!secured.ok) {
      this.#refuse("tls", "certificate_refused", secured.reason);
      return undefined;
    }
    const { headersMsMax: handshakeTimeout } = this.#limits;
    const secure = { ...secured.value, handshakeTimeout };
    const server = isBun
      ? createBunServer(options, answer, secure)
      : createTlsServer({ ...options, ...secure }, answer) as unknown as Server;
    return { server, ...(own && { fingerprint: own.fingerprint }) };
  }

  #serverOptions() {
    const { headersMsMax, requestMsMax, idleMsMax } = this.#limits;
    const shortest = Math.min(headersMsMax, requestMsMax);
    return {
      headersTimeout: headersMsMax,
      requestTimeout: requestMsMax,
      keepAliveTimeout: idleMsMax,
      connectionsCheckingInterval: Math.ceil(shortest / checksPerLimit),
      highWaterMark: 16_384,
      maxHeaderSize: this.#limits.headerBytesMax,
      // A lenient parser allows request smuggling.
      insecureHTTPParser: false,
    } satisfies ServerOptions;
  }

  #listening(server: Server, fingerprint: string | undefined): void {
    this.#isListening = true;
    if (this.#isClosed) return track(this.#drained(server, 0));
    const { address, port } = server.address() as Endpoint;
    this.#handlers.listening({ address, port }, fingerprint);
  }

  #count(socket: Socket): void {
    const { remoteAddress: address, remotePort: port } = socket;
    if (address === undefined) return void socket.destroy();
    const place = this.#options.connections
      ?.admit(address, () => socket.destroy());
    const peer = `${address}:${port}`;
    if (place) this.#places.set(peer, place);
    this.#sockets.add(socket);
    socket.once("close", () => {
      this.#sockets.delete(socket);
      this.#places.delete(peer);
      place?.release();
    });
  }

  async #answer(
    incoming: IncomingMessage,
    outgoing: ServerResponse,
  ): Promise<void> {
    const { remoteAddress: address, remotePort: port } = incoming.socket;
    if (address === undefined || port === undefined) return;
    const feed = this.#feeds.get(incoming.socket)!;
    await feed.begin(incoming, outgoing);
    if (incoming.socket.destroyed) return;
    const isSecure = this.#options.tls !== undefined;
    const gone = new AbortController();
    outgoing.once("close", () => gone.abort());
    const request = requestOf(incoming, {
      isSecure,
      read: (n) => feed.read(n),
      signal: gone.signal,
    });
    if (!request) {
      outgoing.writeHead(400, { connection: "close" }).end();
      return;
    }
    try {
      const prove = () => this.#places.get(`${address}:${port}`)?.prove();
      const peer = { address, port, prove };
      const response = await this.#handlers.respond(request, peer);
      await sendResponse(response, incoming, outgoing, this.#isClosed, feed);
    } catch {
      outgoing.destroy();
    }
  }

  /** Resolves when the server is closed. Disconnects clients that still wait for a response by then. */
  #drained(server: Server, msMax: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        server.closeAllConnections();
        // The server doesn't know connections in a TLS handshake, but waits for them.
        for (const socket of this.#sockets) socket.destroy();
      }, msMax);
      server.close(() => {
        clearTimeout(timer);
        resolve();
      });
      server.closeIdleConnections();
    });
  }

  #refuse(
    during: TcpFailure["during"],
    code: TcpFailure["code"],
    reason: string,
  ): void {
    this.#report(failure(during, code, this.#where, reason));
  }

  #report(why: TcpFailure): void {
    if (!this.#isClosed) this.#handlers.failed(why);
  }
}

function track(gone: Promise<void>): void {
  closing.add(gone);
  void gone.then(() => closing.delete(gone));
}
