/**
 * Makes room for a key at `keysMax`: the idle key whose last call is oldest stops, as it would after `idleMs`. It no longer
 * counts while its last save is under way. A new key waits while keys wait for the store, and fails only if all are in use.
 *
 * A sender can't stop until its recipient has started. So if senders fill the host, recipients may start up to twice the limit.
 * They wait while a key has work: its end can make room, and programs rely on the limit to bound their work.
 *
 * @module
 */
import type { Copy } from "../copy.ts";
import type { Room } from "./hooks.ts";
import type { SavedParts } from "./parts.ts";
import type { Waits } from "./waits.ts";

/** Limit of the keys that wait for their last save. */
const LEAVING_MAX = 256;

/** A search that finds nothing is followed by a pause of 1 ms for so many keys, so that refused calls stay cheap. */
const KEYS_PER_MS = 200;

type EvictionsParts = SavedParts & { readonly waits: Waits };

export class Evictions {
  readonly #parts: EvictionsParts;
  /** The least recently used first. */
  readonly #byUse = new Set<Copy>();
  readonly #leaving = new Set<Copy>();
  #failure: { readonly room: Room; readonly untilMs: number } | undefined;
  /** Whether the latest search has met a key with unconfirmed events. */
  #hasSenders = false;
  /** Whether it has met a key with work. */
  #hasWork = false;

  constructor(parts: EvictionsParts) {
    this.#parts = parts;
  }

  used(copy: Copy): void {
    this.#byUse.delete(copy);
    this.#byUse.add(copy);
  }

  removed(copy: Copy): void {
    this.#byUse.delete(copy);
    this.#leaving.delete(copy);
  }

  makeRoom(isFromOutbox: boolean): Room {
    const { copies } = this.#parts, leaving = this.#leaving;
    // After a change of hosts, one may run again because its move has failed.
    for (const copy of leaving) if (!copy.save?.leaving) leaving.delete(copy);
    const isFull = (): boolean =>
      copies.size - leaving.size >= copies.type.keysMax;
    if (!isFull()) return "free";
    if (leaving.size >= LEAVING_MAX) return "soon";
    const room = this.#evict();
    if (room === "none" && isFromOutbox && this.#hasSenders && !this.#hasWork) {
      return copies.size < 2 * copies.type.keysMax ? "free" : "none";
    }
    // After a handover the host may be above its limit. This brings it back.
    if (room === "free" && isFull()) this.#evict();
    return room;
  }

  #evict(): Room {
    const { copies, waits, clock } = this.#parts, nowMs = clock.nowMs();
    if (this.#failure && nowMs < this.#failure.untilMs) {
      return this.#failure.room;
    }
    let room: Room = "none";
    this.#hasSenders = false;
    this.#hasWork = false;
    for (const copy of this.#byUse.values().take(this.#byUse.size)) {
      // A key that can't stop is in use, so the next search needn't look at it first.
      this.used(copy);
      if (copies.isSingleton(copy.id)) continue;
      this.#hasSenders ||= copy.outbox?.isEmpty === false;
      this.#hasWork ||= copy.isWorking;
      if (copy.isPacked || !copy.save?.mayStep || waits.has(copy.id)) {
        room = "soon";
      } else if (copy.isIdle) {
        copies.stopIdle(copy);
        if (!copy.isPacked) continue;
        this.#leaving.add(copy);
        return "free";
      }
    }
    const untilMs = nowMs + Math.floor(copies.size / KEYS_PER_MS);
    this.#failure = { room, untilMs };
    return room;
  }
}
