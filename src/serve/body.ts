/**
 * Reads the body of a request, with the same checks whether or not middleware has read or parsed it before.
 *
 * @module
 */
import type { Taken } from "../ports/http/node_listener.ts";
import { inTime } from "../ports/in_time.ts";
import { readJson } from "../protocol/request_body.ts";
import type { Service } from "./access.ts";
import { checkWritable } from "./json.ts";
import { Refusal } from "./refusal.ts";

/** A request as its server has passed it on. */
export interface Arrival {
  readonly request: Request;
  readonly context: unknown;
  /** The body, if `request` has none. An event stream keeps its request, and with it a body that was read long ago. */
  readonly body?: ReadableStream<Uint8Array<ArrayBuffer>>;
  readonly taken?: Taken | undefined;
}

/** @throws {Refusal | Problem} Unless the body is JSON within the limits. */
export async function bodyOf(
  arrival: Arrival,
  { clock, limits: { bodyBytes, bodyMs } }: Service,
): Promise<unknown> {
  const body = unread(arrival).then((request) => readJson(request, bodyBytes));
  return await inTime(clock, bodyMs, body, () => {
    const detail = `The body didn't arrive within ${bodyMs} ms`;
    throw new Refusal("timeout", detail, 408);
  });
}

/** The body that has yet to be read, or a copy of what middleware has kept. */
async function unread(
  { request, context, taken, body: apart }: Arrival,
): Promise<Pick<Request, "headers" | "body">> {
  if (!taken && !request.bodyUsed && !request.body?.locked) {
    return { headers: request.headers, body: apart ?? request.body };
  }
  const kept = taken ? taken.body : await keptByHono(context);
  if (kept === undefined) throw consumed();
  const sent = sentBytes(request);
  // A parser returns a string for JSON that was encoded twice. Only such a string fits into the body with its quotes.
  const isRaw = kept instanceof Uint8Array ||
    (typeof kept === "string" && !(bytesIn(JSON.stringify(kept)) <= sent));
  if (!isRaw) checkWritable(kept);
  const body = isRaw ? kept as BodyInit : JSON.stringify(kept, unrounded);
  if (typeof body === "string" && wasReplaced(body, sent)) {
    throw new Refusal("invalid", "The body is not UTF-8");
  }
  return new Request(request.url, {
    method: "POST",
    headers: request.headers,
    body,
  });
}

/** A parser has dropped the digits that would show whether it has rounded a large integer. */
function unrounded(_name: string, value: unknown): unknown {
  if (typeof value !== "number") return value;
  if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
  throw new Refusal(
    "invalid",
    "The body has an integer beyond 2^53, which the server's JSON parser may have rounded. Send it as a string",
  );
}

/** The size of the text that the client has sent. NaN if it came in chunks or compressed. */
function sentBytes({ headers }: Request): number {
  return headers.has("content-encoding")
    ? NaN
    : Number(headers.get("content-length") ?? NaN);
}

export function bytesIn(text: string): number {
  return new TextEncoder().encode(text).length;
}

/** A decoder puts U+FFFD in place of an invalid byte, which makes the text up to two bytes longer than what was sent. */
function wasReplaced(text: string, sent: number): boolean {
  return bytesIn(text) > sent &&
    bytesIn(text.replaceAll("\uFFFD", "?")) <= sent;
}

/** Hono keeps what `c.req` has read, but not what was read from `c.req.raw`. */
async function keptByHono(context: unknown): Promise<string | undefined> {
  const { req }: { req?: { text?(): Promise<string> } } = Object(context);
  try {
    return await req?.text?.();
  } catch (cause) {
    throw consumed({ cause });
  }
}

function consumed(options?: ErrorOptions): Error {
  return new Error(
    "Other middleware has consumed the body. Mount serve before that middleware, or pass on what it has kept: " +
      "api(c.req.raw, c) in Hono, api.listener(request, reply) in Fastify, request.body in Express",
    options,
  );
}
