/**
 * Decodes Erlang terms from the External Term Format.
 *
 * Untrusted bytes never throw, and never cost more than a small multiple of their size or, if they are compressed, of
 * `inflatedBytesMax`.
 *
 * @module
 */
import { ByteReader } from "../reader.ts";
import type { Result } from "../result.ts";
import { inflate } from "./compression.ts";
import {
  type DecodeLimits,
  type DecodeWork,
  type EtfErrorCode,
  withDefaults,
} from "./limits.ts";
import { Tag, VERSION } from "./tags.ts";
import type { Term } from "./term.ts";
import { TermDecoder } from "./term_decoder.ts";

/** Options of {@linkcode decodeTerm}. */
export interface DecodeOptions extends DecodeLimits {
  /**
   * Whether the input begins with the format's version byte, 131. Compressed terms can be decoded only if this is true.
   * Default: true.
   */
  readonly version?: boolean;
  /** Counters to which the decoder adds the cost of this call. By default, the cost isn't reported. */
  readonly work?: DecodeWork;
}

/**
 * Decodes an Erlang value (a term) from the format that Erlang's `term_to_binary` writes. `bytes` must contain exactly
 * one term.
 *
 * It is safe for untrusted bytes, and never throws because of them. For invalid bytes it returns an error code and the
 * offset of the error, as in `{ ok: false, error: { code: "truncated", offset: 6 } }`.
 *
 * The lengths that the input declares are checked against the remaining bytes before anything is allocated. Atoms are
 * ordinary objects, so there is no atom table to exhaust. The work is proportional to the size of the input, or of the
 * data that it inflates to. To measure that work, pass counters as the option `work`.
 *
 * Short binaries in the result share one `ArrayBuffer`, which is ten times as fast as allocating a buffer for each. So
 * don't use a binary's `buffer`, and copy the binary with `slice()` before you transfer it to a worker.
 *
 * Don't modify the keys of a decoded map, because several maps in a list may share the same key objects.
 *
 * @example
 * ```ts
 * import { decodeTerm } from "rookery/etf";
 * import assert from "node:assert/strict";
 *
 * // term_to_binary([1, 2, 3])
 * const list = Uint8Array.of(131, 107, 0, 3, 1, 2, 3);
 * assert.deepEqual(decodeTerm(list), { ok: true, value: [1, 2, 3] });
 *
 * const cut = decodeTerm(list.subarray(0, 5));
 * assert.deepEqual(cut, { ok: false, error: { code: "truncated", offset: 4 } });
 * ```
 *
 * @throws {RangeError} If `depthMax` is above 512.
 */
export function decodeTerm(
  bytes: Uint8Array,
  options: DecodeOptions = {},
): Result<Term, EtfErrorCode> {
  const limits = withDefaults(options);
  const { version = true, work } = options;
  const reader = new ByteReader<EtfErrorCode>(bytes);
  if (bytes.length > limits.bytesMax) reader.fail("too_large", limits.bytesMax);
  if (version && reader.u8() !== VERSION) reader.fail("bad_version", 0);
  const term = version && bytes[1] === Tag.COMPRESSED
    ? readCompressed(reader, limits, work)
    : readTerm(reader, limits, work);
  reader.end();
  return reader.result(term);
}

function readTerm(
  reader: ByteReader<EtfErrorCode>,
  limits: Required<DecodeLimits>,
  work?: DecodeWork,
): Term {
  const decoder = new TermDecoder(reader, limits);
  const term = decoder.read();
  if (work !== undefined) {
    work.bytesRead += reader.offset;
    work.termsMade += decoder.termsMade;
    work.keyUnits += decoder.keyUnits;
  }
  return term;
}

/** Reads `131, 80, size:32, zlib`. Errors in the inflated term have the offset of the 80. */
function readCompressed(
  reader: ByteReader<EtfErrorCode>,
  limits: Required<DecodeLimits>,
  work?: DecodeWork,
): Term {
  const at = reader.offset;
  reader.u8();
  const inflated = inflate(reader, limits.inflatedBytesMax);
  if (work !== undefined) {
    work.bytesRead += reader.offset;
    work.inflatedBytes += inflated.length;
  }
  if (reader.error !== undefined) return null;
  const inner = new ByteReader<EtfErrorCode>(inflated);
  const term = readTerm(inner, limits, work);
  inner.end();
  if (inner.error !== undefined) reader.fail(inner.error.code, at);
  return term;
}
