/**
 * The built-in functions that a node uses and Chrome lacks before version 140.
 *
 * @module
 */

Uint8Array.prototype.toHex ??= function (this: Uint8Array): string {
  return Array.from(this, (byte) => byte.toString(16).padStart(2, "0")).join(
    "",
  );
};

Uint8Array.fromHex ??= (text: string): Uint8Array<ArrayBuffer> =>
  Uint8Array.from(text.match(/../g) ?? [], (pair) => parseInt(pair, 16));

Uint8Array.prototype.toBase64 ??= function (this: Uint8Array): string {
  return btoa(Array.from(this, (byte) => String.fromCharCode(byte)).join(""));
};

Uint8Array.fromBase64 ??= (text: string): Uint8Array<ArrayBuffer> =>
  Uint8Array.from(atob(text), (character) => character.charCodeAt(0));

Error.isError ??= (value: unknown): value is Error => value instanceof Error;

RegExp.escape ??= (text: string): string =>
  text.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");

// The decoder only lists this class, so its name must exist.
Reflect.set(globalThis, "Float16Array", globalThis.Float16Array);
