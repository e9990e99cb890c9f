/**
 * Converts the arguments of a listener, as node:http, node:http2, Express and Fastify pass them, into a `Request`.
 *
 * @module
 */
import type {
  IncomingMessage,
  OutgoingHttpHeaders,
  ServerResponse,
} from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { requestOf } from "./request.ts";

/** What Express and Fastify add to a request. */
interface Added {
  /** The whole path. `url` lacks the part where the listener is mounted. */
  readonly originalUrl?: string;
  /** `https` also if a trusted proxy says so. */
  readonly protocol?: string;
  readonly body?: unknown;
}

interface FastifyReply {
  readonly raw: ServerResponse;
  readonly request: { readonly raw: IncomingMessage };
  getHeaders(): OutgoingHttpHeaders;
  hijack(): void;
}

/** A body that middleware has read: as bytes, as text or parsed. Undefined if the middleware hasn't kept it. */
export interface Taken {
  readonly body: unknown;
}

export interface Exchange {
  /** Its signal aborts when the response is closed. */
  readonly request: Request;
  readonly taken: Taken | undefined;
  readonly incoming: IncomingMessage;
  readonly outgoing: ServerResponse;
}

/** Answers an invalid request with 400, and returns undefined then. Without `hasBody`, the body is left in `incoming`. */
export function exchangeOf(
  given: object,
  response: object,
  { hasBody }: { readonly hasBody: boolean },
): Exchange | undefined {
  const [incoming, outgoing] = "hijack" in response
    ? takeOver(response as FastifyReply)
    : [given as IncomingMessage, response as ServerResponse];
  const { body } = given as Added;
  const left = new AbortController();
  outgoing.once("close", () => left.abort());
  // The client may have left during middleware. Over HTTP/2, only the response's stream says so.
  const { stream } = outgoing as { stream?: { readonly destroyed: boolean } };
  if (outgoing.destroyed || stream?.destroyed) left.abort();
  const isTaken = incoming.readableEnded || incoming.readableDidRead;
  // A logger's listener for `data` lets the body flow past, unless there is one for `readable` all the time.
  if (incoming.readableFlowing) incoming.on("readable", () => {});
  const request = requestOf(incoming, {
    ...targetOf(given, incoming),
    read: hasBody ? () => {} : undefined,
    signal: left.signal,
  });
  if (!request) return void outgoing.writeHead(400).end();
  return { request, taken: isTaken ? { body } : undefined, incoming, outgoing };
}

/** The request of node:http within that of Fastify. Returns any other as it is. */
export function incomingOf(given: object): IncomingMessage {
  const isWrapped = "raw" in given && !("rawHeaders" in given);
  return (isWrapped ? given.raw : given) as IncomingMessage;
}

/** Converts the request for an upgrade, which has neither a body nor a response. Undefined if it is invalid. */
export function upgradeRequestOf(given: object): Request | undefined {
  const incoming = incomingOf(given), { signal } = new AbortController();
  return requestOf(incoming, { ...targetOf(given, incoming), signal });
}

function targetOf(
  { originalUrl: url, protocol }: Added,
  incoming: IncomingMessage,
): { readonly url?: string; readonly isSecure: boolean } {
  const { encrypted } = incoming.socket as { readonly encrypted?: boolean };
  return {
    ...(url !== undefined && { url }),
    isSecure: protocol === "https" || encrypted === true,
  };
}

/** Tells Fastify not to answer, and keeps the headers that its plugins have set. */
function takeOver(reply: FastifyReply): [IncomingMessage, ServerResponse] {
  reply.hijack();
  for (const [name, value] of Object.entries(reply.getHeaders())) {
    if (value !== undefined) reply.raw.setHeader(name, value);
  }
  return [reply.request.raw, reply.raw];
}

/** The parameters have no types of node:http, so that projects without `@types/node` can use the result. */
export function nodeListener(
  respond: (request: Request) => Promise<Response>,
): (request: object, response: object) => void {
  return (request, response) => {
    const exchange = exchangeOf(request, response, { hasBody: true });
    if (!exchange) return;
    // Rejects only if the client is gone.
    answer(respond, exchange).catch(() => exchange.outgoing.destroy());
  };
}

async function answer(
  respond: (request: Request) => Promise<Response>,
  { request, outgoing }: Exchange,
): Promise<void> {
  const { status, headers, body } = await respond(request);
  outgoing.writeHead(status, Object.fromEntries(headers));
  if (!body || request.method === "HEAD") return void outgoing.end();
  outgoing.flushHeaders();
  await pipeline(Readable.from(body), outgoing);
}
