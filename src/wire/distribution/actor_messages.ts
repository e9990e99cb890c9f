/**
 * Frames with messages between actors of two Rookery nodes: a tag and a JSON array.
 *
 * @module
 */
import { utf8Of } from "../pool.ts";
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
