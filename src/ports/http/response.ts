/**
 * Sends a `Response` by node:http. Event streams and bodies of known length are streamed, others are sent in one piece.
 *
 * @module
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { ParserFeed } from "./parser_feed.ts";

/** How long a client may read nothing of a stream before it is disconnected, in ms. */
const stallMsMax = 60_000;

/** How long the rest of an unwanted body is read, in ms, so that the client receives the response. */
const lingerMsMax = 2_000;

/**
 * Connections whose unwanted bodies are read at the same time, each at full speed. Other clients may miss the response.
 */
const lingeringMax = 16;

/** Resolves when the response was sent or the client is gone. `isLast` closes the connection afterwards. */
export async function sendResponse(
  response: Response,
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  isLast: boolean,
  feed: ParserFeed,
): Promise<void> {
  const headers = Object.fromEntries(response.headers);
  const isUnread = !incoming.complete;
  if (isLast || isUnread) headers["connection"] = "close";
  const isHead = incoming.method === "HEAD";
  const type = response.headers.get("content-type") ?? "";
  const isStream = type.startsWith("text/event-stream") ||
    "content-length" in headers && !isHead;
  if (isStream && response.body) {
    outgoing.writeHead(response.status, headers);
    outgoing.flushHeaders();
    return await stream(response.body, outgoing);
  }
  const body = new Uint8Array(await response.arrayBuffer());
  if (!isHead || !("content-length" in headers)) {
    headers["content-length"] = String(body.length);
  }
  outgoing.writeHead(response.status, headers);
  if (isUnread) discardRest(incoming, outgoing, feed);
  outgoing.end(isHead ? undefined : body);
}

async function stream(
  body: ReadableStream<Uint8Array>,
  outgoing: ServerResponse,
): Promise<void> {
  const reader = body.getReader();
  const left = () => void reader.cancel().catch(() => {});
  outgoing.once("close", left);
  try {
    while (true) {
      const { done, value } = await reader.read();
      if (done || outgoing.destroyed) break;
      if (!outgoing.write(value)) await drained(outgoing);
    }
    outgoing.end();
  } finally {
    outgoing.off("close", left);
    left();
  }
}

/** Resolves when the socket accepts data again or is closed. Closes it if the client reads nothing. */
function drained(outgoing: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => outgoing.destroy(), stallMsMax);
    const over = () => {
      clearTimeout(timer);
      outgoing.off("drain", over);
      outgoing.off("close", over);
      resolve();
    };
    outgoing.once("drain", over);
    outgoing.once("close", over);
  });
}

/** Connections whose unwanted bodies are being read. */
let lingering = 0;

/** Reads the rest of the body. Closing the connection while the client still sends would lose the response. */
function discardRest(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  feed: ParserFeed,
): void {
  const { socket } = incoming;
  if (socket.destroyed) return;
  if (lingering >= lingeringMax) {
    return void outgoing.once("finish", () => socket.destroy());
  }
  lingering++;
  // node:http calls this after the response. Closing would reset the connection, and Windows drops unread data then.
  socket.destroySoon = () => void socket.end();
  const timer = setTimeout(() => socket.destroy(), lingerMsMax);
  socket.once("close", () => {
    lingering--;
    clearTimeout(timer);
  });
  outgoing.once("finish", () => feed.drop());
}
