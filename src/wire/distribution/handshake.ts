/**
 * Messages of the handshake between two nodes (Distribution Protocol, "Distribution Handshake", version 6).
 *
 * `A` connects to `B`. They take turns:
 *
 *     A → B  name             'N' flags:64 creation:32 length:16 name
 *     B → A  status           's' text
 *     A → B  status           's' "true" or "false", only after "alive"
 *     B → A  challenge        'N' flags:64 challenge:32 creation:32 length:16 name
 *     A → B  challenge_reply  'r' challenge:32 digest:16 bytes
 *     B → A  challenge_ack    'a' digest:16 bytes
 *
 * @module
 */
import { isNodeName } from "../node_name.ts";
import { ByteWriter } from "../writer.ts";
import { DIGEST_BYTES } from "./challenge.ts";
import { framed, type Framing } from "./frames.ts";

/**
 * Limit for a message of the handshake: four times the longest name, since unknown data after the name must be ignored.
 */
export const HANDSHAKE_BYTES_MAX = 4096;

/** The first byte of each message. */
export const HandshakeTag = {
  /** Name and challenge. */
  NAME: 0x4e,
  /** The name of a node before OTP 23: `'n' version:16 flags:32 name`. */
  OLD_NAME: 0x6e,
  STATUS: 0x73,
  /** Sent by a node before OTP 25 that began with an old name: `'c' flags:32 creation:32`. */
  COMPLEMENT: 0x63,
  REPLY: 0x72,
  ACK: 0x61,
} as const;

/** All statuses except `named`, which only a node gets that asks for a name. */
export const statuses = [
  "ok",
  "ok_simultaneous",
  "nok",
  "not_allowed",
  /** Only between Rookery nodes: another running node has the name. */
  "duplicate_name",
  "alive",
  "true",
  "false",
] as const;

export type StatusWord = typeof statuses[number];

/** A's first message. */
export interface NameFrame {
  readonly type: "name";
  /** Supported features; see {@linkcode Flag}. */
  readonly flags: bigint;
  /** Tells incarnations of A apart; unsigned, 32 bits. */
  readonly creation: number;
  /** A's name, `name@host`. */
  readonly name: string;
}

/** Whether B continues or, after `alive`, whether A does. */
interface StatusFrame {
  readonly type: "status";
  readonly status: StatusWord;
}

/** B's name and challenge. */
export interface ChallengeFrame {
  readonly type: "challenge";
  /** Supported features; see {@linkcode Flag}. */
  readonly flags: bigint;
  /** Unsigned, 32 bits, unpredictable. */
  readonly challenge: number;
  /** Tells incarnations of B apart; unsigned, 32 bits. */
  readonly creation: number;
  /** B's name, `name@host`. */
  readonly name: string;
}

/** A's proof and challenge. */
export interface ReplyFrame {
  readonly type: "challenge_reply";
  /** Unsigned, 32 bits, unpredictable. */
  readonly challenge: number;
  /** The digest of B's challenge, 16 bytes. */
  readonly digest: Uint8Array;
}

/** B's proof. */
export interface AckFrame {
  readonly type: "challenge_ack";
  /** The digest of A's challenge, 16 bytes. */
  readonly digest: Uint8Array;
}

/** A message of the handshake. */
export type HandshakeFrame =
  | NameFrame
  | StatusFrame
  | ChallengeFrame
  | ReplyFrame
  | AckFrame;

const utf8 = new TextEncoder();

/**
 * Encodes a message, including its length: 16 bits, or 32 over TLS, as in OTP's `inet_tls_dist`.
 *
 * @throws {TypeError} If a name is invalid, or a digest doesn't have 16 bytes.
 */
export function encodeHandshake(
  frame: HandshakeFrame,
  prefixBytes: Framing["prefixBytes"] = 2,
): Uint8Array {
  const writer = new ByteWriter();
  switch (frame.type) {
    case "name":
      writer.u8(HandshakeTag.NAME);
      writer.u64(frame.flags);
      writer.u32(frame.creation);
      writeName(writer, frame.name);
      break;
    case "status":
      writer.u8(HandshakeTag.STATUS);
      writer.text(frame.status);
      break;
    case "challenge":
      writer.u8(HandshakeTag.NAME);
      writer.u64(frame.flags);
      writer.u32(frame.challenge);
      writer.u32(frame.creation);
      writeName(writer, frame.name);
      break;
    case "challenge_reply":
      writer.u8(HandshakeTag.REPLY);
      writer.u32(frame.challenge);
      writer.bytes(requireDigest(frame.digest));
      break;
    case "challenge_ack":
      writer.u8(HandshakeTag.ACK);
      writer.bytes(requireDigest(frame.digest));
      break;
  }
  return framed(writer.view(), prefixBytes);
}

function writeName(writer: ByteWriter, name: string): void {
  if (!isNodeName(name)) {
    throw new TypeError(
      `Invalid node name ${JSON.stringify(name)}. Use the form name@host`,
    );
  }
  const bytes = utf8.encode(name);
  writer.u16(bytes.length);
  writer.bytes(bytes);
}

function requireDigest(digest: Uint8Array): Uint8Array {
  if (digest.length === DIGEST_BYTES) return digest;
  throw new TypeError(
    `Cannot send a digest of ${digest.length} bytes: it must have ${DIGEST_BYTES}`,
  );
}

/**
 * The type of the peer's next frame; undefined while it is still this node's turn. Needed for decoding, since name and
 * challenge begin alike.
 */
export function frameAfter(
  frame: HandshakeFrame,
): HandshakeFrame["type"] | undefined {
  switch (frame.type) {
    case "name":
      return "status";
    case "challenge":
      return "challenge_reply";
    case "challenge_reply":
      return "challenge_ack";
    case "status":
      // Either the question whether an older connection is gone, or the answer to it.
      if (frame.status === "alive") return "status";
      return frame.status === "true" ? "challenge" : undefined;
    default:
      return undefined;
  }
}
