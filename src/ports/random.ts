/**
 * Random numbers and bytes from node:crypto.
 *
 * @module
 */

import { randomFillSync } from "node:crypto";
import type { Random } from "./world.ts";

/** Cryptographically secure randomness. */
export const realRandom: Random = {
  /** Uses 53 bits, the precision of a number in `[0, 1)`. */
  next(): number {
    const words = randomFillSync(new Uint32Array(2));
    return ((words[0]! >>> 5) * 2 ** 26 + (words[1]! >>> 6)) / 2 ** 53;
  },

  bytes: (count) => randomFillSync(new Uint8Array(count)),
};
