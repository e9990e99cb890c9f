/**
 * Knows the actors with postponed events, and finds those whose oldest event has been the oldest for five minutes. However
 * long a line is, it isn't stalled while it moves.
 *
 * A stored actor leaves memory while it waits, and another node may then take its events. So its row is read from time to time.
 *
 * @module
 */
import {
  countsOf,
  type PostponedCount,
  type Waiter,
  waitersOf,
} from "../../xstate/postpone/counts.ts";
import type { PostponedEvents } from "../../xstate/postpone/queue.ts";
import { AgeMap } from "../../protocol/general/age_map.ts";
import type { Finding } from "../finding.ts";
import { lastingMs, minuteMs } from "../kinds.ts";

/** For one more actor, the one that was seen least recently is forgotten. */
const actorsMax = 10_000;

/** The most rows that one look reads, and the least time between two reads of one row, in ms. */
const readsMax = 32, readAfterMs = 30_000;

/** A full actor turns a stored event away at least once a minute. If it hasn't for this long, none is held up. In ms. */
const heldUpMs = 2 * minuteMs;

interface Known {
  readonly counts: readonly PostponedCount[];
  /** Changes when the oldest event leaves. */
  readonly head: string;
  readonly movedAtMs: number;
  readonly seenAtMs: number;
}

export class Stalls {
  /** The queues of named, keyed and saved actors, while events wait in them. */
  readonly #live = new Set<PostponedEvents>();
  /** The queues of the durable actors that were loaded or stored since the last update. */
  readonly #changed = new Map<string, PostponedEvents>();
  /** By actor, as is `#heldUpAtMs`. */
  readonly #known = new AgeMap<Known>(actorsMax);
  readonly #heldUpAtMs = new AgeMap<number>(actorsMax);
  readonly #nowMs: () => number;
  readonly #lookLater: () => void;
  #readAtMs = -Infinity;

  constructor(nowMs: () => number, lookLater: () => void) {
    this.#nowMs = nowMs;
    this.#lookLater = lookLater;
  }

  get isEmpty(): boolean {
    return this.#live.size + this.#changed.size + this.#known.size === 0;
  }

  /** Follows an actor in memory, until the returned function is called. */
  readonly watch = (events: PostponedEvents): () => void => {
    this.#live.add(events);
    this.#lookLater();
    return () => this.#unwatch(events);
  };

  /** Takes the queue of a durable actor after a load or an append. With `isHeldUp`, it has just had no room for a stored event. */
  readonly note = (events: PostponedEvents, isHeldUp = false): void => {
    const { id } = events.root;
    if (isHeldUp) this.#heldUpAtMs.set(id, this.#nowMs());
    if (events.size === 0) {
      this.#changed.delete(id);
      return this.#see(id, []);
    }
    this.#changed.set(id, events);
    this.#lookLater();
  };

  /** What waits at each actor. The id of an actor with a key is `type/key`. */
  list(): readonly (PostponedCount & { readonly actor: string })[] {
    return this.#updated().flatMap(([actor, { counts }]) =>
      counts.map((count) => ({ actor, ...count }))
    );
  }

  /** One finding for each type or named actor, with its worst case as the example. */
  stalled(): readonly Omit<Finding, "kind">[] {
    const isHeldUp = (actor: string): boolean =>
      this.#nowMs() - (this.#heldUpAtMs.get(actor) ?? -Infinity) < heldUpMs;
    const stalled = this.#updated()
      .filter(([, it]) => it.seenAtMs - it.movedAtMs >= lastingMs)
      .sort(([a], [b]) => a.localeCompare(b));
    const byType = Map.groupBy(stalled, ([actor]) => actor.split("/")[0]!);
    return [...byType].map(([type, all]) => {
      const [actor, { counts }] = all.find(([id]) => isHeldUp(id)) ?? all[0]!;
      const code = isHeldUp(actor) ? "postponed_full" : "postponed_stuck";
      return {
        about: actor === type
          ? { part: "actor", actor: `actors/${actor}` }
          : { part: "actors", type },
        cause: { code, actor, event: counts[0]!.type },
      };
    });
  }

  /** Reads the rows of the actors that were seen least recently. If a line has moved, another node has it now. */
  confirm(read: (actor: string) => Promise<readonly Waiter[]>): void {
    const nowMs = this.#nowMs();
    if (nowMs - this.#readAtMs < readAfterMs) return;
    this.#readAtMs = nowMs;
    for (const [actor, known] of this.#updated().slice(0, readsMax)) {
      if (nowMs - known.seenAtMs < readAfterMs) break;
      const compare = (waiters: readonly Waiter[]): void => {
        if (this.#known.get(actor) !== known) return;
        this.#see(actor, headOf(waiters) === known.head ? waiters : []);
      };
      // A failed read needs no report here: the store reports its own failures, and the next load reports an unreadable row.
      read(actor).then(compare, () => compare([]));
    }
  }

  #unwatch(events: PostponedEvents): void {
    this.#live.delete(events);
    // A saved actor that leaves memory has its events in its row.
    this.#see(events.root.id, events.host.isStepwise ? waitersOf(events) : []);
  }

  /** Returns the known actors, the least recently seen first. */
  #updated(): (readonly [string, Known])[] {
    for (const events of [...this.#changed.values(), ...this.#live]) {
      this.#see(events.root.id, waitersOf(events));
    }
    this.#changed.clear();
    return [...this.#known.entries()];
  }

  #see(actor: string, waiters: readonly Waiter[]): void {
    if (waiters.length === 0) return void this.#known.delete(actor);
    const before = this.#known.get(actor), head = headOf(waiters);
    const seenAtMs = this.#nowMs(), counts = countsOf(waiters);
    const movedAtMs = before?.head === head ? before.movedAtMs : seenAtMs;
    this.#known.set(actor, { counts, head, movedAtMs, seenAtMs });
  }
}

/** The events of a burst have the same time, so only their number shows that one of them has left. */
function headOf(waiters: readonly Waiter[]): string {
  const oldestMs = waiters.reduce(
    (ms, it) => Math.min(ms, it.sinceMs),
    Infinity,
  );
  return `${oldestMs} ${
    waiters.filter((it) => it.sinceMs === oldestMs).length
  }`;
}
