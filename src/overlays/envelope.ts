/**
 * Converts between users' events and envelopes.
 *
 * @module
 */
import type { OverlayEvent } from "../api/overlays.ts";
import {
  eventTypeRule,
  isBuiltIn,
  isEventType,
} from "../protocol/overlay/events.ts";
import {
  decodeFields,
  encodeEnvelope,
  encodeFields,
  isKnownType,
  type ThriftField,
} from "../wire/gossiperl/mod.ts";
import {
  PAYLOAD_BYTES_MAX,
  type StreamEvent,
} from "../wire/gossiperl/batch.ts";

/** Maximum size of a received datagram in bytes. */
export const datagramBytesMax = 16_384;

/**
 * Encodes the fields of an event that a user publishes.
 *
 * @throws {TypeError} If the type is reserved or invalid, or a field doesn't match its type.
 * @throws {RangeError} If they take more than 1 MiB.
 */
export function ownPayload(
  payloadType: string,
  fields: readonly ThriftField[],
): Uint8Array {
  if (!isEventType(payloadType)) {
    const shown = String(JSON.stringify(payloadType)).slice(0, 80);
    throw new TypeError(`Cannot publish ${shown}: ${eventTypeRule}`);
  }
  if (isBuiltIn(payloadType) || isKnownType(payloadType)) {
    throw new TypeError(
      `Cannot publish ${payloadType}: gossiperl reserves this type`,
    );
  }
  if (!(Symbol.iterator in Object(fields))) {
    throw new TypeError(
      `Cannot publish ${payloadType}: the fields must be a list. To publish an object, use defineOverlay`,
    );
  }
  const payload = encodeFields(fields);
  if (payload.length <= PAYLOAD_BYTES_MAX) return payload;
  throw new RangeError(
    `Cannot publish ${payloadType}: the event takes ${payload.length} bytes; the limit is ${PAYLOAD_BYTES_MAX}`,
  );
}

/**
 * Encodes an event that a user sends in a single datagram.
 *
 * @param codec Limits the size of an envelope.
 * @throws {TypeError} If the type is reserved or invalid, or a field doesn't match its type.
 * @throws {RangeError} If the event is too large for one datagram.
 */
export function ownEnvelope(
  payloadType: string,
  fields: readonly ThriftField[],
  id: string,
  codec: { envelopeBytesMax(datagramBytesMax: number): number },
): Uint8Array {
  const payload = ownPayload(payloadType, fields);
  const bytes = encodeEnvelope({ id, payloadType, payload });
  const bytesMax = codec.envelopeBytesMax(datagramBytesMax);
  if (bytes.length <= bytesMax) return bytes;
  throw new RangeError(
    `Cannot publish ${payloadType}: the event takes ${bytes.length} bytes; the limit is ${bytesMax}`,
  );
}

/** Decodes an envelope for subscribers. Its payload remains a view of the whole batch. */
export function eventOf(
  { id, payloadType: type, payload }: StreamEvent,
): OverlayEvent {
  return { type, id, fields: fieldsOf(payload), payload };
}

/** Decodes the fields of a payload. Returns none if it is not a Thrift struct of known types. */
export function fieldsOf(payload: Uint8Array): readonly ThriftField[] {
  const decoded = decodeFields(payload);
  return decoded.ok ? decoded.value : [];
}

/** Creates a built-in event about a member for subscribers. */
export function memberEventOf(
  type: string,
  member: string,
  id: string,
): OverlayEvent {
  return { type, id, fields: [], payload: new Uint8Array(0), member };
}
