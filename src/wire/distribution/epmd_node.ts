/**
 * A node in EPMD's requests and answers: `port:16 type:8 protocol:8 highest:16 lowest:16 length:16 name length:16
 * extra`.
 *
 * @module
 */
import { isNodeName } from "../node_name.ts";
import type { ByteReader } from "../reader.ts";
import { utf8Text } from "../text.ts";
import type { ByteWriter } from "../writer.ts";
import { isAddress } from "../address_syntax.ts";

/** A node registered with EPMD. */
export interface EpmdNode {
  /** The node's port, 1 to 65535. */
  readonly port: number;
  /** Whether `nodes()` leaves the node out. */
  readonly hidden: boolean;
  /** Newest supported version of the distribution protocol: 6 since OTP 23. */
  readonly highest: number;
  /** Oldest supported version: 5 or, since OTP 25, 6. */
  readonly lowest: number;
  /** The node's name before the `@`. */
  readonly name: string;
  /** Where EPMD must listen for the node to be found. Rookery sends it as extra data, which OTP ignores. */
  readonly epmdAddress?: string;
}

/** Why a request or answer was refused. */
export type EpmdErrorCode =
  /** It is incomplete. For an answer, more may arrive. */
  | "truncated"
  /** It exceeds the limit. */
  | "too_large"
  /** The first byte is unknown, or belongs to another message. */
  | "unknown_message"
  /** The port is 0. */
  | "bad_port"
  /** The type or protocol of the node doesn't exist. */
  | "bad_type"
  /** A name is invalid. */
  | "bad_name"
  /** A line of a list is too long. */
  | "bad_line"
  /** Unexpected bytes follow. */
  | "trailing_bytes";

/** Limit for a name, in bytes of UTF-8. No node has a longer one. */
export const EPMD_NAME_BYTES_MAX = 255;

/** Limit for the extra data. */
const EPMD_EXTRA_BYTES_MAX = 255;

/** `'M'` for a normal node, `'H'` for a hidden one. */
const NORMAL = 0x4d;
const HIDDEN = 0x48;
/** TCP over IPv4 or IPv6. */
const PROTOCOL_TCP = 0;
const utf8 = new TextEncoder();

/** Writes a name without its length. */
export function writeEpmdName(writer: ByteWriter, name: string): void {
  const bytes = utf8.encode(name);
  if (!isShortName(name) || bytes.length > EPMD_NAME_BYTES_MAX) {
    throw new TypeError(
      `Cannot name ${
        JSON.stringify(name)
      } to EPMD: it is not a valid name before the @`,
    );
  }
  writer.bytes(bytes);
}

export function writeEpmdNode(writer: ByteWriter, node: EpmdNode): void {
  writer.u16(node.port);
  writer.u8(node.hidden ? HIDDEN : NORMAL);
  writer.u8(PROTOCOL_TCP);
  writer.u16(node.highest);
  writer.u16(node.lowest);
  writer.u16(utf8.encode(node.name).length);
  writeEpmdName(writer, node.name);
  const extra = utf8.encode(node.epmdAddress ?? "");
  writer.u16(extra.length);
  writer.bytes(extra);
}

/** Reads a name of `bytes` bytes; default all remaining ones. */
export function readEpmdName(
  reader: ByteReader<EpmdErrorCode>,
  bytes: number = reader.remaining,
): string {
  const at = reader.offset;
  if (bytes > EPMD_NAME_BYTES_MAX) reader.fail("bad_name", at);
  const name = utf8Text(reader.view(bytes));
  if (name !== undefined && isShortName(name)) return name;
  reader.fail("bad_name", at);
  return "";
}

/** Reads a node. Skips extra data that is no address. */
export function readEpmdNode(reader: ByteReader<EpmdErrorCode>): EpmdNode {
  const portAt = reader.offset;
  const port = reader.u16();
  if (port === 0) reader.fail("bad_port", portAt);
  const typeAt = reader.offset;
  const type = reader.u8();
  const protocol = reader.u8();
  const isKnown = (type === NORMAL || type === HIDDEN) &&
    protocol === PROTOCOL_TCP;
  if (!isKnown) reader.fail("bad_type", typeAt);
  const highest = reader.u16();
  const lowest = reader.u16();
  const name = readEpmdName(reader, reader.u16());
  const extraAt = reader.offset;
  const extraBytes = reader.u16();
  if (extraBytes > EPMD_EXTRA_BYTES_MAX) reader.fail("too_large", extraAt);
  const epmdAddress = utf8Text(reader.view(extraBytes)) ?? "";
  const node = { port, hidden: type === HIDDEN, highest, lowest, name };
  return isAddress(epmdAddress) ? { ...node, epmdAddress } : node;
}

/** Whether `name` is valid before the `@` of a node's name. */
export function isShortName(name: string): boolean {
  return !name.includes("@") && isNodeName(`${name}@h`);
}
