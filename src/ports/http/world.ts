/**
 * The HTTP interfaces; exported by `world.ts`.
 *
 * @module
 */

import type { Secret } from "../../wire/secret.ts";
import type { IncomingConnections, TcpFailure } from "../tcp/world.ts";
import type { Endpoint } from "../endpoint.ts";

/** Starts HTTP servers. */
export interface HttpNetwork {
  /** Starts an HTTP server. Never throws: if the server can't start, `handlers.failed` is called. */
  listen(options: HttpListenOptions, handlers: HttpHandlers): HttpListener;
  /** Resolves once every server on which you have called `close()` has sent its pending responses and shut down. */
  settled(): Promise<void>;
}

/** Options for {@linkcode HttpNetwork.listen}. */
export interface HttpListenOptions extends Endpoint {
  /** The certificate for HTTPS. By default, the server uses plain HTTP. */
  readonly tls?: HttpCertificate;
  /** Decides which incoming connections to close when there are too many. By default, all stay open. */
  readonly connections?: IncomingConnections;
}

/** A certificate (PEM) and its key, or `self_signed` to generate them. */
export type HttpCertificate =
  | { readonly cert: string; readonly key: Secret }
  | "self_signed";

/** The callbacks of an HTTP server, which you pass to `HttpNetwork.listen`. */
export interface HttpHandlers {
  /**
   * Called when the server is ready for requests. `fingerprint` is the SHA-256 of a self-signed certificate, as `openssl`
   * prints it.
   */
  listening(local: Endpoint, fingerprint?: string): void;
  /** Handles a request. If the promise rejects, the connection is closed. */
  respond(request: Request, peer: HttpPeer): Promise<Response>;
  /** Called if the server couldn't start, or has stopped accepting requests. You must then close the listener. */
  failed(failure: TcpFailure): void;
}

/** The client that sent a request. */
export interface HttpPeer extends Endpoint {
  /**
   * Marks the client as authenticated, so that its connection is never closed to make room for others. Call it once you
   * have verified the client's credentials.
   */
  readonly prove?: () => void;
}

/** An HTTP server. */
export interface HttpListener {
  /**
   * Checks that the server still accepts connections, by connecting to it. Calls `accepted` once the server has accepted
   * any connection. If the server has silently stopped accepting, `accepted` is never called.
   */
  probe(accepted: () => void): void;
  /** Stops accepting requests. Pending responses have a second to complete. Safe to call twice. */
  close(): void;
}

/** The events that tell the state machine of a node's HTTP server whether the server is listening. */
export type HttpListenerEvent =
  | Endpoint & {
    readonly type: "http.bound";
    readonly fingerprint?: string | undefined;
  }
  /** The server didn't start, or has stopped accepting requests. */
  | {
    readonly type: "http.refused";
    readonly reason: string;
    readonly message: string;
  };
