/**
 * The payload of an envelope: the struct of a digest.
 *
 * @module
 */
import type { Result } from "../result.ts";
import { ThriftReader } from "../thrift/reader.ts";
import type { ThriftErrorCode } from "../thrift/types.ts";
import type { ThriftWriter } from "../thrift/writer.ts";
import type { KnownDigest } from "./digests.ts";
import { digestStructs } from "./structs.ts";

interface Payload {
  readonly digest: KnownDigest;
  /** Number of invalid rows, which were skipped. */
  readonly rowsRefused: number;
}

/** Whether the protocol defines a payload type. All others are user-defined. */
export function isKnownType(
  payloadType: string,
): payloadType is KnownDigest["type"] {
  return Object.hasOwn(digestStructs, payloadType);
}

/** Decodes the payload of a type that the protocol defines. Ignores everything after STOP. */
export function decodePayload(
  payloadType: KnownDigest["type"],
  bytes: Uint8Array,
): Result<Payload, ThriftErrorCode> {
  const reader = new ThriftReader(bytes);
  const digest = digestStructs[payloadType].read(reader);
  const { refusal, rowsRefused } = reader;
  return refusal === undefined
    ? { ok: true, value: { digest, rowsRefused } }
    : { ok: false, error: refusal };
}

/**
 * Writes the payload of a digest.
 *
 * @throws {TypeError | RangeError} If a decoder would not accept one of the values.
 */
export function writePayload(writer: ThriftWriter, digest: KnownDigest): void {
  digestStructs[digest.type].write(writer, digest);
}
