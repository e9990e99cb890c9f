/**
 * The link between two hosts: loses, delays, duplicates and reorders datagrams.
 *
 * @module
 */

import type { Random } from "../ports/world.ts";

/**
 * How the simulated network between two hosts loses, delays, duplicates and reorders packets. The conditions apply to
 * both UDP datagrams and TCP segments. Rates are probabilities from 0 to 1.
 */
export interface LinkConditions {
  /** Share of datagrams that are lost. Default: 0. */
  readonly lossRate: number;
  /** Share of datagrams that arrive twice. Default: 0. */
  readonly duplicateRate: number;
  /** Share of datagrams that are held back, so that later ones overtake them. All others arrive in order. Default: 0. */
  readonly reorderRate: number;
  /** The longest extra delay of a datagram that `reorderRate` holds back, in ms. Default: 50. */
  readonly reorderMsMax: number;
  /** The shortest delay of a datagram, in ms. Default: 0.1. */
  readonly delayMsMin: number;
  /** The longest delay of a datagram, in ms. Default: 1. */
  readonly delayMsMax: number;
}

/**
 * The default conditions of a simulated network. Every datagram arrives exactly once, in order, and within a
 * millisecond.
 */
export const LAN: LinkConditions = {
  lossRate: 0,
  duplicateRate: 0,
  reorderRate: 0,
  reorderMsMax: 50,
  delayMsMin: 0.1,
  delayMsMax: 1,
};

/** One direction between two hosts. */
export class Link {
  readonly #random: Random;
  #lastArrivalMs = 0;

  /** @param random A stream that only this link uses. */
  constructor(random: Random) {
    this.#random = random;
  }

  /** Arrival times of a datagram sent at `nowMs`: none, one or two. */
  transmit(nowMs: number, conditions: LinkConditions): readonly number[] {
    // Always draw the same number, so that changed conditions don't affect other datagrams.
    const draw = (): number => this.#random.next();
    const loss = draw(), duplicate = draw(), reorder = draw();
    const hold = draw(), delay = draw(), delayAgain = draw();
    if (loss < conditions.lossRate) return [];
    const held = reorder < conditions.reorderRate
      ? hold * conditions.reorderMsMax
      : undefined;
    const arrivals = [this.#arrival(nowMs, delay, held, conditions)];
    if (duplicate < conditions.duplicateRate) {
      arrivals.push(this.#arrival(nowMs, delayAgain, undefined, conditions));
    }
    return arrivals;
  }

  #arrival(
    nowMs: number,
    delay: number,
    heldMs: number | undefined,
    { delayMsMin, delayMsMax }: LinkConditions,
  ): number {
    const atMs = nowMs + delayMsMin + delay * (delayMsMax - delayMsMin);
    if (heldMs !== undefined) return atMs + heldMs;
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, atMs);
    return this.#lastArrivalMs;
  }
}
