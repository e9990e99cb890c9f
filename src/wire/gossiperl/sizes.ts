/**
 * Computes the exact size of digests on the network.
 *
 *     datagram = IV ‖ envelope ‖ 1 to 32 zeros, to a multiple of 32
 *     envelope = 3 fields with lengths ‖ type ‖ base64(payload) ‖ id ‖ STOP
 *
 * @module
 */
import { BLOCK_BYTES } from "../cbc_envelope.ts";
import { FIELD_HEADER_BYTES, LIST_HEADER_BYTES } from "../thrift/types.ts";

/** Envelopes are padded to a multiple of this, with at least one byte. */
const PADDED_BYTES = 32;

/** Bytes of a UUID as text. All ids that Rookery creates are UUIDs. */
const UUID_BYTES = 36;

const LENGTH_BYTES = 4;
const I64_BYTES = 8;
const STOP_BYTES = 1;
const STRING_FIELD_BYTES = FIELD_HEADER_BYTES + LENGTH_BYTES;
const ENVELOPE_FIXED_BYTES = 3 * STRING_FIELD_BYTES + STOP_BYTES;

/** Zeros that follow an envelope of `envelopeBytes` bytes: 1 to 32. */
export function paddingBytes(envelopeBytes: number): number {
  return PADDED_BYTES - envelopeBytes % PADDED_BYTES;
}

/** Size of the largest envelope that fits into a datagram of `datagramBytesMax` bytes. */
export function envelopeBytesMax(datagramBytesMax: number): number {
  const padded = datagramBytesMax - BLOCK_BYTES;
  // At least one of the last 32 bytes is padding.
  return padded - padded % PADDED_BYTES - 1;
}

/** Largest payload that fits into an envelope of `envelopeBytesMax` bytes with a UUID. Negative if none does. */
export function payloadBytesMax(
  payloadTypeBytes: number,
  envelopeBytesMax: number,
): number {
  return bytesInBase64(
    envelopeBytesMax - ENVELOPE_FIXED_BYTES - payloadTypeBytes - UUID_BYTES,
  );
}

export function emptyRowsPayloadBytes(
  nameBytes: number,
  replyIdBytes: number,
): number {
  return 2 * STRING_FIELD_BYTES + nameBytes + replyIdBytes +
    FIELD_HEADER_BYTES + I64_BYTES +
    FIELD_HEADER_BYTES + LIST_HEADER_BYTES + STOP_BYTES;
}

/** Most bytes whose base64 form has at most `textBytes` bytes. */
function bytesInBase64(textBytes: number): number {
  return Math.floor(textBytes / 4) * 3;
}
