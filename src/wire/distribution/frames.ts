/**
 * Splits a byte stream into frames, each a length and a body. The length has 16 bits for EPMD and in the handshake (32
 * bits over TLS), and 32 bits later.
 *
 * A frame within one chunk is a view of it. Others are copied. Memory is proportional to the received data, not to the
 * claimed length, and time to the size of the frame, however it is split.
 *
 * @module
 */
import { ByteWriter } from "../writer.ts";

/** The format of a stream. */
export interface Framing {
  /** Bytes of the length before each body. */
  readonly prefixBytes: 2 | 4;
  /** Limit for a body, in bytes. */
  readonly bytesMax: number;
  /** If given, `next` returns this many bytes of a body above the limit and skips the rest. At most `bytesMax`. */
  readonly keptBytes?: number;
  /**
   * Decides by the beginning of an incomplete body whether `next` returns it in pieces, as they arrive. Without it,
   * `next` returns only whole ones.
   */
  readonly inPieces?: (beginning: Uint8Array) => boolean;
}

/** Space allocated for an incomplete frame, as a multiple of the received part. */
const ROOM_OF_BEGINNING = 16;

const NOTHING = new Uint8Array(0);

/**
 * Reads the frames of one stream: `push` a chunk, then call `next` until it has none.
 *
 * @example
 * ```ts
 * import { FrameReader } from "./frames.ts";
 * import assert from "node:assert/strict";
 *
 * const reader = new FrameReader({ prefixBytes: 2, bytesMax: 100 });
 * reader.push(Uint8Array.of(0, 1, 7, 0, 0, 0, 1, 8));
 * assert.deepEqual(reader.next(), Uint8Array.of(7));
 * reader.switchTo({ prefixBytes: 4, bytesMax: 1000 });
 * assert.deepEqual(reader.next(), Uint8Array.of(8));
 * assert.equal(reader.next(), undefined);
 * ```
 */
export class FrameReader {
  #framing: Framing;
  #chunk: Uint8Array = NOTHING;
  #at = 0;
  #bytesMissing = 0;
  #bytesToSkip = 0;
  #cutFrom = 0;
  /** The received part of an incomplete frame, including its length. */
  #held = new ByteWriter(0);
  #isRefused = false;

  constructor(framing: Framing) {
    this.#framing = framing;
  }

  /** Whether reading has stopped, because a frame exceeds the limit. */
  get isRefused(): boolean {
    return this.#isRefused;
  }

  /** Bytes missing from the frame of which `next` returned a piece; 0 after the last piece and after a whole frame. */
  get bytesMissing(): number {
    return this.#bytesMissing;
  }

  /** The size of the body of which `next` returned only the beginning; otherwise 0. */
  get cutFrom(): number {
    return this.#cutFrom;
  }

  /** Changes the format for all bytes that have not been read. */
  switchTo(framing: Framing): void {
    this.#framing = framing;
  }

