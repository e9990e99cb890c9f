import type { DecodeWork } from "../../../src/wire/etf/mod.ts";

/** Counters for the option `work` of `decodeTerm`. */
export function noWork(): DecodeWork {
  return { bytesRead: 0, inflatedBytes: 0, termsMade: 0, keyUnits: 0 };
}
