/**
 * Splits large messages into fragments, so that keep-alives and other messages can pass in between (External Term Format,
 * "Distribution Header", "fragments").
 *
 *     first    131 69 sequence:64 fragment:64 atoms:8 data
 *     further  131 70 sequence:64 fragment:64 data
 *
 * Fragments are numbered downwards to 1. Those of several messages may be interleaved; all fragments of a message have
 * the same sequence.
 *
 * @module
 */
import { BYTES_MAX } from "../etf/limits.ts";
import { VERSION } from "../etf/tags.ts";
import { ByteReader } from "../reader.ts";
import { accept, refuse, type Refused, type Result } from "../result.ts";
import { ByteWriter } from "../writer.ts";
import { FrameTag } from "./form.ts";

/** Data in one sent fragment, in bytes; the same as in OTP. */
export const FRAGMENT_BYTES = 64 * 1024;

/**
 * Smallest allowed fragment, in bytes. The first one must hold the whole control message, which is smaller: it has at
 * most three identifiers of 1 KiB each and a name. (With fragments, reasons are payloads, ever since OTP 22.)
 */
export const FRAGMENT_BYTES_MIN = 8 * 1024;

/** Limit of incomplete messages from one peer. Each sending process has at most one. */
const SEQUENCES_MAX = 1024;

/** Limit for the data of one peer's incomplete messages: this many of the largest. */
const LARGEST_HELD_MAX = 4;

/** Largest space allocated for fragments that the first one announces, in bytes. Afterwards, it grows with the data. */
const ANNOUNCED_BYTES_MAX = 1024 * 1024;

/** Why a fragment was refused. The connection must be closed then, since a message is lost. */
type FragmentErrorCode =
  /** The fragment is incomplete. */
  | "truncated"
  /** It refers to an atom cache, which this library doesn't support. */
  | "atom_cache"
  /** It is not the next one of its sequence. */
  | "out_of_order"
  /** The message exceeds the limit. */
  | "too_large"
  /** There are too many incomplete messages, or too much data in them. */
  | "too_many";

/** Limits for incomplete messages. */
interface FragmentLimits {
  /** Bytes in one message. */
  readonly bytesMax: number;
  /** Bytes in all incomplete messages. */
  readonly heldBytesMax: number;
  /** Number of incomplete messages. */
  readonly sequencesMax: number;
  /** If given, a message above `bytesMax` is cut to this many bytes instead of being refused. */
  readonly keptBytes?: number;
}

interface Sequence {
  readonly id: bigint;
  /** The number of the next fragment; 0 after the last one. */
  due: bigint;
  message: ByteWriter;
  /** Bytes so far, including those that were cut off. */
  bytes: number;
}

const HEADER = Uint8Array.of(VERSION, FrameTag.HEADER, 0);
const LENGTH_BYTES = 4;
const FIRST_HEADER_BYTES = 1 + 1 + 8 + 8 + 1;
const FURTHER_HEADER_BYTES = FIRST_HEADER_BYTES - 1;
const SEQUENCE_AT = 2;
const NUMBER_AT = 10;

/** Whether the body of a frame is a fragment. */
export function isFragment(body: Uint8Array): boolean {
  return body[0] === VERSION &&
    (body[1] === FrameTag.FIRST_FRAGMENT || body[1] === FrameTag.FRAGMENT);
}

/**
 * Whether {@linkcode Reassembly} can take an incomplete fragment in pieces, and so copy it directly into the message. It
 * needs the whole first fragment, whose size decides how much space to allocate.
 */
export function isForPieces(beginning: Uint8Array): boolean {
  return beginning.length >= FURTHER_HEADER_BYTES &&
    beginning[0] === VERSION && beginning[1] === FrameTag.FRAGMENT;
}

/** Assembles the fragments of one peer. */
export class Reassembly {
  readonly #limits: FragmentLimits;
  readonly #sequences = new Map<bigint, Sequence>();
  #heldBytes = 0;
  #cutFrom = 0;
  /** The message to which the next piece belongs. */
  #arriving: Sequence | undefined;

