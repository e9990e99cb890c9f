/**
 * Tells the server which parts of its views the client has, so that only the others travel.
 *
 * @module
 */
import { checksumOf, HASH_CHARS, type Held, heldOf } from "../wire/chunks.ts";
import { FIELD_BYTES, HELD_CHARS_MIN } from "./limits.ts";

/** Hashes fill a body to this size at most, which a socket and the usual body parsers take. */
export const HASHED_BODY_BYTES = 30_000;

export interface Holder {
  readonly data: unknown;
  /** The start of a long update that was interrupted. */
  partial: string;
}

/** Cuts each view into chunks of at least `chunkChars`, and so large that all hashes fit into `room` bytes. */
export function heldIn(
  views: readonly (Holder | undefined)[],
  chunkChars: number,
  room: number,
  salt: number,
): (Held | undefined)[] {
  const all = views.map((view) =>
    view ? [JSON.stringify(view.data) ?? "", view.partial] : []
  );
  // Half of the room is left for the rest of each field, and for chunks below the mean.
  const fitting = all.flat().join("").length * 2 * HASH_CHARS / room;
  return all.map((texts) => {
    const { length } = texts.join("");
    if (length < HELD_CHARS_MIN || room < FIELD_BYTES) return undefined;
    // At this size, the hashes cost about as much as one changed chunk.
    const balanced = Math.sqrt(length * HASH_CHARS);
    const held = heldOf(
      texts,
      salt,
      Math.ceil(Math.max(chunkChars, fitting, balanced)),
    );
    room -= bytesOf(held);
    return room < 0 ? undefined : held;
  });
}

export function bytesOf({ have }: Held): number {
  return FIELD_BYTES + have[2].length;
}

/** Adds the field `have` to the JSON of a record. */
export function withHashes(body: string, held: Held | undefined): string {
  return held
    ? `${body.slice(0, -1)},"have":${JSON.stringify(held.have)}}`
    : body;
}

/** @throws If two chunks had the same hash. That fails the request, and its retry has another salt. */
export function parsed<Value>(
  text: string,
  sum: number | undefined,
  held: Held | undefined,
): Value {
  if (sum !== undefined && sum !== checksumOf(held!.have[0], text)) {
    throw new Error("a view has a wrong checksum");
  }
  return JSON.parse(text);
}
