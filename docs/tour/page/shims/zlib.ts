/**
 * `node:zlib` for browsers, without compression: simulated nodes compress only what is asked for.
 *
 * @module
 */

/** The caller sends the original, because this isn't smaller. */
export function deflateSync(bytes: Uint8Array): Uint8Array {
  return bytes;
}

export function inflateSync(): never {
  throw new Error("Compressed terms can't be read in a browser");
}