  constructor(limits: Partial<FragmentLimits> = {}) {
    const { bytesMax = BYTES_MAX } = limits;
    const heldBytesMax = LARGEST_HELD_MAX * bytesMax;
    const sequencesMax = SEQUENCES_MAX;
    this.#limits = { bytesMax, heldBytesMax, sequencesMax, ...limits };
  }

  /** Bytes in incomplete messages. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The size of the message that `take` returned last, if it was cut; otherwise 0. */
  get cutFrom(): number {
    return this.#cutFrom;
  }

  /** Whether the next bytes are for `take`: a fragment, or a further piece of one. */
  expects(body: Uint8Array): boolean {
    return this.#arriving !== undefined || isFragment(body);
  }

  /**
   * Adds a fragment, or a piece of one (see {@linkcode isForPieces}) from which `bytesMissing` bytes are missing. If the
   * message is complete, returns its body in the form of an unfragmented one, and keeps no reference to it.
   */
  take(
    body: Uint8Array,
    bytesMissing = 0,
  ): Result<Uint8Array | undefined, FragmentErrorCode> {
    if (this.#arriving) return this.#append(this.#arriving, body, bytesMissing);
    const reader = new ByteReader<FragmentErrorCode>(body, 1);
    const isFirst = reader.u8() === FrameTag.FIRST_FRAGMENT;
    const id = reader.u64();
    const number = reader.u64();
    if (isFirst && reader.u8() !== 0) {
      reader.fail("atom_cache", FIRST_HEADER_BYTES - 1);
    }
    const data = reader.view(reader.remaining);
    if (reader.error !== undefined) return { ok: false, error: reader.error };
    const refused = isFirst ? this.#begin(id, number, data.length) : undefined;
    return refused ?? this.#add(id, number, data, bytesMissing);
  }

  #begin(
    id: bigint,
    number: bigint,
    dataBytes: number,
  ): Refused<FragmentErrorCode> | undefined {
    if (this.#sequences.has(id)) return refuse("out_of_order", SEQUENCE_AT);
    if (this.#sequences.size >= this.#limits.sequencesMax) {
      return refuse("too_many", SEQUENCE_AT);
    }
    const announced = Math.min(Number(number) * dataBytes, ANNOUNCED_BYTES_MAX);
    const room = Math.max(announced, dataBytes);
    const message = new ByteWriter(HEADER.length + room);
    message.bytes(HEADER);
    this.#sequences.set(id, { id, due: number, message, bytes: HEADER.length });
    return undefined;
  }

  #add(
    id: bigint,
    number: bigint,
    data: Uint8Array,
    bytesMissing: number,
  ): Result<Uint8Array | undefined, FragmentErrorCode> {
    const sequence = this.#sequences.get(id);
    if (sequence === undefined || number !== sequence.due || number === 0n) {
      return refuse("out_of_order", NUMBER_AT);
    }
    const { bytesMax, heldBytesMax, keptBytes } = this.#limits;
    const bytes = data.length + bytesMissing;
    if (sequence.bytes + bytes > bytesMax) {
      if (!keptBytes) return refuse("too_large", NUMBER_AT);
    } else if (number !== 1n && this.#heldBytes + bytes > heldBytesMax) {
      return refuse("too_many", NUMBER_AT);
    }
    sequence.due -= 1n;
    return this.#append(sequence, data, bytesMissing);
  }

  #append(
    sequence: Sequence,
    data: Uint8Array,
    bytesMissing: number,
  ): Result<Uint8Array | undefined, FragmentErrorCode> {
    const { bytesMax, keptBytes = 0 } = this.#limits;
    if (sequence.bytes <= bytesMax) {
      this.#heldBytes -= sequence.message.length;
      sequence.message.bytes(data);
      if (sequence.message.length > bytesMax) {
        const kept = sequence.message.view().subarray(0, keptBytes);
        sequence.message = new ByteWriter(kept.length);
        sequence.message.bytes(kept);
      }
      this.#heldBytes += sequence.message.length;
    }
    sequence.bytes += data.length;
    const { id, due, message, bytes } = sequence;
    this.#arriving = bytesMissing > 0 ? sequence : undefined;
    if (bytesMissing > 0 || due > 0n) return accept(undefined);
    this.#sequences.delete(id);
    this.#cutFrom = bytes > bytesMax ? bytes : 0;
    this.#heldBytes -= message.length - HEADER.length;
    return accept(message.view());
  }
}

