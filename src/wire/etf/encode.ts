/**
 * Encodes Erlang terms in the form of OTP 26 and later: UTF-8 atoms, 32-bit creations, binary floats.
 *
 * @module
 */
import { ByteWriter } from "../writer.ts";
import { deflate } from "./compression.ts";
import { Tag, VERSION } from "./tags.ts";
import type { Encodable } from "./term.ts";
import { writeTerm } from "./write_term.ts";

/** A larger buffer is not kept for the next term. */
const spareBytesMax = 64 * 1024;

let spare: ByteWriter | undefined;

/** Options of {@linkcode encodeTerm}. */
export interface EncodeOptions {
  /**
   * The zlib compression level, from 0 to 9. The term is compressed only if that makes it smaller. Don't compress
   * messages for Erlang's distribution protocol, which doesn't allow it. Default: no compression.
   */
  readonly compressed?: number;
  /**
   * Whether the output begins with the format's version byte, 131. If false, `compressed` is ignored. Default: true.
   */
  readonly version?: boolean;
}

/**
 * Encodes a value in Erlang's external term format, which Erlang's `binary_to_term` can read.
 *
 * @example
 * ```ts
 * import { atom, encodeTerm } from "rookery/etf";
 * import assert from "node:assert/strict";
 *
 * const bytes = encodeTerm(new Map([[atom("node"), "a"]]));
 * assert.equal(bytes.toHex(), "8374000000017704" + "6e6f6465" + "6d0000000161");
 * ```
 *
 * @throws {TypeError} If `term` contains a value that has no Erlang equivalent, such as `undefined`, a class instance,
 * or a map with the same key twice.
 * @throws {RangeError} If a number is not finite or is a whole number too large to be exact (use a `bigint` or a
 * `Float`), if text has lone surrogates, or if terms are nested more than 512 levels deep, as in a circular structure.
 */
export function encodeTerm(
  term: Encodable,
  options: EncodeOptions = {},
): Uint8Array {
  const { compressed, version = true } = options;
  const plain = write(term, version);
  if (compressed === undefined || !version) return plain;
  const body = plain.subarray(1);
  const deflated = deflate(body, compressed);
  return deflated === undefined ? plain : frame(body.length, deflated);
}

function write(term: Encodable, version: boolean): Uint8Array {
  // Cleared meanwhile, since a getter in `term` may encode another term.
  const writer = spare ?? new ByteWriter();
  spare = undefined;
  writer.clear();
  if (version) writer.u8(VERSION);
  writeTerm(writer, term);
  if (writer.length <= spareBytesMax) spare = writer;
  return writer.finish();
}

function frame(inflatedBytes: number, deflated: Uint8Array): Uint8Array {
  const writer = new ByteWriter(6 + deflated.length);
  writer.u8(VERSION);
  writer.u8(Tag.COMPRESSED);
  writer.u32(inflatedBytes);
  writer.bytes(deflated);
  return writer.finish();
}
