/**
 * Wakes those who wait for a key whose row is being read, claimed or deleted: held requests, inboxes, and due timers.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import type { Wait } from "../../protocol/messaging/held_requests.ts";
import { outsideTraces } from "../../protocol/tracing.ts";
import { getOrInsert } from "../../wire/built_ins.ts";
import type { TurnBudget } from "../turn_budget.ts";

/** Time between two reviews of all keys, in ms. They find what nobody announces, such as a copy that was packed for a move. */
const REVIEW_MS = 250;

/** That time grows by 1 ms for so many keys, so that reviews take a small share of the CPU. */
const KEYS_PER_MS = 10;

export interface WaitsParts {
  readonly clock: Clock;
  readonly budget: TurnBudget;
  /** Whether the key waits for the store. */
  isPending(id: string): boolean;
}

export class Waits {
  readonly #parts: WaitsParts;
  readonly #waiting = new Map<string, Set<() => void>>();
  /** The keys that wait only for the budget. */
  readonly #waking = new Set<string>();
  #timer: unknown;

  constructor(parts: WaitsParts) {
    this.#parts = parts;
  }

  has(id: string): boolean {
    return this.#waiting.has(id);
  }

  /** Undefined unless the key waits for the store. */
  for(id: string): Wait | undefined {
    if (!this.#parts.isPending(id)) return undefined;
    return (resume) => {
      const all = getOrInsert(this.#waiting, id, () => new Set()).add(resume);
      this.#reviewLater();
      return () => {
        all.delete(resume);
        if (this.#waiting.get(id)?.size === 0) this.#waiting.delete(id);
      };
    };
  }

  /** Resumes all who wait for a key, now. */
  wake(id: string): void {
    const all = this.#waiting.get(id);
    this.#waiting.delete(id);
    for (const resume of all ?? []) resume();
  }

  /** Wakes them soon, unless the key is still pending. */
  review(id: string): void {
    const { budget, isPending } = this.#parts;
    if (!this.has(id) || this.#waking.has(id) || isPending(id)) return;
    this.#waking.add(id);
    void budget.run(() => {
      this.#waking.delete(id);
      this.wake(id);
    });
  }

  reviewAll(): void {
    for (const id of this.#waiting.keys()) this.review(id);
  }

  /** Call it once no key can be pending any more. */
  close(): void {
    for (const id of [...this.#waiting.keys()]) this.wake(id);
    this.#parts.clock.clearTimeout(this.#timer);
  }

  #reviewLater(): void {
    this.#timer ??= outsideTraces(() =>
      this.#parts.clock.setTimeout(() => {
        this.#timer = undefined;
        this.reviewAll();
        if (this.#waiting.size > 0) this.#reviewLater();
      }, REVIEW_MS + this.#waiting.size / KEYS_PER_MS)
    );
  }
}
