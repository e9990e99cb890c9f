/**
 * What a simulated node uses of `node:crypto`, for browsers.
 *
 * @module
 */
import { md5 } from "@noble/hashes/legacy.js";
import { sha256 } from "@noble/hashes/sha2.js";

const utf8 = new TextEncoder();

/** What Node's `Buffer` adds, as far as a digest needs it. */
class Digest extends Uint8Array<ArrayBuffer> {
  readUInt32LE(at: number): number {
    return new DataView(this.buffer, this.byteOffset).getUint32(at, true);
  }

  toText(encoding: string): string {
    return encoding === "base64"
      ? btoa(String.fromCharCode(...this))
      : [...this].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  }
}

export function createHash(name: "md5" | "sha256") {
  const hash = (name === "md5" ? md5 : sha256).create();
  return {
    update(data: string | Uint8Array, encoding?: string) {
      hash.update(typeof data === "string" ? bytesOf(data, encoding) : data);
      return this;
    },
    digest(encoding?: string): Digest | string {
      const digest = Digest.from(hash.digest()) as Digest;
      return encoding === undefined ? digest : digest.toText(encoding);
    },
  };
}

function bytesOf(text: string, encoding: string | undefined): Uint8Array {
  return encoding === "latin1"
    ? Uint8Array.from(text, (letter) => letter.charCodeAt(0))
    : utf8.encode(text);
}

export function timingSafeEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.reduce((difference, byte, at) => difference | (byte ^ b[at]!), 0) ===
    0;
}

/** Only overlays encrypt, which the tour doesn't have. */
export function createCipheriv(): never {
  throw new Error("Overlays don't work in a browser");
}

export { createCipheriv as createDecipheriv, createCipheriv as hkdfSync };