/** A large byte string that belongs into a message, and the offset in front of which it is missing there. */
export interface Omitted {
  readonly at: number;
  readonly bytes: Uint8Array;
}

/**
 * Splits a frame with a header (`hasHeader`) into frames with at most `fragmentBytes` of data each, and returns them in
 * one new byte string. Inserts what was omitted, so that large byte strings are copied only once. Returns a small
 * message unchanged.
 *
 * Messages that are being sent at the same time need different values of `sequence`. It must not be 0, which crashes
 * the whole VM of OTP 25 (SIGSEGV, once the message is read).
 *
 * @throws {TypeError} If the message has no header.
 * @throws {RangeError} If `fragmentBytes` is less than {@linkcode FRAGMENT_BYTES_MIN}, or `sequence` is 0.
 */
export function fragmented(
  frame: Uint8Array,
  sequence: bigint,
  fragmentBytes: number = FRAGMENT_BYTES,
  omitted: readonly Omitted[] = [],
): Uint8Array {
  if (frame[LENGTH_BYTES + 1] !== FrameTag.HEADER) {
    throw new TypeError("Cannot split a message that has no header");
  }
  if (fragmentBytes < FRAGMENT_BYTES_MIN) {
    throw new RangeError(
      `Cannot send fragments of ${fragmentBytes} bytes: at least ${FRAGMENT_BYTES_MIN}`,
    );
  }
  if (sequence === 0n) {
    throw new RangeError("Cannot send fragments of sequence 0: OTP crashes");
  }
  let at = LENGTH_BYTES + HEADER.length;
  const bytes = omitted.reduce(
    (sum, { bytes }) => sum + bytes.length,
    frame.length - at,
  );
  if (bytes <= fragmentBytes && omitted.length === 0) return frame;
  const fragments = new FragmentWriter(bytes, sequence, fragmentBytes);
  for (const { at: end, bytes } of omitted) {
    fragments.add(frame.subarray(at, end));
    fragments.add(bytes);
    at = end;
  }
  fragments.add(frame.subarray(at));
  return fragments.written;
}

/** Cuts `bytesLeft` bytes of data, which are added in any portions, into fragments. */
class FragmentWriter {
  readonly #writer: ByteWriter;
  readonly #sequence: bigint;
  readonly #fragmentBytes: number;
  #bytesLeft: number;
  /** Bytes missing from the current fragment. */
  #room = 0;

  constructor(bytesLeft: number, sequence: bigint, fragmentBytes: number) {
    const count = Math.ceil(bytesLeft / fragmentBytes);
    const headerBytes = LENGTH_BYTES + FURTHER_HEADER_BYTES;
    this.#writer = new ByteWriter(bytesLeft + count * headerBytes + 1);
    this.#bytesLeft = bytesLeft;
    this.#sequence = sequence;
    this.#fragmentBytes = fragmentBytes;
  }

  get written(): Uint8Array {
    return this.#writer.view();
  }

  add(data: Uint8Array): void {
    for (let at = 0; at < data.length;) {
      if (this.#room === 0) this.#begin();
      const part = data.subarray(at, at + this.#room);
      this.#writer.bytes(part);
      at += part.length;
      this.#room -= part.length;
    }
  }

  #begin(): void {
    const isFirst = this.#writer.length === 0;
    const number = Math.ceil(this.#bytesLeft / this.#fragmentBytes);
    this.#room = Math.min(this.#fragmentBytes, this.#bytesLeft);
    this.#bytesLeft -= this.#room;
    const headerBytes = isFirst ? FIRST_HEADER_BYTES : FURTHER_HEADER_BYTES;
    this.#writer.u32(headerBytes + this.#room);
    this.#writer.u8(VERSION);
    this.#writer.u8(isFirst ? FrameTag.FIRST_FRAGMENT : FrameTag.FRAGMENT);
    this.#writer.u64(this.#sequence);
    this.#writer.u64(BigInt(number));
    if (isFirst) this.#writer.u8(0);
  }
}
