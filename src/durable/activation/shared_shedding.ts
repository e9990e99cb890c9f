/**
 * Finds the asks that can't be answered in time because many actors overload their replica together. Such asks don't wait behind
 * the others in their mailbox, but for the turn of their actor. `LoadShedder` has the rules.
 *
 * Hot actors are left to the `Shedding` of their mailboxes, and `Loads` keeps the others from refusing asks because of them.
 *
 * @module
 */
import { loadShedderFor } from "../../api/overload_listeners.ts";
import type { Clock } from "../../ports/world.ts";
import { Loads } from "../../protocol/general/shared_line.ts";
import {
  deadlineOf,
  isShed,
  type Item,
  type MessageItem,
} from "../actor/turn.ts";

/** Each hot actor takes a whole turn of each round, so only a few may count as hot. */
const HOT_SHARE = 1 / 3;

/**
 * An ask may wait for several rounds, if its actor is busy with earlier ones. So one late ask doesn't show that the line is too long,
 * and a pool of workers would keep up the flood that it starts.
 */
const FLOOD_SHARE = 3 / 4;

/** A line this long may be far longer than it looks, since a sender has only 512 deliveries under way and holds back the rest. */
const CAPPED_LENGTH = 448;

/** An actor that waits for its turn. */
interface Waiting {
  readonly id: string;
  readonly items: readonly Item[];
}

export class SharedShedding {
  readonly #node: string;
  readonly #clock: Clock;
  readonly #refused: (id: string) => void;
  /** Undefined unless the replica is behind or a flood lasts, so that other turns read no clock. */
  #loads: Loads | undefined;
  /** Since when the replica is behind, by the wall clock. */
  #sinceMs = Infinity;

  /** `refused` learns of each turn that refuses an ask while the replica is behind. */
  constructor(node: string, clock: Clock, refused: (id: string) => void) {
    this.#node = node;
    this.#clock = clock;
    this.#refused = refused;
  }

  /** Notes new messages. */
  offered(id: string, count: number): void {
    this.#loads?.shedderOf(id).offered(this.#clock.wallMs(), count);
  }

  /** Notes time in an activation. */
  spent(id: string, ms: number): void {
    this.#loads?.add(id, ms, this.#clock.wallMs());
  }

  /** Notes the items whose steps a turn has just taken. */
  stepped(id: string, items: readonly Item[]): void {
    if (this.#sinceMs === Infinity) return;
    if (items.some(isShed)) this.#refused(id);
    if (!this.#loads?.isShared(id)) return;
    const count = items.filter(isOpen).length;
    if (count === 0) return;
    this.#loads.shared.took(this.#clock.wallMs(), this.#sinceMs, count);
  }

  /** Call it when actors must wait for their turns. They come in their order. */
  shed(actors: Iterable<Waiting>): void {
    const clock = this.#clock, wallMs = clock.wallMs();
    this.#sinceMs = Math.min(this.#sinceMs, wallMs);
    const loads = this.#loads ??= new Loads({
      node: this.#node,
      nowMs: () => clock.wallMs(),
      newShedder: (actor) => loadShedderFor(clock, actor),
    }, HOT_SHARE);
    const { shared } = loads, line: MessageItem[] = [];
    if (!loads.heaviest(wallMs).includes(shared)) return;
    for (const { id, items } of actors) {
      if (loads.isShared(id)) line.push(...items.filter(isOpen));
    }
    shared.floodShare = FLOOD_SHARE;
    shared.isCapped = line.length >= CAPPED_LENGTH;
    for (const item of shared.shed(line, deadlineOf, wallMs)) {
      item.shedBy = shared;
    }
  }

  /** Call it when no actor waits. */
  caughtUp(): void {
    this.#sinceMs = Infinity;
    if (!this.#loads?.isFlooded(this.#clock.wallMs())) this.#loads = undefined;
  }
}

function isOpen(item: Item): item is MessageItem {
  return item.type === "message" && !isShed(item);
}
