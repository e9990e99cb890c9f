/**
 * Limits for decoding untrusted terms, and error codes.
 *
 * @module
 */

/** The reason why bytes could not be decoded as an Erlang term. */
export type EtfErrorCode =
  /** The input ends inside a term. */
  | "truncated"
  /** Bytes follow the term. */
  | "trailing_bytes"
  /** The first byte is not 131. */
  | "bad_version"
  /** A term begins with an unknown tag. */
  | "unknown_tag"
  /** An atom is too long or not UTF-8, or another term takes its place. */
  | "bad_atom"
  /** An integer's sign byte is neither 0 nor 1. */
  | "bad_integer"
  /** A float is NaN, infinite or not a number. */
  | "bad_float"
  /** A bit string has an invalid number of used bits. */
  | "bad_bits"
  /** A reference has no words, or too many. */
  | "bad_reference"
  /** A function has invalid parts, or not the claimed length. */
  | "bad_fun"
  /** A map has two equal keys. */
  | "duplicate_key"
  /** Compressed data is damaged, or doesn't have the claimed size. */
  | "bad_compression"
  /** Terms are nested deeper than `depthMax`. */
  | "too_deep"
  /** There are more terms than `elementsMax`. */
  | "too_many"
  /** The input, an inflated term or an integer exceeds its limit. */
  | "too_large";

/** Limits on the size and nesting of a term to decode. Decoding fails if the term exceeds one of them. */
export interface DecodeLimits {
  /** The largest input, in bytes. A larger one fails as `too_large`. Default: 16 MiB. */
  readonly bytesMax?: number;
  /**
   * The largest inflated size of a compressed term, in bytes. A larger term isn't inflated, and fails as `too_large`.
   * Default: 1 MiB.
   */
  readonly inflatedBytesMax?: number;
  /** How many levels deep a term may be nested. A deeper term fails as `too_deep`. You can set at most 512. Default: 256. */
  readonly depthMax?: number;
  /**
   * The maximum number of terms in the input, counting every element, key and value. An input with more fails as `too_many`.
   * Default: 1,000,000.
   */
  readonly elementsMax?: number;
}

/** The default limit for the size of the input, in bytes. */
export const BYTES_MAX = 16 * 1024 * 1024;

/**
 * The default limit for the size of a term after decompression, in bytes. A limit is needed because 1 KiB of zlib data can
 * expand to 1 MiB.
 */
export const INFLATED_BYTES_MAX = 1024 * 1024;

/**
 * The default limit for how deeply a decoded term may be nested. Terms written by hand stay below 20 levels, and balanced
 * trees below 50.
 */
export const DEPTH_MAX = 256;

/** The highest value that the option `depthMax` may have, since each level of nesting needs stack space. */
export const DEPTH_CEILING = 512;

/** The default limit for the number of terms in one input. That many decoded terms take at most about 100 MB of memory. */
export const ELEMENTS_MAX = 1_000_000;

/** The size of the largest integer that can be decoded, in bytes. A larger integer fails as `too_large`. */
export const INTEGER_BYTES_MAX = 1024 * 1024;

/** Counters for the cost of decoding. If you pass the same object as the option `work` to several calls, their costs add up. */
export interface DecodeWork {
  /** The number of bytes read, including the bytes that compressed terms inflate to. */
  bytesRead: number;
  /** The size of the compressed terms after decompression, in bytes. */
  inflatedBytes: number;
  termsMade: number;
  /** The number of UTF-16 code units and bytes that the decoder has compared to find duplicate keys in maps. */
  keyUnits: number;
}

/** @throws {RangeError} If `depthMax` is above 512. */
export function withDefaults(
  limits: DecodeLimits = {},
): Required<DecodeLimits> {
  const {
    bytesMax = BYTES_MAX,
    inflatedBytesMax = INFLATED_BYTES_MAX,
    depthMax = DEPTH_MAX,
    elementsMax = ELEMENTS_MAX,
  } = limits;
  if (depthMax > DEPTH_CEILING) {
    throw new RangeError(
      `Cannot decode terms ${depthMax} deep: depthMax is at most ${DEPTH_CEILING}`,
    );
  }
  return { bytesMax, inflatedBytesMax, depthMax, elementsMax };
}
