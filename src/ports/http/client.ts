/**
 * An HTTP client with one connection per request. It uses no proxy and no environment variables.
 *
 * `fetch` can't accept a self-signed certificate, and reads proxies from the environment. The agent of `node:https`
 * reads the system's certificates, which needs a permission. With `createConnection`, there is no agent.
 *
 * @module
 */
import { request as ask } from "node:http";
import type { ClientRequest, IncomingMessage } from "node:http";
import { connect as connectTcp, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";

interface HttpClientOptions {
  /** Accepts any certificate, such as a self-signed one. */
  readonly insecure?: boolean;
  /** How long the server was asked to wait, in ms. It extends the time limit. */
  readonly waitMs?: number;
}

/** Sends a request. Rejects if no response arrives. */
export type HttpClient = (
  request: Request,
  options?: HttpClientOptions,
) => Promise<Response>;

/**
 * Time limit for connecting and receiving the response's header, in ms. A node responds in a few, and a call takes up
 * to 5 s.
 */
const answerMsMax = 15_000;

/** The connection ends with the response's body, or when the request's signal aborts. */
export const sendRequest: HttpClient = async (request, options = {}) => {
  const body = new Uint8Array(await request.arrayBuffer());
  const { promise, resolve, reject } = Promise.withResolvers<Response>();
  const sent = send(request, options, body.length);
  const limitMs = answerMsMax + (options.waitMs ?? 0);
  const waiting = setTimeout(() => {
    sent.destroy(new Error(`no response within ${limitMs / 1_000} s`));
  }, limitMs);
  sent.once("response", (message: IncomingMessage) => {
    clearTimeout(waiting);
    resolve(responseOf(message));
  });
  request.signal.addEventListener("abort", () => sent.destroy());
  // Later errors end the body, too; by then the promise has settled.
  sent.on("error", (error) => {
    clearTimeout(waiting);
    reject(error);
  });
  sent.end(body);
  return await promise;
};

function send(
  { url, method, headers }: Request,
  options: HttpClientOptions,
  bodyBytes: number,
): ClientRequest {
  const { protocol, hostname, port, pathname, search, host } = new URL(url);
  const isTls = protocol === "https:";
  // URLs have brackets around IPv6 addresses; sockets don't.
  const name = hostname.replace(/^\[(.*)\]$/, "$1");
  const target = { host: name, port: Number(port || (isTls ? 443 : 80)) };
  return ask({
    ...target,
    method,
    path: pathname + search,
    headers: {
      ...Object.fromEntries(headers),
      ...(bodyBytes > 0 && { "content-length": bodyBytes }),
      host,
      connection: "close",
    },
    createConnection: () => isTls ? tlsTo(target, options) : connectTcp(target),
  });
}

function tlsTo(
  target: { readonly host: string; readonly port: number },
  { insecure = false }: HttpClientOptions,
): Socket {
  return connectTls({
    ...target,
    // Server names must not be addresses (RFC 6066, section 3).
    ...(isIP(target.host) === 0 && { servername: target.host }),
    rejectUnauthorized: !insecure,
  });
}

function responseOf(message: IncomingMessage): Response {
  const status = message.statusCode ?? 0;
  const headers = new Headers();
  for (const [name, value] of Object.entries(message.headers)) {
    if (value !== undefined) headers.set(name, [value].flat().join(", "));
  }
  // A Response with these statuses must not have a body.
  const isBare = status === 204 || status === 304;
  if (isBare) message.resume();
  const body = isBare ? null : ReadableStream.from<Uint8Array>(message);
  return new Response(body, { status, headers });
}
