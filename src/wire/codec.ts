/**
 * The interface between ports, which handle bytes, and actors, which handle values.
 *
 * @module
 */
import type { Result } from "./result.ts";

/** Converts datagrams to values of type `In`, and values of type `Out` to datagrams. */
export interface Codec<In, Out = In> {
  /** Decodes an untrusted datagram. Never throws. */
  open(bytes: Uint8Array): Result<In>;
  /** Encodes a value. Throws only for invalid values, which are programming errors. */
  seal(value: Out): Uint8Array;
}
