/**
 * Reads a stream of server-sent events.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { RestWorld, Sent } from "./rest_world.ts";

export interface StreamEvent {
  readonly id?: string;
  readonly event?: string;
  readonly data?: string;
}

export interface Reading {
  /** The next chunk of text; undefined at the end. */
  text(): Promise<string | undefined>;
  /** The next `count` events, or fewer if the stream ends. */
  events(count: number): Promise<StreamEvent[]>;
  leave(): Promise<void>;
}

export async function reading(
  world: RestWorld,
  path: string,
  sent: Sent,
): Promise<Reading> {
  const response = await world.done(world.send("GET", path, sent));
  assert.equal(response.status, 200);
  assert.equal(response.headers.get("content-type"), "text/event-stream");
  // A `TextDecoderStream` reads ahead, by a number of chunks that differs between runtimes. That would change what slow readers miss.
  const reader = response.body!.getReader(), decoder = new TextDecoder();
  let rest = "";
  const text = async () => {
    const { value } = await reader.read();
    return value && decoder.decode(value, { stream: true });
  };
  return {
    text,
    async events(count) {
      const received: StreamEvent[] = [];
      while (received.length < count) {
        const end = rest.indexOf("\n\n");
        if (end >= 0) {
          received.push(parsed(rest.slice(0, end)));
          rest = rest.slice(end + 2);
          continue;
        }
        const more = await text();
        if (more === undefined) break;
        rest += more;
      }
      return received;
    },
    leave: () => reader.cancel(),
  };
}

function parsed(block: string): StreamEvent {
  return Object.fromEntries(
    block.split("\n").map((line) => {
      const at = line.indexOf(": ");
      return [line.slice(0, at), line.slice(at + 2)];
    }),
  );
}
