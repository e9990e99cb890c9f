/**
 * Encodes lists of members and subscriptions row by row, so that callers can cache rows and send as many as fit into a
 * datagram.
 *
 * @module
 */
import { concat } from "../bytes.ts";
import { utf8Of } from "../pool.ts";
import type { StructCodec } from "../thrift/struct.ts";
import {
  FIELD_HEADER_BYTES,
  LIST_HEADER_BYTES,
  STOP,
  ThriftType,
} from "../thrift/types.ts";
import { ThriftWriter } from "../thrift/writer.ts";
import type { DigestMember, DigestSubscription } from "./digests.ts";
import { heartbeat, id, name } from "./kinds.ts";
import { ROWS_MAX } from "./limits.ts";
import { digestMember, digestSubscription } from "./structs.ts";

/** The payload types with a list of rows. */
export type RowsType = "digestAck" | "digestSubscriptions";

interface RowsHead {
  /** The sender's member name. */
  readonly name: string;
  /** The `id` of the request. */
  readonly replyId: string;
}

interface RowsDigest extends RowsHead {
  /** Unix time of the sender, in seconds. */
  readonly heartbeat: number;
  /** The result of {@linkcode encodeRows}. */
  readonly rows: Uint8Array;
}

/** Bytes of a UUID as text. All ids that Rookery creates are UUIDs. */
const UUID_BYTES = 36;

const STRING_FIELD_BYTES = FIELD_HEADER_BYTES + 4;

/** An envelope without its type and its payload: three strings and STOP. */
const ENVELOPE_BYTES = 3 * STRING_FIELD_BYTES + UUID_BYTES + 1;

/** A payload without its texts and rows: two strings, the heartbeat, the list and STOP. */
const PAYLOAD_BYTES = 2 * STRING_FIELD_BYTES + FIELD_HEADER_BYTES + 8 +
  FIELD_HEADER_BYTES + LIST_HEADER_BYTES + 1;

/**
 * Encodes a row of a `digestAck`.
 *
 * @throws {TypeError | RangeError} If a decoder would not accept one of the values.
 */
export function encodeMember(member: DigestMember): Uint8Array {
  return encodeRow(digestMember, member);
}

/**
 * Encodes a row of `digestSubscriptions`.
 *
 * @throws {TypeError | RangeError} If a decoder would not accept one of the values.
 */
export function encodeSubscription(
  subscription: DigestSubscription,
): Uint8Array {
  return encodeRow(digestSubscription, subscription);
}

/** Joins encoded rows to the list for {@linkcode encodeRowsDigest}. */
export function encodeRows(rows: readonly Uint8Array[]): Uint8Array {
  const header = new ThriftWriter(5);
  header.list(ThriftType.STRUCT, rows.length);
  return concat(header.view(), ...rows);
}

/**
 * Encodes a `digestAck` or `digestSubscriptions` with an encoded list.
 *
 * @throws {TypeError | RangeError} If a decoder would not accept one of the values.
 */
export function encodeRowsDigest(
  payloadType: RowsType,
  head: RowsDigest,
): { payloadType: RowsType; payload: Uint8Array } {
  const writer = new ThriftWriter(256 + head.rows.length);
  writer.field(name.type, 1);
  name.write(writer, head.name);
  writer.field(heartbeat.type, 2);
  heartbeat.write(writer, head.heartbeat);
  writer.field(id.type, 3);
  id.write(writer, head.replyId);
  writer.field(ThriftType.LIST, 4);
  writer.bytes(head.rows);
  writer.u8(STOP);
  return { payloadType, payload: writer.view() };
}

/**
 * Bytes available for rows in an envelope of at most `envelopeBytesMax` bytes that has a UUID. The overlay's codec
 * computes `envelopeBytesMax` for a datagram.
 */
export function roomForRows(
  payloadType: RowsType,
  { name, replyId }: RowsHead,
  envelopeBytesMax: number,
): number {
  const base64Bytes = envelopeBytesMax - ENVELOPE_BYTES - payloadType.length;
  return Math.floor(base64Bytes / 4) * 3 - PAYLOAD_BYTES - utf8Bytes(name) -
    utf8Bytes(replyId);
}

/**
 * How many rows fit into `roomBytes`, starting at `start` and wrapping around. Each row counts once.
 *
 * Stops at the first row that doesn't fit, so that the next round can start with it.
 */
export function rowsThatFit<Row>(
  rows: readonly Row[],
  encoded: (row: Row) => Uint8Array,
  roomBytes: number,
  start: number = 0,
): number {
  const most = Math.min(rows.length, ROWS_MAX);
  let left = roomBytes;
  for (let fit = 0; fit < most; fit++) {
    left -= encoded(rows[(start + fit) % rows.length]!).length;
    if (left < 0) return fit;
  }
  return most;
}

function utf8Bytes(text: string): number {
  return /^[ -~]*$/.test(text) ? text.length : utf8Of(text).length;
}

function encodeRow<Row>(codec: StructCodec<Row>, row: Row): Uint8Array {
  const writer = new ThriftWriter();
  codec.write(writer, row);
  return writer.finish();
}
