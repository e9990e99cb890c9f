/**
 * Random numbers from a seed. The same seed always gives the same numbers.
 *
 * The generator is xoshiro128** by David Blackman and Sebastiano Vigna (prng.di.unimi.it, public domain). Don't use it
 * for secrets.
 *
 * @module
 */

import { createHash } from "node:crypto";
import type { Random } from "../ports/world.ts";

/** A stream of random numbers that depends only on its seed. */
export class SeededRandom implements Random {
  readonly #name: string;
  readonly #generator: Xoshiro128;

  /** Creates a generator from `seed`. You rarely need to, because `simulation()` provides one as `random`. */
  constructor(seed: number | string) {
    this.#name = `${seed}`;
    this.#generator = new Xoshiro128(stateOf(this.#name));
  }

  /** A number in `[0, 1)`, with 32 random bits. */
  next(): number {
    return this.#generator.next() / 2 ** 32;
  }

  bytes(count: number): Uint8Array {
    const bytes = new Uint8Array(Math.ceil(count / 4) * 4);
    const words = new DataView(bytes.buffer);
    for (let at = 0; at < count; at += 4) {
      words.setUint32(at, this.#generator.next(), true);
    }
    return bytes.subarray(0, count);
  }

  /**
   * Returns an independent generator whose numbers depend only on this generator's seed and on `label`. Forking draws no
   * numbers from this generator. Each simulated host has its own fork, so adding a host to a test doesn't change the
   * random numbers of the other hosts.
   */
  fork(label: string): SeededRandom {
    return new SeededRandom(`${this.#name}/${label}`);
  }
}

/** Four 32-bit words, not all zero. */
type Xoshiro128State = readonly [number, number, number, number];

/** xoshiro128**, version 1.1: 32 bits per step, period 2^128 - 1. */
export class Xoshiro128 {
  #a: number;
  #b: number;
  #c: number;
  #d: number;

  constructor([a, b, c, d]: Xoshiro128State) {
    this.#a = a;
    this.#b = b;
    this.#c = c;
    this.#d = d;
  }

  /** The next 32 bits, as a number from 0 to 2^32 - 1. */
  next(): number {
    const result = Math.imul(rotateLeft(Math.imul(this.#b, 5), 7), 9) >>> 0;
    const shifted = this.#b << 9;
    this.#c ^= this.#a;
    this.#d ^= this.#b;
    this.#b ^= this.#c;
    this.#a ^= this.#d;
    this.#c ^= shifted;
    this.#d = rotateLeft(this.#d, 11);
    return result;
  }
}

function rotateLeft(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}

/** Hashes the name, so that similar seeds give unrelated streams. */
function stateOf(name: string): Xoshiro128State {
  const digest = createHash("sha256").update(name, "utf8").digest();
  const word = (at: number) => digest.readUInt32LE(4 * at);
  return [word(0), word(1), word(2), word(3)];
}
