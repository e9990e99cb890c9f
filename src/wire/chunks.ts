/**
 * Sends a text to a receiver that has a similar one, with no state at the sender. Both cut their text by its content, so
 * an edit changes one chunk or two. The receiver names its chunks by their hashes, and the sender refers to them.
 *
 * @module
 */

/** The chunks of a receiver: their mean length, and their hashes without a separator. */
export type Have = readonly [salt: number, chunkChars: number, hashes: string];

/** Text, or a range of the chunks in a {@linkcode Have}. */
export type Piece = string | readonly [from: number, count: number];

/** What a receiver keeps until the answer has come. */
export interface Held {
  readonly have: Have;
  readonly chunks: readonly string[];
}

/** 36 bits. The checksum of the whole text catches a collision. */
export const HASH_CHARS = 7;

/** Shorter chunks would cost the sender much and save little. */
const CHUNK_CHARS_MIN = 256;

/** Even with three bytes for each character, a piece takes only 4 s at 50 kbit/s. */
export const PIECE_CHARS = 8_192;

/** A new salt for each request keeps other users from preparing a collision. */
export function heldOf(
  texts: readonly string[],
  salt: number,
  chunkChars: number,
): Held {
  const chunks = texts.flatMap((text) => chunksOf(text, chunkChars));
  const hashes = chunks.map((chunk) => hashOf(salt, chunk)).join("");
  return { have: [salt, chunkChars, hashes], chunks };
}

export function textOf(piece: Piece, held: Held | undefined): string {
  return typeof piece === "string"
    ? piece
    : held!.chunks.slice(piece[0], piece[0] + piece[1]).join("");
}

export function isHave(value: unknown): value is Have {
  return Array.isArray(value) && value.length === 3 &&
    Number.isSafeInteger(value[0]) && Number.isSafeInteger(value[1]) &&
    value[1] >= CHUNK_CHARS_MIN && typeof value[2] === "string";
}

/** The pieces of a text, with ranges for what the receiver has. If there is a range, there is a checksum. */
export function piecesOf(
  text: string,
  have?: Have,
): { chunks: Piece[]; sum?: number } {
  if (!have) return { chunks: slicesOf(text) };
  const [salt, chunkChars, hashes] = have, places = new Map<string, number>();
  const hashAt = (at: number): string =>
    hashes.slice(at * HASH_CHARS, (at + 1) * HASH_CHARS);
  for (let at = Math.floor(hashes.length / HASH_CHARS); at-- > 0;) {
    places.set(hashAt(at), at);
  }
  const runs: (string | [number, number])[] = [];
  for (const chunk of chunksOf(text, chunkChars)) {
    const hash = hashOf(salt, chunk), at = places.get(hash), last = runs.at(-1);
    if (Array.isArray(last) && hashAt(last[0] + last[1]) === hash) last[1]++;
    else if (at !== undefined) runs.push([at, 1]);
    else if (typeof last === "string") runs[runs.length - 1] = last + chunk;
    else runs.push(chunk);
  }
  const chunks = runs.flatMap((run): Piece[] =>
    typeof run === "string" ? slicesOf(run) : [run]
  );
  return runs.some(Array.isArray)
    ? { chunks, sum: checksumOf(salt, text) }
    : { chunks };
}

/** Cuts a text after every {@linkcode PIECE_CHARS} characters, but not inside a surrogate pair, which a socket would damage. */
export function slicesOf(text: string): string[] {
  const slices: string[] = [];
  for (let from = 0, to = 0; from < text.length; from = to) {
    to = from + PIECE_CHARS;
    if (text.codePointAt(to - 1)! > 0xffff) to--;
    slices.push(text.slice(from, to));
  }
  return slices;
}

/** Has 53 bits. Pages without TLS have no `crypto.subtle`. */
export function checksumOf(salt: number, text: string): number {
  let high = salt | 0, low = ~salt;
  // Two more rounds, without a character, spread the last one over all bits.
  for (let at = 0; at < text.length + 2; at++) {
    const code = at < text.length ? text.charCodeAt(at) : -1;
    high = Math.imul(high ^ high >>> 15 ^ code, 0x85ebca6b);
    low = Math.imul((low ^ low >>> 13) + high | 0, 0xc2b2ae35);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}

function hashOf(salt: number, chunk: string): string {
  return checksumOf(salt, chunk).toString(36).padStart(HASH_CHARS)
    .slice(-HASH_CHARS);
}

/** A cut depends on the 32 characters before it. A chunk has from half to four times the mean length. */
function chunksOf(text: string, chunkChars: number): string[] {
  const chunks: string[] = [], half = Math.ceil(chunkChars / 2);
  const threshold = 2 ** 32 / half;
  for (let from = 0, to = 0; from < text.length; from = to) {
    const end = Math.min(from + 8 * half, text.length);
    let rolling = 0;
    for (to = from + half - 32; to < end;) {
      rolling = (rolling << 1) + Math.imul(text.charCodeAt(to++), 0x9e3779b1) |
        0;
      if (rolling >>> 0 < threshold && to >= from + half) break;
    }
    if (text.codePointAt(to - 1)! > 0xffff) to++;
    chunks.push(text.slice(from, to));
  }
  return chunks;
}
