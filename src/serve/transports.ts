/**
 * Writes answers as a `Response`, or straight to node:http, which saves each client two streams.
 *
 * @module
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { requestOf } from "../ports/http/request.ts";

export interface Sink {
  /** Returns false if more should be written only after `drained`. */
  write(text: string): boolean;
  /** With `discards`, it doesn't wait until the client has read the rest. */
  end(discards: boolean): void;
}

export interface Source {
  start(sink: Sink): void;
  drained(): void;
  end(): void;
}

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null | Source;
}

/** Never rejects. */
export type Respond = (request: Request, context: unknown) => Promise<Answer>;

/** Unread bytes from which on a client is behind. */
const BUFFER_BYTES = 16_384;

/** What a shorter text counts as, so that a quiet stream that nobody reads is soon behind too. */
const TEXT_BYTES_MIN = 4_096;

const encoder = new TextEncoder();

export function responseOf({ body, ...init }: Answer): Response {
  if (body === null || typeof body === "string") {
    return new Response(body, init);
  }
  let isCancelled = false;
  const stream = new ReadableStream<Uint8Array>({
    start: (controller) =>
      body.start({
        write(text: string): boolean {
          controller.enqueue(encoder.encode(text));
          return controller.desiredSize! > 0;
        },
        end(discards: boolean): void {
          if (discards) {
            controller.error(new Error("The client reads too slowly"));
          } else if (!isCancelled) controller.close();
        },
      }),
    pull: () => body.drained(),
    cancel(): void {
      isCancelled = true;
      body.end();
    },
  }, {
    highWaterMark: BUFFER_BYTES,
    size: ({ length }) => Math.max(length, TEXT_BYTES_MIN),
  });
  return new Response(stream, init);
}

/** With what Express adds. */
type Incoming = IncomingMessage & {
  readonly originalUrl?: string;
  readonly protocol?: string;
  readonly body?: unknown;
};

export function listenerOf(
  respond: Respond,
  report: (error: unknown) => void,
): (request: object, response: object) => void {
  return (request, response) => {
    const outgoing = response as ServerResponse;
    answer(respond, request as Incoming, outgoing).catch((error) => {
      outgoing.destroy();
      report(error);
    });
  };
}

async function answer(
  respond: Respond,
  incoming: Incoming,
  outgoing: ServerResponse,
): Promise<void> {
  const left = new AbortController();
  outgoing.once("close", () => left.abort());
  const request = webRequest(incoming, left.signal);
  if (!request) return void outgoing.writeHead(400).end();
  const { status, headers, body } = await respond(request, incoming);
  if (body === null || typeof body === "string") {
    // The rest of a refused body would block the connection.
    if (!incoming.complete && incoming.httpVersionMajor === 1) {
      outgoing.setHeader("connection", "close");
    }
    return void outgoing.writeHead(status, headers).end(body ?? undefined);
  }
  if (left.signal.aborted || outgoing.destroyed) return body.end();
  outgoing.on("drain", () => body.drained());
  outgoing.on("close", () => body.end());
  outgoing.writeHead(status, headers);
  body.start({
    write: (text) => outgoing.write(text),
    end: (discards) => discards ? outgoing.destroy() : outgoing.end(),
  });
}

function webRequest(
  incoming: Incoming,
  signal: AbortSignal,
): Request | undefined {
  const { originalUrl: url, protocol, socket, body } = incoming;
  const request = requestOf(incoming, {
    ...(url !== undefined && { url }),
    isSecure: protocol === "https" ||
      (socket as { encrypted?: boolean }).encrypted === true,
    read: () => {},
    signal,
  });
  if (
    request?.method !== "POST" || !incoming.readableEnded || body === undefined
  ) return request;
  // Middleware such as `express.json()` has read it.
  const isRaw = typeof body === "string" || body instanceof Uint8Array;
  return new Request(request, {
    body: isRaw ? String(body) : JSON.stringify(body),
  });
}