  /**
   * Adds the next chunk of the stream. Don't modify it, since frames may be views of it.
   *
   * @throws {Error} If frames of the previous chunk have not been read.
   */
  push(chunk: Uint8Array): void {
    if (this.#isRefused) return;
    if (!this.release()) {
      throw new Error(
        "Cannot add a chunk: read the frames of the previous one first",
      );
    }
    this.#chunk = chunk;
  }

  /** Forgets the chunk if all of its frames have been read. Returns whether they have. */
  release(): boolean {
    if (this.#at < this.#chunk.length) return false;
    this.#chunk = NOTHING;
    this.#at = 0;
    return true;
  }

  /**
   * Returns the body of the next frame, which is empty for a keep-alive, or a piece of it; undefined if the frame is
   * incomplete or was refused.
   */
  next(): Uint8Array | undefined {
    if (this.#isRefused) return undefined;
    if (this.#cutFrom > 0 && !this.#skip()) return undefined;
    if (this.#held.length > 0) return this.#nextInPieces();
    const chunk = this.#chunk;
    if (this.#at === chunk.length) return undefined;
    if (this.#bytesMissing > 0) return this.#piece(this.#bytesMissing);
    const bodyAt = this.#at + this.#framing.prefixBytes;
    if (bodyAt > chunk.length) return this.#hold();
    const size = this.#sizeAt(chunk, this.#at);
    if (size > this.#framing.bytesMax) return this.#cut(size);
    const end = bodyAt + size;
    if (end > chunk.length) {
      if (!this.#framing.inPieces?.(chunk.subarray(bodyAt))) {
        return this.#hold();
      }
      this.#at = bodyAt;
      return this.#piece(size);
    }
    this.#at = end;
    return chunk.subarray(bodyAt, end);
  }

  /** Returns what has arrived of the next `bytes` bytes. */
  #piece(bytes: number): Uint8Array {
    const piece = this.#chunk.subarray(this.#at, this.#at + bytes);
    this.#at += piece.length;
    this.#bytesMissing = bytes - piece.length;
    return piece;
  }

  #nextInPieces(): Uint8Array | undefined {
    const { prefixBytes, bytesMax } = this.#framing;
    if (!this.#holds(prefixBytes)) return undefined;
    const size = this.#sizeAt(this.#held.view(), 0);
    if (size > bytesMax) return this.#cut(size);
    if (!this.#holds(prefixBytes + size)) return undefined;
    const end = prefixBytes + size;
    const frame = this.#held.view();
    this.#held = new ByteWriter(0);
    // After a change to a shorter length, more than one frame may be held.
    if (end < frame.length) this.#held.bytes(frame.subarray(end));
    return frame.subarray(prefixBytes, end);
  }

  #cut(size: number): Uint8Array | undefined {
    const { prefixBytes, keptBytes } = this.#framing;
    if (!keptBytes) return this.#refuse();
    if (!this.#holds(prefixBytes + keptBytes)) return undefined;
    const beginning = this.#held.view().subarray(prefixBytes);
    this.#held = new ByteWriter(0);
    this.#cutFrom = size;
    this.#bytesToSkip = size - beginning.length;
    return beginning;
  }

  /** Skips the rest of a body that was cut. Returns whether it has ended. */
  #skip(): boolean {
    const bytes = Math.min(this.#bytesToSkip, this.#chunk.length - this.#at);
    this.#at += bytes;
    this.#bytesToSkip -= bytes;
    if (this.#bytesToSkip === 0) this.#cutFrom = 0;
    return this.#bytesToSkip === 0;
  }

  /** Copies from the chunk until `bytes` bytes are held. Returns whether there were enough. */
  #holds(bytes: number): boolean {
    const end = Math.min(
      this.#chunk.length,
      this.#at + Math.max(0, bytes - this.#held.length),
    );
    this.#held.bytes(this.#chunk.subarray(this.#at, end));
    this.#at = end;
    return this.#held.length >= bytes;
  }

  #hold(): undefined {
    this.#held = new ByteWriter(this.#roomFor());
    this.#held.bytes(this.#chunk.subarray(this.#at));
    this.#at = this.#chunk.length;
  }

  /** Space to allocate for an incomplete frame: all of it, if its length is known and a sufficient part has arrived. */
  #roomFor(): number {
    const { prefixBytes, bytesMax } = this.#framing;
    const left = this.#chunk.length - this.#at;
    if (left < prefixBytes) return prefixBytes;
    const size = this.#sizeAt(this.#chunk, this.#at);
    return Math.min(
      prefixBytes + Math.min(size, bytesMax),
      ROOM_OF_BEGINNING * left,
    );
  }

  #refuse(): undefined {
    this.#isRefused = true;
    this.#chunk = NOTHING;
    this.#held = new ByteWriter(0);
  }

  #sizeAt(bytes: Uint8Array, at: number): number {
    const high = bytes[at]! << 8 | bytes[at + 1]!;
    if (this.#framing.prefixBytes === 2) return high;
    return high * 0x10000 + (bytes[at + 2]! << 8 | bytes[at + 3]!);
  }
}

/**
 * Adds the length to a body.
 *
 * @throws {RangeError} If the body is too long.
 */
export function framed(
  body: Uint8Array,
  prefixBytes: Framing["prefixBytes"],
): Uint8Array {
  const bytesMax = prefixBytes === 2 ? 0xffff : 0xffff_ffff;
  if (body.length > bytesMax) {
    throw new RangeError(
      `Cannot frame ${body.length} bytes: at most ${bytesMax}`,
    );
  }
  const writer = new ByteWriter(prefixBytes + body.length);
  if (prefixBytes === 2) writer.u16(body.length);
  else writer.u32(body.length);
  writer.bytes(body);
  return writer.view();
}

/** A keep-alive: a frame with a 32-bit length and no body. */
export const TICK: Uint8Array = new Uint8Array(4);
