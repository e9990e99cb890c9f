/**
 * Bytes waiting to be written to one connection, in order.
 *
 * Small chunks are written together: a system call takes some microseconds whatever its size, and copying 100 bytes
 * almost nothing. Large ones are copied only for TLS.
 *
 * @module
 */
import { concat } from "../../wire/bytes.ts";

/** Size up to which chunks are combined for one write: about what the kernel takes at once. */
export const WRITE_GATHERED_BYTES = 65_536;

/** From this size on, copying a chunk would cost more than the saved system call. */
const COPIED_BYTES_MAX = 16_384;

/** Limit for one write, so that `waitingBytes` decreases while 20 MB are being sent. */
const WRITE_BYTES_MAX = 1_048_576;

/** A queue of bytes, read in portions that suit a system call. */
export class WriteQueue {
  #chunks: Uint8Array[] = [];
  #head = 0;
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** Appends bytes, which must not change until they are written. */
  push(bytes: Uint8Array): void {
    this.#bytes += bytes.length;
    this.#chunks.push(bytes);
  }

  /**
   * Removes and returns the bytes for one write; undefined if the queue is empty. With `isCostly`, a write costs more than
   * any copy, so large chunks are combined too.
   */
  take(isCostly: boolean = false): Uint8Array | undefined {
    const first = this.#chunks[this.#head];
    if (first === undefined) return undefined;
    const portion = first.length > WRITE_BYTES_MAX
      ? this.#cut(first)
      : isCostly
      ? this.#gather(first, Infinity, WRITE_BYTES_MAX)
      : this.#gather(first, COPIED_BYTES_MAX, WRITE_GATHERED_BYTES);
    this.#bytes -= portion.length;
    return portion;
  }

  takeAll(): Uint8Array {
    const portions: Uint8Array[] = [];
    while (this.#bytes > 0) portions.push(this.take(true)!);
    return concat(...portions);
  }

  clear(): void {
    this.#chunks = [];
    this.#head = 0;
    this.#bytes = 0;
  }

  #cut(first: Uint8Array): Uint8Array {
    this.#chunks[this.#head] = first.subarray(WRITE_BYTES_MAX);
    return first.subarray(0, WRITE_BYTES_MAX);
  }

  /** Returns the first chunk. If it is smaller than `smallBytes`, adds the small ones behind it. */
  #gather(first: Uint8Array, smallBytes: number, bytesMax: number): Uint8Array {
    let end = this.#head + 1;
    let bytes = first.length;
    while (bytes < smallBytes || end > this.#head + 1) {
      const next = this.#chunks[end];
      if (next === undefined || next.length >= smallBytes) break;
      if (bytes + next.length > bytesMax) break;
      bytes += next.length;
      end++;
    }
    const portion = end === this.#head + 1
      ? first
      : concat(...this.#chunks.slice(this.#head, end));
    this.#forgetUntil(end);
    return portion;
  }

  /** Moves the remaining chunks only once in a while, which keeps both ends cheap. */
  #forgetUntil(end: number): void {
    if (end === this.#chunks.length) this.#chunks = [];
    else if (end > this.#chunks.length / 2) {
      this.#chunks = this.#chunks.slice(end);
    } else {
      this.#head = end;
      return;
    }
    this.#head = 0;
  }
}
