/**
 * The interface of both datagram formats for overlays.
 *
 * @module
 */
import type { Codec } from "../codec.ts";
import type { Result } from "../result.ts";
import { DATAGRAM_BYTES_MAX } from "./limits.ts";
import type { Incoming, Outgoing } from "./message.ts";

/** A {@linkcode Codec} of digests. An error's offset refers to the layer that failed: datagram, envelope or payload. */
export interface OverlayCodec<Code extends string>
  extends Codec<Incoming, Outgoing> {
  open(datagram: Uint8Array): Result<Incoming, Code>;
  /**
   * Encodes a message.
   *
   * @throws {TypeError | RangeError} If a decoder would not accept one of the values, or the datagram would exceed
   * UDP's limit.
   */
  seal(message: Outgoing): Uint8Array;
  /** Size of the largest envelope that fits into a datagram of `datagramBytesMax` bytes. */
  envelopeBytesMax(datagramBytesMax: number): number;
}

/**
 * Returns the datagram if it fits into UDP.
 *
 * @throws {RangeError} If it is too large.
 */
export function requireDatagram(datagram: Uint8Array): Uint8Array {
  if (datagram.length <= DATAGRAM_BYTES_MAX) return datagram;
  throw new RangeError(
    `Cannot send ${datagram.length} bytes in a datagram: UDP allows at most ${DATAGRAM_BYTES_MAX}`,
  );
}
