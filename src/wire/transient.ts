/**
 * Shared memory for bytes that are soon sent or copied, and that no program sees. In `pool.ts`, they would fill the pools
 * that a program's byte strings keep alive.
 *
 * @module
 */

const poolBytes = 8_192;

/** Exceeds an Ethernet frame. Longer results get memory of their own. */
const pooledBytesMax = 2_048;

const nothing = new Uint8Array(0);
let pool = new ArrayBuffer(poolBytes);
let used = 0;

/** A copy of `first`, followed by `second`. */
export function transient(
  first: Uint8Array,
  second: Uint8Array = nothing,
): Uint8Array {
  const whole = take(first.length + second.length);
  whole.set(first);
  whole.set(second, first.length);
  return whole;
}

function take(bytes: number): Uint8Array {
  if (bytes > pooledBytesMax) return new Uint8Array(bytes);
  if (used + bytes > pool.byteLength) {
    pool = new ArrayBuffer(poolBytes);
    used = 0;
  }
  used += bytes;
  return new Uint8Array(pool, used - bytes, bytes);
}
