/**
 * Replaces built-in functions that Node 22 lacks. Conversions use the runtime's own function if there is one.
 *
 * @module
 */

const digits: readonly string[] = Array.from(
  { length: 256 },
  (_, byte) => byte.toString(16).padStart(2, "0"),
);

/** Converts bytes to lower-case hexadecimal digits. */
export const hexOf: (bytes: Uint8Array) => string =
  "toHex" in Uint8Array.prototype
    ? (bytes) => bytes.toHex()
    : (bytes) => Array.from(bytes, (byte) => digits[byte]!).join("");

/**
 * Converts hexadecimal digits to bytes.
 *
 * @throws {SyntaxError} If the text has other characters, or an odd number of digits.
 */
export const bytesOfHex: (hex: string) => Uint8Array<ArrayBuffer> =
  "fromHex" in Uint8Array ? (hex) => Uint8Array.fromHex(hex) : (hex) => {
    if (!/^(?:[\da-f]{2})*$/i.test(hex)) {
      throw new SyntaxError("Cannot read a text as hexadecimal digits");
    }
    const pair = (_: unknown, at: number) =>
      parseInt(hex.slice(2 * at, 2 * at + 2), 16);
    return Uint8Array.from({ length: hex.length / 2 }, pair);
  };

/** Converts bytes to base64 with padding. */
export const base64Of: (bytes: Uint8Array) => string =
  "toBase64" in Uint8Array.prototype
    ? (bytes) => bytes.toBase64()
    : (bytes) =>
      btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));

/**
 * Converts base64 to bytes. Ignores white space, and accepts missing padding.
 *
 * @throws {Error} If the text is not base64.
 */
export const bytesOfBase64: (base64: string) => Uint8Array<ArrayBuffer> =
  "fromBase64" in Uint8Array
    ? (base64) => Uint8Array.fromBase64(base64)
    : (base64) =>
      Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));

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
