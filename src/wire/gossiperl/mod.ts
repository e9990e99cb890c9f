/**
 * The gossiperl protocol: converts between datagrams and digests.
 *
 * @module
 */
export * from "./authenticated_codec.ts";
export * from "./digest_codec.ts";
export type * from "./digests.ts";
export { decodeEnvelope, encodeEnvelope, type Envelope } from "./envelope.ts";
export * from "./limits.ts";
export type { Incoming, Outgoing } from "./message.ts";
export type { OverlayCodec } from "./overlay_codec.ts";
export { decodePayload, isKnownType } from "./payload.ts";
export * from "./replay_window.ts";
export * from "./rows.ts";
export { Secret } from "../secret.ts";
export {
  decodeFields,
  encodeFields,
  type ThriftField,
} from "../thrift/fields.ts";
