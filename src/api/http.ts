/**
 * A node's HTTP server: handle, events and error.
 *
 * @module
 */
import type { Endpoint } from "../ports/world.ts";

/** The HTTP server of a node. */
export interface HttpHandle {
  /**
   * Passes a request directly to the node's HTTP server, without using the network. Use this method to serve the node's
   * routes from your own server, or in tests. `peer` is the client's address, and defaults to this computer. The promise
   * never rejects.
   */
  fetch(request: Request, peer?: Endpoint): Promise<Response>;
}

/**
 * The HTTP server could not listen on the requested address.
 *
 * @example
 * ```ts ignore
 * import { HttpError, startNode } from "rookery";
 *
 * const node = await startNode();
 * await node.reconfigureHttp({ port: 8080 }).catch((error) => {
 *   if (!(error instanceof HttpError)) throw error;
 *   console.warn(`Running without an HTTP server: ${error.reason}`);
 * });
 * ```
 */
export class HttpError extends Error {
  override readonly name = "HttpError";
  /** A code for the cause, such as `address_in_use` from the operating system, or `stopped` if the node has stopped. */
  readonly reason: string;

  constructor(message: string, reason: string) {
    super(message);
    this.reason = reason;
  }
}

/** An event of the HTTP server. */
export type HttpNotification =
  /** The server is listening, for the first time or again. */
  | Endpoint & {
    readonly type: "http_listening";
    readonly scheme: "http" | "https";
    /** SHA-256 fingerprint of the certificate, if it is self-signed. */
    readonly fingerprint?: string;
    /**
     * The path of the file with a login token. The `rookery` CLI logs in with this token if it runs on the same computer,
     * and as the same user, as the node.
     */
    readonly tokenFile?: string;
    /**
     * Why the node could not write the token file with which the `rookery` CLI logs in. CLI commands then need `--user` or
     * `--token`. The field isn't set if the cause is a missing runtime permission, such as Deno's `--allow-write`.
     */
    readonly tokenRefused?: string;
  }
  /** The HTTP server could not open its port. The node will retry. */
  | {
    readonly type: "http_refused";
    /** The reason in one word, such as `address_in_use`. */
    readonly reason: string;
    readonly message: string;
    /** One line of advice on how to fix the problem. */
    readonly advice: string;
    /** Time until the next attempt, in ms. */
    readonly retryInMs: number;
  }
  /**
   * Several logins in a row failed from one address. From now on, the server delays its answers to wrong credentials from
   * there.
   */
  | {
    readonly type: "logins_refused";
    /** The IP address from which the failed logins came. */
    readonly address: string;
    /** The number of consecutive failed logins. */
    readonly failures: number;
  }
  /** The server answered a request with status 500, because of a bug in this program. */
  | {
    readonly type: "http_failed";
    /** The route, such as `GET /v1/node`. */
    readonly route: string;
    /** The error, with the chain of causes. */
    readonly reason: string;
  };

export type HttpListening = Extract<
  HttpNotification,
  { type: "http_listening" }
>;

/** The URL of a server at the address it listens on. */
export function urlOf(
  { scheme, address, port }: Pick<HttpListening, "scheme" | "address" | "port">,
): string {
  const host = address.includes(":") ? `[${address}]` : address;
  return `${scheme}://${host}:${port}`;
}

/** The URL of a server for programs on its own host. */
export function localUrl(listening: HttpListening): string {
  const address = loopbacks[listening.address] ?? listening.address;
  return urlOf({ ...listening, address });
}

/** Some systems can't connect to these wildcard addresses. */
const loopbacks: Readonly<Record<string, string>> = {
  "0.0.0.0": "127.0.0.1",
  "::": "::1",
};
