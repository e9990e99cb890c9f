/**
 * AES-256 in CBC mode over whole packets, `iv ‖ ciphertext`, with the SHA-256 of a secret as the key. gossiperl and
 * libcluster protect their datagrams this way.
 *
 * One cipher object serves all packets, which takes half the time of creating one for each. This works because CBC
 * combines each block with the previous block of ciphertext, even across packets:
 *
 * - Encrypting `random ‖ padded` yields 16 unpredictable bytes, followed by the ciphertext for which these bytes are
 *   the IV.
 * - Decrypting `iv ‖ ciphertext` yields 16 meaningless bytes, because the previous block isn't the IV's predecessor,
 *   followed by the plaintext.
 *
 * Padding is left to the caller, because the protocols differ in it. CBC doesn't authenticate: an attacker can alter
 * the decrypted text.
 *
 * @module
 */

import {
  type Cipheriv,
  createCipheriv,
  createDecipheriv,
  createHash,
  type Decipheriv,
} from "node:crypto";
import { ByteWriter } from "./writer.ts";

/** Bytes of an AES block and of the IV. */
const AES_BLOCK_BYTES = 16;

interface RandomBytes {
  bytes(count: number): Uint8Array;
}

const ALGORITHM = "aes-256-cbc";

/** The initial IV doesn't matter: it only affects the block that is random or dropped. */
const ANY_IV = new Uint8Array(AES_BLOCK_BYTES);

/** AES-256-CBC with one key. Printing it doesn't reveal the key. */
export class Aes256Cbc {
  readonly #key: Uint8Array;
  readonly #random: RandomBytes;
  #cipher: Cipheriv | undefined;
  #decipher: Decipheriv | undefined;
  /** A reusable buffer for the IV and the padded text. */
  readonly #input = new ByteWriter();

  /** The key is the SHA-256 of `secret` in UTF-8. */
  constructor(secret: string, random: RandomBytes) {
    this.#key = createHash("sha256").update(secret, "utf8").digest();
    this.#random = random;
  }

  /**
   * Decrypts `iv ‖ ciphertext` and returns the padded plaintext.
   *
   * @throws {RangeError} If the length is not a multiple of 16, or less than 32.
   */
  decipher(packet: Uint8Array): Uint8Array {
    requireBlocks("decrypt", packet, 2 * AES_BLOCK_BYTES);
    this.#decipher ??= createDecipheriv(ALGORITHM, this.#key, ANY_IV)
      .setAutoPadding(false);
    return this.#decipher.update(packet).subarray(AES_BLOCK_BYTES);
  }

  /**
   * Encrypts `padded` with a random IV and returns `iv ‖ ciphertext`.
   *
   * @throws {RangeError} If the length is not a positive multiple of 16.
   */
  encipher(padded: Uint8Array): Uint8Array {
    requireBlocks("encrypt", padded, AES_BLOCK_BYTES);
    const input = this.#input;
    input.clear();
    input.bytes(this.#random.bytes(AES_BLOCK_BYTES));
    input.bytes(padded);
    this.#cipher ??= createCipheriv(ALGORITHM, this.#key, ANY_IV)
      .setAutoPadding(false);
    return this.#cipher.update(input.view());
  }

  /** Frees the cipher objects, which Deno never collects and reports as leaked. The next use creates new ones. */
  release(): void {
    this.#cipher?.final();
    this.#decipher?.final();
    this.#cipher = this.#decipher = undefined;
  }
}

/** An incomplete block would stay in the cipher object and shift all later packets. */
function requireBlocks(
  attempt: string,
  bytes: Uint8Array,
  bytesMin: number,
): void {
  if (bytes.length >= bytesMin && bytes.length % AES_BLOCK_BYTES === 0) return;
  throw new RangeError(
    `Cannot ${attempt} ${bytes.length} bytes: the length must be a multiple of ${AES_BLOCK_BYTES}, and at least ${bytesMin}`,
  );
}
