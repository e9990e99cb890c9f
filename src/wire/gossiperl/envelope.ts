/**
 * The envelope around each digest: its type, its payload in base64, and an id.
 *
 * @module
 */
import { decodeBase64 } from "../built_ins.ts";
import { latin1Text } from "../text.ts";
import { accept, refuse, type Result } from "../result.ts";
import { ThriftReader } from "../thrift/reader.ts";
import { type Kind, struct } from "../thrift/struct.ts";
import { type ThriftErrorCode, ThriftType } from "../thrift/types.ts";
import { ThriftWriter } from "../thrift/writer.ts";
import { id, name } from "./kinds.ts";
import type { GossiperlErrorCode } from "./limits.ts";

/** An encoded digest with its type and id. */
export interface Envelope {
  /** The id for delivery and acknowledgement. */
  readonly id: string;
  /** The name of the payload's struct, from the protocol or user-defined. */
  readonly payloadType: string;
  /** The encoded struct. */
  readonly payload: Uint8Array;
  /** The encoded envelope without padding, for forwarding. */
  readonly bytes: Uint8Array;
}

/** Base64 text, which is checked after the rest of the envelope. */
const base64: Kind<string> = {
  type: ThriftType.STRING,
  blank: "",
  read: (reader) => latin1Text(reader.view(reader.size())),
  write: (writer, value) => void writer.string(value),
};

const codec = struct<Record<"payloadType" | "text" | "id", string>>(
  {},
  { payloadType: [1, name], text: [2, base64], id: [3, id] },
);

/** Errors that mean damage or another key, because all programs write complete structs. */
const damage: ReadonlySet<ThriftErrorCode> = new Set([
  "truncated",
  "negative_size",
  "bad_type",
  "too_deep",
]);

/** Decodes an envelope. Its `bytes` are a view of the input, and its payload may share its memory with others. Ignores the padding after STOP. */
export function decodeEnvelope(
  input: Uint8Array,
): Result<Envelope, GossiperlErrorCode> {
  const reader = new ThriftReader(input);
  const { payloadType, text, id } = codec.read(reader);
  const { refusal, offset } = reader;
  if (refusal !== undefined) {
    const { code } = refusal;
    return refuse(damage.has(code) ? "wrong_key" : code, refusal.offset);
  }
  const payload = decodeBase64(text);
  if (!payload) return refuse("bad_base64", 0);
  const bytes = reader.bytes.subarray(0, offset);
  return accept({ id, payloadType, payload, bytes });
}

/**
 * Encodes an envelope without padding.
 *
 * @throws {TypeError} If the payload type or the id is not printable or has an invalid length.
 */
export function encodeEnvelope(envelope: Omit<Envelope, "bytes">): Uint8Array {
  const writer = new ThriftWriter();
  writeEnvelope(writer, envelope);
  return writer.finish();
}

/** Writes an envelope; see {@linkcode encodeEnvelope}. */
export function writeEnvelope(
  writer: ThriftWriter,
  { payloadType, payload, id }: Omit<Envelope, "bytes">,
): void {
  codec.write(writer, { payloadType, text: payload.toBase64(), id });
}
