/**
 * Counts the events that the actors of a subtree receive, by sender, receiver and type, for the arrows in its drawing.
 * Payloads are never read.
 *
 * @module
 */
import type { MessageCount, Messages } from "./frame.ts";
import type { WatchedActor } from "./watched_actor.ts";

/** Most counts in a frame, and for one receiver. The second limit keeps one busy actor from hiding the events of all others. */
export const countsMax = 500, countsPerReceiverMax = 100;

/** Children of one actor that get counts of their own in a frame. The page folds larger families anyway. */
export const childrenMax = 32;

type Entry = Omit<MessageCount, "count"> & { count: number };

/** A bounded table of counts. Events that need a further entry are only counted as dropped. */
export class MessageTable {
  readonly #byReceiver = new Map<string, Entry[]>();
  #size = 0;
  #dropped = 0;

  add(from: string | undefined, to: string, type: string, count: number): void {
    const entries = this.#byReceiver.get(to) ?? [];
    const known = entries.find((one) => one.from === from && one.type === type);
    if (known) {
      known.count += count;
    } else if (
      this.#size < countsMax && entries.length < countsPerReceiverMax
    ) {
      entries.push({ ...(from !== undefined && { from }), to, type, count });
      this.#byReceiver.set(to, entries);
      this.#size++;
    } else this.#dropped += count;
  }

  /** Adds the counts of a flush to those that a viewer hasn't received yet. */
  merge({ counts, dropped = 0 }: Messages): void {
    for (const { from, to, type, count } of counts) {
      this.add(from, to, type, count);
    }
    this.#dropped += dropped;
  }

  /** Empties the table. Returns its counts, or undefined if it had none. */
  take(): Messages | undefined {
    const counts = [...this.#byReceiver.values()].flat();
    const dropped = this.#dropped;
    this.#byReceiver.clear();
    this.#size = this.#dropped = 0;
    if (counts.length === 0) return undefined;
    return { counts, ...(dropped > 0 && { dropped }) };
  }
}

/** Counts the events of one subtree, for all its viewers. */
export class SubtreeMessages {
  /** The counts between the last two flushes. */
  flushed: Messages | undefined;
  readonly #top: string;
  readonly #actors: Pick<ReadonlyMap<string, WatchedActor>, "get">;
  readonly #table = new MessageTable();
  /** By an actor's id, how many of its children have counts of their own. */
  readonly #children = new Map<string, number>();
  /** Caches `#idOf` until the flush. */
  readonly #ids = new Map<WatchedActor, string | undefined>();

  constructor(
    top: string,
    actors: Pick<ReadonlyMap<string, WatchedActor>, "get">,
  ) {
    this.#top = top;
    this.#actors = actors;
  }

  /** Counts an event, unless its receiver is outside the subtree. */
  count(from: WatchedActor | undefined, to: WatchedActor, type: string): void {
    const receiver = this.#idOf(to);
    if (receiver === undefined) return;
    this.#table.add(from && this.#idOf(from), receiver, type, 1);
  }

  flush(): void {
    this.flushed = this.#table.take();
    this.#children.clear();
    this.#ids.clear();
  }

  /**
   * The id under which an actor's events are counted; undefined outside the subtree. It is the actor's own, except in a
   * large family: there the parent stands for all further children, and for their descendants.
   */
  #idOf(actor: WatchedActor): string | undefined {
    if (actor.id === this.#top) return actor.id;
    const known = this.#ids.get(actor);
    if (known !== undefined || this.#ids.has(actor)) return known;
    const parent = this.#actors.get(actor.parent ?? "");
    let id = parent && this.#idOf(parent);
    if (parent && id === parent.id) {
      const children = this.#children.get(id) ?? 0;
      if (children < childrenMax) {
        this.#children.set(id, children + 1);
        id = actor.id;
      }
    }
    this.#ids.set(actor, id);
    return id;
  }
}
