import assert from "node:assert/strict";
import { ByteReader } from "../../../src/wire/reader.ts";

/** Calls `decode`, and counts the reads of all its readers, including those that fail. */
export function readsOf(decode: () => unknown): number {
  const { prototype } = ByteReader, { has } = prototype;
  let reads = 0;
  prototype.has = function (count): boolean {
    reads++;
    return has.call(this, count);
  };
  try {
    decode();
  } finally {
    prototype.has = has;
  }
  return reads;
}

/** Checks that decoding takes at most one read for each byte of the envelope and of the payload, and a few to notice the end. */
export function inLinearTime<Value>(
  { length }: Uint8Array,
  decode: () => Value,
): Value {
  let value: Value;
  const reads = readsOf(() => value = decode());
  assert(reads <= 2 * length + 8, `${length} bytes cost ${reads} reads`);
  return value!;
}
