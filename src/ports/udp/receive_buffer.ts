/**
 * Chooses the size of the array that Deno allocates for each received datagram.
 *
 * At thousands of datagrams a second, arrays of many KiB slow V8 down: after each minor collection, it returns and
 * requests memory for some 40 ms at half the speed, and the kernel's receive buffer overflows. So the arrays are small
 * while small datagrams arrive fast.
 *
 * The cost: the first large datagram among many small ones is truncated, and must be retransmitted like any lost one.
 * After it, the arrays stay large for a while.
 *
 * @module
 */

/** Array size while small datagrams arrive fast, in bytes. Exceeds an Ethernet frame. */
export const smallRoomBytes = 2_048;

/** Datagrams in a round, after which the rate is measured. */
export const roundOf = 256;

/** Longest duration of a fast round, in ms: 2,000 datagrams a second. */
export const fastRoundMsMax = 128;

/** Duration above which a round is slow, in ms: 500 datagrams a second. Rounds in between change nothing. */
export const slowRoundMsMin = 512;

/** How long arrays stay large after a large datagram, in ms. */
export const largeForMs = 60_000;

export class ReceiveBuffer {
  readonly #bytesMax: number;
  #bytes: number;
  #count = 0;
  #startedMs = -Infinity;
  #largeUntilMs = -Infinity;
  /** Whether the next array may be small. Deno may have allocated it before the last change. */
  #wasSmall = false;

  /** @param bytesMax Largest datagram to receive; the initial array size. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#bytes = bytesMax;
  }

  /** Whether the next datagram, of `bytes`, has filled a small array. Decoding it would suggest a wrong key. */
  isTruncated(bytes: number): boolean {
    return bytes === smallRoomBytes &&
      (this.#wasSmall || this.#bytes < this.#bytesMax);
  }

  /** Records a datagram of `bytes`. Returns the new array size if it changes. */
  received(bytes: number, nowMs: () => number): number | undefined {
    this.#count++;
    this.#wasSmall = this.#bytes < this.#bytesMax;
    if (bytes >= smallRoomBytes) {
      this.#largeUntilMs = nowMs() + largeForMs;
      return this.#change(this.#bytesMax);
    }
    const hasSlowed = this.#wasSmall &&
      nowMs() - this.#startedMs > slowRoundMsMin;
    if (this.#count < roundOf && !hasSlowed) return undefined;
    const endedMs = nowMs();
    const tookMs = endedMs - this.#startedMs;
    this.#count = 0;
    this.#startedMs = endedMs;
    if (tookMs > slowRoundMsMin) return this.#change(this.#bytesMax);
    const isSmall = tookMs <= fastRoundMsMax && endedMs >= this.#largeUntilMs;
    return isSmall
      ? this.#change(Math.min(smallRoomBytes, this.#bytesMax))
      : undefined;
  }

  #change(bytes: number): number | undefined {
    if (bytes === this.#bytes) return undefined;
    this.#bytes = bytes;
    return bytes;
  }
}
