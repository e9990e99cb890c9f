/**
 * Converts a request of node:http into a `Request`.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import type { IncomingMessage } from "node:http";

/**
 * Returns undefined for an invalid request: without exactly one host, or with an invalid path or a forbidden method.
 */
export function requestOf(
  incoming: IncomingMessage,
  { url = incoming.url ?? "", isSecure, read, signal }: {
    /** The requested path, if `incoming.url` is only a part of it. */
    readonly url?: string;
    readonly isSecure: boolean;
    /** Gets the size of each part of the body. Without it, the request has no body. */
    readonly read?: ((bytes: number) => void) | undefined;
    /** Aborts when the client disconnects. */
    readonly signal: AbortSignal;
  },
): Request | undefined {
  const { method = "" } = incoming;
  // `Request` refuses it, except on Bun.
  if (method === "TRACE") return undefined;
  try {
    const headers = headersOf(incoming);
    const host = headers?.get("host");
    if (!headers || !host || !url.startsWith("/")) return undefined;
    const target = new URL(`${isSecure ? "https" : "http"}://${host}${url}`);
    // Otherwise `host` could contain other parts of the URL.
    if (target.username !== "" || !isHost(host)) return undefined;
    const mayHaveBody = method !== "GET" && method !== "HEAD";
    const body = mayHaveBody && read ? bodyOf(incoming, read) : null;
    // Node requires `duplex` for a body that is a stream.
    const init = { method, headers, body, signal, duplex: "half" };
    return new Request(target, init);
  } catch {
    return undefined;
  }
}

/** All headers. Undefined if `host` occurs twice, because a proxy could use the other one. */
function headersOf({ rawHeaders }: IncomingMessage): Headers | undefined {
  const headers = new Headers();
  const cookies: string[] = [];
  let authority: string | undefined;
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const [name, value] = [rawHeaders[i]!, rawHeaders[i + 1]!];
    if (name.toLowerCase() === "host" && headers.has("host")) return undefined;
    // HTTP/2 has the request line in headers such as `:path`.
    if (name === ":authority") authority = value;
    else if (name.toLowerCase() === "cookie") cookies.push(value);
    else if (!name.startsWith(":")) headers.append(name, value);
  }
  // HTTP/2 has a field for each cookie (RFC 9113, 8.2.3), and Deno's `append` would join them with commas.
  if (cookies.length > 0) headers.set("cookie", cookies.join("; "));
  if (authority !== undefined) headers.set("host", authority);
  return headers;
}

function isHost(host: string): boolean {
  return /^(?:\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+)(?::\d{1,5})?$/.test(host);
}

/** The body. It is read only as fast as its consumer reads, and small chunks are joined. */
export function bodyOf(
  incoming: IncomingMessage,
  read?: (bytes: number) => void,
): ReadableStream<Uint8Array<ArrayBuffer>> {
  return new ReadableStream(
    {
      async pull(controller) {
        const bytes = await nextBytes(incoming);
        if (!bytes) return controller.close();
        read?.(bytes.length);
        controller.enqueue(new Uint8Array(bytes));
      },
    },
    { highWaterMark: 0 },
  );
}

/** Everything received since the last call; undefined at the end. */
async function nextBytes(
  incoming: IncomingMessage,
): Promise<Uint8Array | undefined> {
  while (true) {
    const bytes: Uint8Array | string | null = incoming.read();
    // Middleware has called `setEncoding`.
    if (typeof bytes === "string") {
      return Buffer.from(bytes, incoming.readableEncoding ?? "utf8");
    }
    if (bytes) return bytes;
    if (incoming.readableEnded) return undefined;
    if (incoming.destroyed) {
      throw new Error("The connection closed before the request was complete");
    }
    await new Promise<void>((resolve) => {
      const events = ["readable", "end", "error", "close"] as const;
      const changed = () => {
        for (const event of events) incoming.off(event, changed);
        resolve();
      };
      for (const event of events) incoming.on(event, changed);
    });
  }
}
