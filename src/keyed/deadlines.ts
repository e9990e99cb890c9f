/**
 * When a copy that belongs elsewhere stops taking messages, and when it may leave.
 *
 * A copy takes messages until it pauses, however long that takes. Only a stop of its node, a second copy, or the loss of
 * its host's store sets a deadline. A copy that still works shortly before it is paused: it takes no messages, so that its
 * work comes to an end.
 *
 * @module
 */
import type { Hosts } from "../protocol/keyed/hosts.ts";
import type { Copy } from "./copy.ts";
import { CONFIRM_MS } from "./outgoing.ts";

/** The parts of `drain_ms` for which a copy that must move may go on working, and may wait for its events. */
const PATIENCE = 0.8, CONFIRMING = 0.9;

/** Limit of the time for which a copy is paused, in ms. It must stay well below the time limit of calls. */
const PAUSED_MS_MAX = 2_000;

export interface DrainLimit {
  readonly drainMs: number;
  /** Whether the settings leave `drain_ms` out, so that the drain lasts for as long as it makes progress. */
  readonly isDrainDefault: boolean;
}

export interface DeadlinesParts extends DrainLimit {
  readonly node: string;
  readonly hosts: Pick<Hosts, "isStopping">;
}

export class Deadlines {
  /** When a copy was last paused. */
  pausedAtMs = -Infinity;
  /** Since when the host stands by. Its copies are paused and packed as in a stop, but none is given up. */
  standbySinceMs = Infinity;
  readonly #parts: DeadlinesParts;
  readonly #pausedMs: number;
  #stopSinceMs = Infinity;
  /** Copies that have a second one, and since when that is known. */
  #doubles = new Map<Copy, number>();

  constructor(parts: DeadlinesParts) {
    this.#parts = parts;
    this.#pausedMs = Math.min(PAUSED_MS_MAX, PATIENCE * parts.drainMs / 2);
  }

  get isStopping(): boolean {
    return this.#stopSinceMs < Infinity;
  }

  stop(sinceMs: number): void {
    this.#stopSinceMs = sinceMs;
  }

  /** Takes the copies that have a second one now. Returns those that no longer have a deadline. */
  noteDoubles(doubles: readonly Copy[], nowMs: number): readonly Copy[] {
    const before = this.#doubles;
    this.#doubles = new Map(
      doubles.map((copy) => [copy, before.get(copy) ?? nowMs]),
    );
    if (this.isStopping) return [];
    return [...before.keys()].filter((copy) => !this.#doubles.has(copy));
  }

  /** Infinity if the copy has no deadline. */
  dueAtMs(copy: Copy): number {
    return Math.min(
      this.#stopSinceMs + PATIENCE * this.#parts.drainMs,
      (this.#doubles.get(copy) ?? Infinity) + this.#pausedMs,
    );
  }

  /**
   * Whether a paused copy takes a message from a node. For the first half of its time, it takes those of hosts that stop:
   * their keys must finish their work too, and may be waiting for this one.
   */
  admits(pausedForMs: number, from: string | undefined): boolean {
    const { node, hosts } = this.#parts;
    return from !== undefined && pausedForMs < this.#pausedMs / 2 &&
      (from === node ? this.isStopping : hosts.isStopping(from));
  }

  /** Whether a running copy may be packed. Pauses one that still works when its deadline is near. */
  mayPack(copy: Copy, nowMs: number): boolean {
    if (!copy.isWorking) return true;
    const pausedMs = this.#pausedMs;
    const dueAtMs = Math.min(
      this.dueAtMs(copy),
      this.standbySinceMs + PATIENCE * this.#parts.drainMs,
    );
    if (copy.state.type === "running" && nowMs >= dueAtMs - pausedMs) {
      copy.pause(nowMs);
      this.pausedAtMs = nowMs;
    }
    const { state } = copy;
    // Behind many others, it may have been paused late. The default drain waits for that.
    return state.type === "paused" && nowMs >= dueAtMs &&
      (!this.#parts.isDrainDefault || nowMs - state.sinceMs >= pausedMs);
  }

  /** Whether a packed copy may be offered. It first waits for its events to arrive. */
  mayLeave(copy: Copy, nowMs: number): boolean {
    const { drainMs, isDrainDefault } = this.#parts, { outgoing } = copy;
    if (!outgoing.isUnderWay) return true;
    if (!isDrainDefault && nowMs >= this.#stopSinceMs + CONFIRMING * drainMs) {
      return true;
    }
    return nowMs - copy.packedAtMs >= CONFIRM_MS &&
      (!outgoing.isStalled || nowMs >= this.dueAtMs(copy));
  }
}
