/**
 * Parses server-sent events (WHATWG HTML, section 9.2), as far as nodes use them.
 *
 * @module
 */
import { createParser } from "eventsource-parser";

export interface StreamEvent {
  /** Empty if the event has none. */
  readonly id: string;
  readonly type: string;
  readonly data: string;
}

/** Longest line by default, in characters. It keeps another server from filling the memory. */
export const lineCharsMax = 1_048_576;

/**
 * Yields the events of a stream, except a last one that is cut off.
 *
 * @throws {RangeError} If an event is too long.
 */
export async function* eventsOf(
  body: AsyncIterable<Uint8Array>,
  charsMax: number = lineCharsMax,
): AsyncGenerator<StreamEvent, void, void> {
  const decoder = new TextDecoder(), events: StreamEvent[] = [];
  let isTooLong = false, lineChars = 0;
  const parser = createParser({
    maxBufferSize: charsMax,
    onEvent({ id = "", event: type = "message", data }): void {
      isTooLong ||= data.length > charsMax;
      if (data !== "" && !isTooLong) events.push({ id, type, data });
    },
    // The standard says to ignore the other faults, such as an unknown field.
    onError({ type }): void {
      isTooLong ||= type === "max-buffer-size-exceeded";
    },
  });
  for await (const chunk of body) {
    const text = decoder.decode(chunk, { stream: true });
    parser.feed(text);
    // The parser skips a line that is no field, and would wait for its end for ever.
    lineChars = text.includes("\n") ? 0 : lineChars + text.length;
    yield* events.splice(0);
    if (isTooLong || lineChars > charsMax) {
      throw new RangeError(`an event has more than ${charsMax} characters`);
    }
  }
}
