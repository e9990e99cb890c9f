/**
 * Queues nodes to dial by their origin. Anyone can send heartbeats with made-up names, so nodes that the program
 * requested have a queue of their own. A name whose host is not its sender may be an attempt to flood that host, and
 * gets few attempts.
 *
 * @module
 */
import { subnetOf } from "../subnet.ts";
import { hostOf } from "./allow.ts";
import { DialQueue } from "./dial_queue.ts";

/**
 * Concurrent attempts for nodes that the program requested, and the same number for all others. Enough to join a
 * cluster of hundreds within seconds, and few enough not to stall the event loop.
 */
export const dialsMax = 16;

/** Of the attempts for others, how many may go to names whose host is not their sender. */
const foreignDialsMax = 4;

/**
 * Limits for names whose host is their sender. They are needed because the source address of a datagram can be forged.
 */
const ownNames = {
  dialsMax: dialsMax - foreignDialsMax,
  // With more, a host with many nodes answers so late that attempts time out, and is no faster.
  dialsPerIntroducerMax: 1,
  ratePerIntroducer: { burst: 16, perSecond: 2 },
} as const;

/**
 * Limits for names whose host is not their sender, which is common where hosts have names. Any host can bear this rate.
 */
export const foreignNames = {
  dialsMax: foreignDialsMax,
  dialsPerIntroducerMax: 2,
  rate: { burst: 32, perSecond: 10 },
  ratePerIntroducer: { burst: 8, perSecond: 1 },
} as const;

/** A node's place in the queues. */
export interface Place {
  readonly queue: DialQueue;
  /** The introducer, as `queue` knows it. */
  readonly by: string;
  /** The lowest rank is served first. */
  readonly rank: number;
}

export class DialQueues {
  readonly #wanted = new DialQueue({
    dialsMax,
    dialsPerIntroducerMax: dialsMax,
  });
  readonly #ownNames = new DialQueue(ownNames);
  readonly #foreignNames = new DialQueue(foreignNames);
  readonly #inOrder = [this.#wanted, this.#ownNames, this.#foreignNames];

  /** The place of a node that the program requested, or that a topology discovered at `address`. */
  placeOf(node: string, address: string | undefined): Place {
    if (address === undefined) return { queue: this.#wanted, by: "", rank: 0 };
    const by = subnetOf(address);
    return hostOf(node) === address
      ? { queue: this.#ownNames, by, rank: 1 }
      : { queue: this.#foreignNames, by, rank: 2 };
  }

  /** Takes the nodes to dial now, except those for which `isHeld` returns true. */
  take(nowMs: number, isHeld: (node: string) => boolean): readonly string[] {
    return this.#inOrder.flatMap((queue) => queue.take(nowMs, isHeld));
  }

  /** See {@linkcode DialQueue.tidy}. */
  tidy(nowMs: number): void {
    for (const queue of this.#inOrder) queue.tidy(nowMs);
  }
}
