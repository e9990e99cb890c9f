/**
 * Recognises the datagrams that a group returns to their sender, which then needn't decrypt them.
 *
 * @module
 */
import { isSameBytes } from "../../wire/bytes.ts";

/** Echoes may be lost. Beyond this many, all are forgotten. */
const expectedMax = 1_024;

export class Echoes {
  readonly #expected = new Map<number, Uint8Array>();

  expect(bytes: Uint8Array): void {
    if (this.#expected.size >= expectedMax) this.#expected.clear();
    this.#expected.set(keyOf(bytes), bytes);
  }

  /** Whether these bytes were expected. They count once. */
  take(bytes: Uint8Array): boolean {
    const key = keyOf(bytes);
    const sent = this.#expected.get(key);
    if (!sent || !isSameBytes(sent, bytes)) return false;
    return this.#expected.delete(key);
  }
}

/** The end of an encrypted datagram is as good as a hash. */
function keyOf(bytes: Uint8Array): number {
  const end = bytes.length;
  return bytes[end - 1]! | bytes[end - 2]! << 8 | bytes[end - 3]! << 16;
}
