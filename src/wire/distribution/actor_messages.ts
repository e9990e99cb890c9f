/**
 * Frames with messages between actors of two Rookery nodes: a tag and a JSON array.
 *
 * @module
 */
import { utf8Of } from "../pool.ts";
import { utf8Text } from "../text.ts";
import { FrameTag } from "./form.ts";

/** Space for the length, and the tag. */
const HEAD = `\0\0\0\0${String.fromCharCode(FrameTag.ACTOR_MESSAGES)}`;

/** Encodes comma-separated JSON messages as a frame, including its length. */
export function encodeActorMessages(messages: string): Uint8Array<ArrayBuffer> {
  const bytes = utf8Of(`${HEAD}[${messages}]`);
  const length = bytes.length - 4;
  bytes[0] = length >>> 24;
  bytes[1] = length >>> 16;
  bytes[2] = length >>> 8;
  bytes[3] = length;
  return bytes;
}

export function isActorMessages(frame: Uint8Array): boolean {
  return frame[0] === FrameTag.ACTOR_MESSAGES;
}

/** Returns the JSON array in a frame; undefined if it is not UTF-8. */
export function decodeActorMessages(frame: Uint8Array): string | undefined {
  return utf8Text(frame, 1);
}

/**
 * Splits the beginning of a frame into a JSON array of its complete messages, and the beginning of the next one. That
 * is also the last: senders end a frame after a large message.
 */
export function splitActorMessages(
  beginning: Uint8Array,
): { readonly complete: string; readonly rest: string } {
  const text = new TextDecoder().decode(beginning.subarray(2));
  let depth = 0, end = 0;
  for (
    const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"?|[[\]]/g)
  ) {
    if (token === "[") depth++;
    if (token === "]" && --depth === 0) end = index + 1;
  }
  const rest = text.slice(end === 0 ? 0 : end + 1);
  return { complete: `[${text.slice(0, end)}]`, rest };
}
