/**
 * AES-256 in Galois/counter mode, which encrypts and authenticates.
 *
 * @module
 */
import { createCipheriv, createDecipheriv, hkdfSync } from "node:crypto";
import { transient } from "./transient.ts";

export const NONCE_BYTES = 12;

/** Bytes of the tag at the end of the ciphertext. */
export const TAG_BYTES = 16;

const ALGORITHM = "aes-256-gcm";
const KEY_BYTES = 32;

// Gives another key than gossiperl's mode for the same secret, so that neither mode can be used against the other.
const INFO = "rookery overlay aes-256-gcm v1";

/** AES-256-GCM with one key. Printing it doesn't reveal the key. */
export class Aes256Gcm {
  readonly #key: Uint8Array;

  /** The key is derived from `secret` in UTF-8 by HKDF-SHA-256, which doesn't make a weak secret strong. */
  constructor(secret: string) {
    this.#key = new Uint8Array(hkdfSync("sha256", secret, "", INFO, KEY_BYTES));
  }

  /**
   * Encrypts `plain` and authenticates `associated`. Returns the ciphertext and the tag. Never use a nonce twice: that
   * reveals both texts.
   *
   * @throws {RangeError} If the nonce doesn't have 12 bytes.
   */
  seal(
    nonce: Uint8Array,
    plain: Uint8Array,
    associated: Uint8Array,
  ): Uint8Array {
    requireNonce(nonce);
    const cipher = createCipheriv(ALGORITHM, this.#key, nonce);
    cipher.setAAD(associated);
    const ciphertext = cipher.update(plain);
    // Also frees the native cipher, which Deno would report as leaked.
    cipher.final();
    return transient(ciphertext, cipher.getAuthTag());
  }

  /**
   * Decrypts the result of {@linkcode seal}. Returns undefined if the key or any of the bytes differ.
   *
   * @throws {RangeError} If the nonce doesn't have 12 bytes.
   */
  open(
    nonce: Uint8Array,
    sealed: Uint8Array,
    associated: Uint8Array,
  ): Uint8Array | undefined {
    requireNonce(nonce);
    const plainBytes = sealed.length - TAG_BYTES;
    if (plainBytes < 0) return undefined;
    const decipher = createDecipheriv(ALGORITHM, this.#key, nonce, {
      authTagLength: TAG_BYTES,
    });
    decipher.setAAD(associated);
    decipher.setAuthTag(sealed.subarray(plainBytes));
    const plain = decipher.update(sealed.subarray(0, plainBytes));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return plain;
  }
}

function requireNonce({ length }: Uint8Array): void {
  if (length === NONCE_BYTES) return;
  throw new RangeError(
    `Cannot use a nonce of ${length} bytes: it must have 12`,
  );
}
