/**
 * Digests by which two nodes prove that they have the same cookie.
 *
 * The protocol requires MD5. It only keeps the cookie secret. An attacker who can modify the stream after the handshake
 * needs no cookie, so use TLS on untrusted networks.
 *
 * @module
 */
import { createHash, timingSafeEqual } from "node:crypto";
import type { Secret } from "../secret.ts";
import { isLatin1 } from "../text.ts";

export const DIGEST_BYTES = 16;

/**
 * Answers `challenge`, an unsigned 32-bit number: `MD5(cookie ‖ challenge in decimal digits)`.
 *
 * @throws {RangeError} If the cookie contains a character outside Latin-1, which no Erlang node can have.
 */
export function challengeDigest(cookie: Secret, challenge: number): Uint8Array {
  const text = cookie.reveal();
  // One byte per character, like Erlang's `atom_to_list`.
  if (!isLatin1(text)) {
    throw new RangeError(
      "Invalid cookie. Use only Latin-1 characters, as in Erlang",
    );
  }
  const digest = createHash("md5").update(`${text}${challenge >>> 0}`, "latin1")
    .digest();
  return new Uint8Array(digest);
}

/** Compares two digests in constant time. */
export function digestsEqual(ours: Uint8Array, theirs: Uint8Array): boolean {
  return ours.length === theirs.length && timingSafeEqual(ours, theirs);
}
