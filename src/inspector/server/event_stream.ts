/**
 * Responses with server-sent events (WHATWG HTML, section 9.2).
 *
 * @module
 */

/** Interval of comments that keep an idle connection open, in ms. Proxies close it later than that. */
export const keepAliveMs = 15_000;
export const aliveText = ": alive\n\n";

/** Takes each text only when the reader wants more. `over` is called at their end, and when the reader leaves. */
export function eventStream(
  texts: AsyncIterator<string, void>,
  over: () => void,
  headers: Readonly<Record<string, string>> = {},
): Response {
  const encoder = new TextEncoder();
  let isCancelled = false;
  const body = new ReadableStream<Uint8Array>(
    {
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
    },
    { highWaterMark: 0 },
  );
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
