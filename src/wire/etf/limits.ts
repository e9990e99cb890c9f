/**
 * Limits for decoding untrusted terms, and error codes.
 *
 * @module
 */

/** Why bytes were refused. */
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

/** Limits for one term. */
export interface DecodeLimits {
  /** The largest input, in bytes. A larger one fails as `too_large`. Default: 16 MiB. */
  readonly bytesMax?: number;
  /**
   * The largest inflated size of a compressed term, in bytes. A larger term isn't inflated, and fails as `too_large`.
   * Default: 1 MiB.
   */
  readonly inflatedBytesMax?: number;
  /** The deepest nesting, at most 512. A deeper term fails as `too_deep`. Default: 256. */
  readonly depthMax?: number;
  /** The most terms, counting every element, key and value. More fail as `too_many`. Default: 1,000,000. */
  readonly elementsMax?: number;
}

/** The default limit for the size of the input, in bytes. */
export const BYTES_MAX = 16 * 1024 * 1024;

/** Default limit for an inflated term: 1 KiB of zlib data can become 1 MiB. */
export const INFLATED_BYTES_MAX = 1024 * 1024;

/** Default limit for the depth. Terms written by hand stay below 20, balanced trees below 50. */
export const DEPTH_MAX = 256;

/** Upper bound for the depth, since each level needs stack space. */
export const DEPTH_CEILING = 512;

/** Default limit for the number of terms. At worst, they take about 100 MB. */
export const ELEMENTS_MAX = 1_000_000;

/** Longest integer, in bytes. */
export const INTEGER_BYTES_MAX = 1024 * 1024;

/** Counters for the cost of decoding. If you pass the same object as the option `work` to several calls, their costs add up. */
export interface DecodeWork {
  /** The number of bytes read, including the bytes that compressed terms inflate to. */
  bytesRead: number;
  /** Size of inflated terms. */
  inflatedBytes: number;
  termsMade: number;
  /** UTF-16 units and bytes compared to find equal keys. */
  keyUnits: number;
}

/** Returns counters that start at zero. */
export function noWork(): DecodeWork {
  return { bytesRead: 0, inflatedBytes: 0, termsMade: 0, keyUnits: 0 };
}
