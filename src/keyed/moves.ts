/**
 * Finds the copies of a host that belong elsewhere, and packs each as soon as it isn't working. It does a limited part in
 * each round.
 *
 * @module
 */
import type { Hosts } from "../protocol/keyed/hosts.ts";
import { getOrInsert } from "../wire/built_ins.ts";
import type { Copies } from "./copies.ts";
import type { Copy } from "./copy.ts";
import { Departures } from "./departures.ts";

/** Limits of one round: copies whose owner is computed, and for each owner those that are checked and that wait packed. */
const SCANNED_MAX = 5_000, CHECKED_MAX = 500, PACKED_MAX = 250;

/** The part of `drain_ms` for which a copy that must move may go on working. */
const PATIENCE = 0.8;

/** In place of the owner if no host takes keys. */
const NOWHERE = "";

export class Moves {
  readonly #node: string;
  readonly #copies: Copies;
  readonly #hosts: Hosts;
  readonly #patienceMs: number;
  /** By owner. Those for this node start again here. */
  readonly #departures = new Map<string, Departures>();
  readonly #ownerOf = new Map<Copy, string>();
  /** The search for misplaced copies that is under way. */
  #scan: Iterator<Copy> | undefined;

  constructor(node: string, copies: Copies, hosts: Hosts, drainMs: number) {
    this.#node = node;
    this.#copies = copies;
    this.#hosts = hosts;
    this.#patienceMs = PATIENCE * drainMs;
  }

  /** Whether all misplaced copies are known. */
  get isScanned(): boolean {
    return this.#scan === undefined;
  }

  get isEmpty(): boolean {
    return this.isScanned && this.#ownerOf.size === 0;
  }

  to(node: string): Departures {
    return getOrInsert(this.#departures, node, () => new Departures());
  }

  /** Call it when the takers or the machine have changed. */
  rescan(): void {
    this.#scan = this.#copies.values();
  }

  /** Finds out whether a copy must move. */
  place(copy: Copy): void {
    const owner = this.#hosts.placement.ownerOf(copy.id) ?? NOWHERE;
    const stays = owner === this.#node && copy.state.type === "running" &&
      copy.parts.type === this.#copies.type;
    if (!stays && this.#ownerOf.get(copy) === owner) return;
    this.forget(copy);
    if (stays) return;
    this.#ownerOf.set(copy, owner);
    this.to(owner).add(copy);
  }

  forget(copy: Copy): void {
    const owner = this.#ownerOf.get(copy);
    if (owner === undefined) return;
    this.#ownerOf.delete(copy);
    this.to(owner).delete(copy);
  }

  /** Lets the keys for which callers wait at their owner go first. */
  hurry(owner: string, ids: readonly string[]): void {
    const { running, wanted } = this.to(owner);
    for (const id of ids) {
      const copy = this.#copies.get(id);
      if (copy && running.has(copy)) wanted.add(copy);
    }
  }

  /** Does a part of the work. Returns whether more can be done at once. */
  round(nowMs: number): boolean {
    this.#scanSome();
    let hasMore = !this.isScanned;
    for (const [owner, departures] of this.#departures) {
      const other = this.#hosts.others.get(owner);
      if (other) {
        // A copy that always works would otherwise stay for ever beside its double.
        for (const id of other.status?.doubles ?? []) {
          const copy = this.#copies.get(id);
          if (copy && departures.running.has(copy)) copy.freeze(nowMs);
        }
        // Until then, the copies can go on taking messages.
        if (other.status?.isOpen) this.#packSome(departures, nowMs);
      } else if (departures.size === 0) this.#departures.delete(owner);
      else if (!this.isScanned) continue;
      else if (owner === this.#node) {
        hasMore = this.#restartSome(departures, nowMs) || hasMore;
      } else if (owner === NOWHERE && this.#hosts.isOpen) {
        hasMore = this.#dropSome(departures, nowMs) || hasMore;
      }
    }
    return hasMore;
  }

  #scanSome(): void {
    for (let left = SCANNED_MAX; this.#scan && left > 0; left--) {
      const { value: copy, done } = this.#scan.next();
      if (done) this.#scan = undefined;
      else this.place(copy);
    }
  }

  /** Yields copies that may stop now. */
  *#ready({ running }: Departures, nowMs: number): Generator<Copy, void, void> {
    let left = Math.min(running.size, CHECKED_MAX);
    for (const copy of running) {
      if (left-- === 0) return;
      if (this.#mayStop(copy, nowMs)) yield copy;
      else if (running.delete(copy)) running.add(copy);
    }
  }

  #mayStop(copy: Copy, nowMs: number): boolean {
    const { state } = copy;
    return !copy.isWorking ||
      state.type === "frozen" && nowMs - state.sinceMs >= this.#patienceMs;
  }

  #packSome(departures: Departures, nowMs: number): void {
    const { wanted, packed } = departures;
    for (const copy of wanted) {
      wanted.delete(copy);
      if (this.#mayStop(copy, nowMs)) this.#pack(copy, departures);
    }
    // The next parcels are packed while the owner unpacks the last ones.
    let count = packed.values()
      .reduce((sum, { state }) => sum + Number(state.type === "packed"), 0);
    if (count >= PACKED_MAX) return;
    for (const copy of this.#ready(departures, nowMs)) {
      this.#pack(copy, departures);
      if (++count === PACKED_MAX) return;
    }
  }

  #pack(copy: Copy, { running, packed }: Departures): void {
    try {
      copy.pack();
    } catch (error) {
      this.#copies.remove(copy);
      return this.#copies.report(copy.id, "unfit", this.#node, error);
    }
    if (running.delete(copy)) packed.add(copy);
  }

  /** For copies that are this host's again, or whose machine was replaced. Returns whether there were any. */
  #restartSome(departures: Departures, nowMs: number): boolean {
    this.#packSome(departures, nowMs);
    let hasRestarted = false;
    for (const copy of [...departures.packed]) {
      if (copy.state.type !== "packed") continue;
      const { parcel } = copy.state;
      this.#copies.remove(copy, true);
      this.#copies.resume(parcel, parcel.moves, 0, this.#node);
      hasRestarted = true;
    }
    return hasRestarted;
  }

  /** For the copies of the last host. Returns whether there were any. */
  #dropSome(departures: Departures, nowMs: number): boolean {
    const dropped = [
      ...this.#ready(departures, nowMs),
      ...departures.packed.values().filter(({ state }) =>
        state.type === "packed"
      ),
    ];
    for (const copy of dropped) this.#copies.abandon(copy);
    return dropped.length > 0;
  }
}
