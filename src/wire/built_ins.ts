/**
 * Replaces built-in functions that Node 22 lacks. `Buffer` converts bytes, but silently cuts bad input off, so these check it.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** Converts bytes to lower-case hexadecimal digits. */
export const hexOf: (bytes: Uint8Array) => string =
  "toHex" in Uint8Array.prototype
    ? (bytes) => bytes.toHex()
    : (bytes) => bufferOf(bytes).toString("hex");

/**
 * Converts hexadecimal digits to bytes.
 *
 * @throws {SyntaxError} If the text has other characters, or an odd number of digits.
 */
export function bytesOfHex(hex: string): Uint8Array<ArrayBuffer> {
  if (hex.length % 2 === 0 && !/[^\da-f]/i.test(hex)) {
    return new Uint8Array(Buffer.from(hex, "hex"));
  }
  throw new SyntaxError("Cannot read a text as hexadecimal digits");
}

/** Converts bytes to base64 with padding. */
export function base64Of(bytes: Uint8Array): string {
  return bufferOf(bytes).toString("base64");
}

/**
 * Converts base64 to bytes, which may share their memory with others. Returns undefined unless the text is exactly what
 * {@linkcode base64Of} writes.
 */
export function decodeBase64(base64: string): Uint8Array | undefined {
  const bytes = Buffer.from(base64, "base64");
  // `Buffer` skips or misreads invalid characters, and each runtime does so differently.
  return bytes.toString("base64") === base64 ? bytes : undefined;
}

/**
 * Converts base64 from people and other programs to bytes. Ignores white space, and accepts missing padding.
 *
 * @throws {SyntaxError} If the text is not base64.
 */
export function bytesOfBase64(base64: string): Uint8Array<ArrayBuffer> {
  const text = base64.replace(/[\t\n\f\r ]/g, "");
  const length = text.endsWith("=") ? 0 : Math.ceil(text.length / 4) * 4;
  const bytes = decodeBase64(text.padEnd(length, "="));
  if (!bytes) throw new SyntaxError("Cannot read a text as base64");
  return new Uint8Array(bytes);
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** Returns the value of `key`. If there is none, stores and returns what `create` returns. */
export function getOrInsert<Key, Value>(
  map: Map<Key, Value>,
  key: Key,
  create: () => NoInfer<Value>,
): Value {
  const known = map.get(key);
  if (known !== undefined || map.has(key)) return known as Value;
  const created = create();
  map.set(key, created);
  return created;
}

/** Typed arrays that only some runtimes have, by name. */
export const newerViews: Readonly<
  Record<string, new (buffer: ArrayBuffer) => unknown>
> = typeof Float16Array === "undefined" ? {} : { Float16Array };
