/**
 * Stricter or faster forms of built-in functions.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/**
 * Converts base64 to bytes, which may share their memory with others. Returns undefined unless the text is exactly what
 * `toBase64` writes.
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

/** Does what `getOrInsertComputed` does, in about half the time if the key exists. */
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
