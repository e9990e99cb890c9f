/**
 * Parses server-sent events (WHATWG HTML, section 9.2), as far as nodes use them.
 *
 * @module
 */

export interface StreamEvent {
  /** Empty if the event has none. */
  readonly id: string;
  readonly type: string;
  readonly data: string;
}

/** Longest line, in characters. Nodes send far shorter ones; this keeps another server from filling the memory. */
export const lineCharsMax = 1_048_576;

/**
 * Yields the events of a stream, except a last one that is cut off.
 *
 * @throws {RangeError} If an event is too long.
 */
export async function* eventsOf(
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<StreamEvent, void, void> {
  let event = { id: "", type: "message", data: "" };
  for await (const line of linesOf(body)) {
    if (line === "") {
      if (event.data !== "") yield event;
      event = { id: "", type: "message", data: "" };
      continue;
    }
    const [, field, value = ""] = /^([^:]*):? ?(.*)$/s.exec(line)!;
    if (field === "id") event.id = value;
    if (field === "event") event.type = value;
    if (field !== "data") continue;
    event.data += event.data === "" ? value : `\n${value}`;
    if (event.data.length > lineCharsMax) throw tooLong();
  }
}

async function* linesOf(
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<string, void, void> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of body) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop()!;
    if (rest.length > lineCharsMax) throw tooLong();
    for (const line of lines) yield line.replace(/\r$/, "");
  }
}

function tooLong(): RangeError {
  return new RangeError(`an event has more than ${lineCharsMax} characters`);
}
