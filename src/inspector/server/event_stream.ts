/**
 * Responses with server-sent events (WHATWG HTML, section 9.2).
 *
 * @module
 */
import { inTime } from "../../ports/in_time.ts";
import type { Clock } from "../../ports/world.ts";

/** Interval of comments that keep an idle connection open, in ms. Proxies close it later than that. */
export const keepAliveMs = 15_000;

/** Takes each text only when the reader wants more. `over` is called at their end, and when the reader leaves. */
export function eventStream(
  texts: AsyncIterator<string, void>,
  over: () => void,
  headers: Readonly<Record<string, string>> = {},
): Response {
  const encoder = new TextEncoder();
  let isCancelled = false;
  const body = new ReadableStream<Uint8Array>({
    async pull(controller): Promise<void> {
      const { done, value } = await texts.next();
      if (isCancelled) return;
      if (!done) return controller.enqueue(encoder.encode(value));
      over();
      controller.close();
    },
    cancel(): void {
      isCancelled = true;
      over();
    },
  }, { highWaterMark: 0 });
  return new Response(body, {
    headers: {
      "content-type": "text/event-stream",
      // Otherwise nginx holds events back until its buffer is full.
      "x-accel-buffering": "no",
      ...headers,
    },
  });
}

export function eventText(type: string, data: object): string {
  return `event: ${type}\ndata: ${JSON.stringify(data)}\n\n`;
}

/** Yields a comment from time to time, until it can return the result of `work`. */
export async function* keptAlive<Value>(
  clock: Clock,
  work: Promise<Value>,
): AsyncGenerator<string, Value> {
  const isReady = work.then(() => true);
  while (!await inTime(clock, keepAliveMs, isReady)) yield ": alive\n\n";
  return await work;
}
