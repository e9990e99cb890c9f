/**
 * Decodes messages of the handshake, which come from untrusted nodes.
 *
 * @module
 */
import { isNodeName } from "../node_name.ts";
import { ByteReader } from "../reader.ts";
import { refuse, type Result } from "../result.ts";
import { asciiText, utf8Text } from "../text.ts";
import { DIGEST_BYTES } from "./challenge.ts";
import {
  HANDSHAKE_BYTES_MAX,
  type HandshakeFrame,
  HandshakeTag,
  statuses,
  type StatusWord,
} from "./handshake.ts";

/** Why a message was refused. */
type HandshakeErrorCode =
  /** It is incomplete. */
  | "truncated"
  /** It exceeds the limit. */
  | "too_large"
  /** Another message was expected. */
  | "unexpected_message"
  /** It belongs to the handshake before OTP 23. */
  | "old_handshake"
  /** The name is not of the form `name@host`. */
  | "bad_name"
  /** The status is unknown. */
  | "bad_status"
  /** Unexpected bytes follow. */
  | "trailing_bytes";

export type HandshakeFrameOf<Type extends HandshakeFrame["type"]> = Extract<
  HandshakeFrame,
  { readonly type: Type }
>;

type Reader = ByteReader<HandshakeErrorCode>;
type Readers = {
  readonly [Type in HandshakeFrame["type"]]: (
    reader: Reader,
  ) => HandshakeFrameOf<Type>;
};

const tags: Readonly<Record<HandshakeFrame["type"], number>> = {
  name: HandshakeTag.NAME,
  status: HandshakeTag.STATUS,
  challenge: HandshakeTag.NAME,
  challenge_reply: HandshakeTag.REPLY,
  challenge_ack: HandshakeTag.ACK,
};

const readers: Readers = {
  name: (reader) => ({
    type: "name",
    flags: reader.u64(),
    creation: reader.u32(),
    name: readName(reader),
  }),
  status: readStatus,
  challenge: (reader) => ({
    type: "challenge",
    flags: reader.u64(),
    challenge: reader.u32(),
    creation: reader.u32(),
    name: readName(reader),
  }),
  challenge_reply: (reader) => ({
    type: "challenge_reply",
    challenge: reader.u32(),
    digest: readDigest(reader),
  }),
  challenge_ack: (reader) => ({
    type: "challenge_ack",
    digest: readDigest(reader),
  }),
};

/**
 * Decodes the expected message, without its length. (Name and challenge begin alike, so the type can't be inferred.)
 */
export function decodeHandshake<Type extends HandshakeFrame["type"]>(
  due: Type,
  body: Uint8Array,
): Result<HandshakeFrameOf<Type>, HandshakeErrorCode> {
  if (body.length > HANDSHAKE_BYTES_MAX) {
    return refuse("too_large", HANDSHAKE_BYTES_MAX);
  }
  const reader: Reader = new ByteReader(body);
  const tag = reader.u8();
  if (tag !== tags[due]) reader.fail(reasonOf(tag), 0);
  return reader.result(readers[due](reader));
}

function reasonOf(tag: number): HandshakeErrorCode {
  const isOld = tag === HandshakeTag.OLD_NAME ||
    tag === HandshakeTag.COMPLEMENT;
  return isOld ? "old_handshake" : "unexpected_message";
}

/** The protocol says that data after the name "must be accepted and ignored". */
function readName(reader: Reader): string {
  const bytes = reader.view(reader.u16());
  const at = reader.offset - bytes.length;
  const name = utf8Text(bytes);
  if (name !== undefined && isNodeName(name)) return name;
  reader.fail("bad_name", at);
  return "";
}

function readStatus(reader: Reader): HandshakeFrameOf<"status"> {
  const text = asciiText(reader.view(reader.remaining)) ?? "";
  const isWord = (statuses as readonly string[]).includes(text);
  if (isWord) return { type: "status", status: text as StatusWord };
  reader.fail("bad_status", 1);
  return { type: "status", status: "nok" };
}

function readDigest(reader: Reader): Uint8Array {
  const digest = reader.copy(DIGEST_BYTES);
  reader.end();
  return digest;
}
