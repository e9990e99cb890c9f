/**
 * Keeps the lists of `fromList` over one type of actors equal to `node.list`.
 *
 * A list is loaded once, with some spare rows. After that, a round reads only the actors that have changed, for all lists
 * together. A notice brings nothing but an id, and rounds never overlap, so a later row is never older. A load does overlap
 * with rounds, so the next round reads their ids again. A list is loaded again if a notice may be missing, or if its spare
 * rows are used up.
 *
 * @module
 */
import type { ListedActor } from "../../api/durable_lists.ts";
import type { LiveList, LiveListOptions } from "../../api/live_lists.ts";
import { inTime } from "../../ports/in_time.ts";
import type { Listed } from "../../ports/store.ts";
import type { Clock } from "../../ports/world.ts";
import { Mutex } from "../../protocol/general/mutex.ts";
import { termOf } from "../format/term.ts";
import type { ChangeListener } from "../store/changes.ts";
import { storeReason } from "../store/health.ts";
import type { StoreAccess } from "../store/store_access.ts";
import { ListWindow } from "./list_window.ts";
import type { Lists, Search } from "./lists.ts";

/** Shortest time between two rounds, and the time between a failure and the next load, in ms. */
const ROUND_MS = 250, RETRY_MS = 1_000;

/** Time after which a load, a round or a poll makes its lists stale, in ms. */
const SLOW_MS = 2_000;

/** The error of those lists. */
export const SLOW = `The list was not read within ${SLOW_MS / 1_000} s`;

/** For how long a write that has failed may still take effect, in ms. */
const LATE_WRITE_MS = 120_000;

/** Ids in one statement, and the fewest spare rows of a list. */
const IDS_MAX = 1_000, SPARE_MIN = 100;

/** Loads that read at once. Calls to actors need the other connections. */
const LOADS_MAX = 4;

/** The failure in a row that is reported. The first ones may only mean that the type's hosts are starting. */
const REPORTED_FAILURE = 5;

/** What live lists need from their node. */
export interface ListSource {
  readonly clock: Clock;
  readonly lists: Lists;
  readonly access: Pick<StoreAccess, "changes" | "health">;
  /** Time after which a read counts as failed, in ms. May be infinite. */
  readonly limitMs: number;
  /** Runs a function outside the async context of its caller. */
  forAll(run: () => void): void;
  /** @throws {TypeError} If the type is known to have no rows in this store. */
  needRows(type: string): Promise<unknown>;
  warn(message: string): void;
}

interface Watched {
  /** May throw, which fails the load. */
  readonly optionsOf: () => LiveListOptions;
  /** Gets the whole list, or only an error. */
  readonly listener: (change: Partial<LiveList>) => void;
  state:
    | { readonly is: "current"; readonly window: ListWindow }
    | Loading
    | { readonly is: "failed" | "closed" };
  /** The latest argument of `listener`. */
  told?: Partial<LiveList>;
  failures: number;
}

interface Loading {
  readonly is: "loading";
  /** The ids that rounds have read since it began to read. */
  missed?: Set<string>;
  isOutdated?: boolean;
}

/** Calls `listener` with the list, and with each change. Returns a function that ends this. */
export function watchList(
  source: ListSource,
  type: string,
  optionsOf: Watched["optionsOf"],
  listener: Watched["listener"],
): () => void {
  const known = source.access.changes.listeners.get(type) as
    | LiveLists
    | undefined;
  return (known ?? new LiveLists(source, type)).add(optionsOf, listener);
}

/** It exists as long as it has a list. */
class LiveLists implements ChangeListener {
  readonly #source: ListSource;
  readonly #type: string;
  readonly #all = new Set<Watched>();
  /** The ids for the next round. */
  readonly #changed = new Set<string>();
  readonly #actors = new WeakMap<Listed, Promise<ListedActor | undefined>>();
  readonly #timers = new Set<ReturnType<Clock["setTimeout"]>>();
  readonly #stopListening: () => void;
  #lanes: Mutex[] = [];
  #loads = 0;
  /** Whether a round runs, or the pause after it. An outage replaces a round that hangs. */
  #round: object | undefined;
  /** While it is, changes of other replicas may be missing. */
  #isPollLate = false;
  #hasWarned = false;

  constructor(source: ListSource, type: string) {
    this.#source = source;
    this.#type = type;
    source.access.changes.listeners.set(type, this);
    this.#stopListening = source.access.health.listen(() => this.reload());
  }

  add(
    optionsOf: Watched["optionsOf"],
    listener: Watched["listener"],
  ): () => void {
    const state = { is: "failed" } as const;
    const list: Watched = { optionsOf, listener, state, failures: 0 };
    this.#all.add(list);
    this.#load(list);
    if (this.#all.size === 1) this.awaitPoll(this.#source.access.changes.poll);
    return () => {
      list.state = { is: "closed" };
      if (!this.#all.delete(list) || this.#all.size > 0) return;
      this.#source.access.changes.listeners.delete(this.#type);
      this.#stopListening();
      for (const timer of this.#timers) this.#source.clock.clearTimeout(timer);
    };
  }

  check(ids: readonly string[], isSettled = true): void {
    for (const id of ids) this.#changed.add(id);
    this.#startRound();
    // No poll reports what this process has written.
    if (isSettled) return;
    for (let ms = ROUND_MS; ms < 2 * LATE_WRITE_MS; ms *= 2) {
      this.#after(ms, () => this.check(ids));
    }
  }

  reload(): void {
    if (this.#source.access.health.isFailing) {
      // What is under way may hang.
      this.#lanes = [];
      this.#round = undefined;
      this.#changed.clear();
    }
    for (const list of this.#all) this.#load(list);
  }

  awaitPoll(poll: Promise<unknown>): void {
    const cancel = this.#ifSlow(() => {
      this.#isPollLate = true;
      return this.#all;
    });
    // The store's health reports a failure.
    poll.then(() => {
      cancel?.();
      this.#isPollLate = false;
      this.#startRound();
    }, () => cancel?.());
  }

  #load(list: Watched): void {
    const { access: { health }, forAll } = this.#source;
    if (health.isFailing) {
      list.state = { is: "failed" };
      this.#tell(list, { error: health.reason });
    } else if (list.state.is === "loading") list.state.isOutdated = true;
    else {
      const state = list.state = { is: "loading" };
      forAll(() =>
        void this.#attempt(
          () => list.state === state ? [list] : [],
          this.#read(list, state),
        )
      );
    }
  }

  async #read(list: Watched, state: Loading): Promise<void> {
    const { lists, needRows } = this.#source, type = this.#type;
    const { countMax = 0, ...options } = list.optionsOf();
    const onlyCounts = options.limit === 0;
    while (list.state === state) {
      state.isOutdated = false;
      await this.#inTime(needRows(type));
      const page = await this.#inTime(
        lists.search(type, {
          ...options,
          ...onlyCounts && { limit: 1 },
          fields: true,
        }),
      );
      const size = onlyCounts ? 0 : page.limit,
        needed = Math.max(size, countMax);
      const limit = needed + Math.max(SPARE_MIN, needed >> 2);
      const search = { ...page, limit };
      const lane = this.#lanes[this.#loads++ % LOADS_MAX] ??= new Mutex();
      await lane.take(async () => {
        const isWanted = (): boolean =>
          list.state === state && !state.isOutdated;
        if (!isWanted()) return;
        const missed = state.missed = new Set<string>();
        const found = await this.#inTime(lists.find(search));
        const window = new ListWindow(search, found, size, needed);
        const shown = await this.#inTime(this.#show(list, window));
        if (!isWanted()) return;
        list.state = { is: "current", window };
        list.failures = 0;
        this.check([...missed]);
        this.#tell(list, shown);
      });
    }
  }

  /** A round without changes only ends the staleness of lists that have caught up. */
  #startRound(): void {
    const hasCaughtUp = ({ state, told }: Watched): boolean =>
      state.is === "current" && told?.error === SLOW && !this.#isPollLate;
    if (this.#round) return;
    if (this.#changed.size === 0 && !this.#all.values().some(hasCaughtUp)) {
      return;
    }
    const { access: { health }, clock, forAll } = this.#source;
    if (health.isFailing) return this.#changed.clear();
    const round = this.#round = {}, startMs = clock.nowMs();
    const isLatest = (): boolean => this.#round === round;
    forAll(async () => {
      await this.#attempt(
        () => isLatest() ? [...this.#all] : [],
        this.#readChanges(isLatest),
      );
      this.#after(Math.max(0, startMs + ROUND_MS - clock.nowMs()), () => {
        if (!isLatest()) return;
        this.#round = undefined;
        this.#startRound();
      });
    });
  }

  async #readChanges(isLatest: () => boolean): Promise<void> {
    const ids = [...this.#changed], rows = new Map<string, Listed>();
    const states = new Set([...this.#all].map(({ state }) => state));
    this.#changed.clear();
    for (let at = 0; at < ids.length && isLatest(); at += IDS_MAX) {
      const found = await this.#inTime(this.#source.lists.find({
        type: this.#type,
        ids: ids.slice(at, at + IDS_MAX),
        order: "newest",
        withTerms: true,
        limit: IDS_MAX,
      }));
      for (const row of found) rows.set(row.id, row);
    }
    if (!isLatest()) return;
    await Promise.all([...this.#all].map(async (list) => {
      const { state } = list;
      if (state.is === "loading") ids.forEach((id) => state.missed?.add(id));
      if (state.is !== "current") return;
      // Its load may be newer than these rows.
      if (!states.has(state)) return this.check(ids);
      const { window } = state;
      const changed = ids.filter((id) => window.update(id, rows.get(id)));
      if (window.isShort) return this.#load(list);
      if (changed.length === 0 && !list.told?.error) return;
      const shown = await this.#inTime(this.#show(list, window));
      if (list.state === state) this.#tell(list, shown);
    }));
  }

  async #show(list: Watched, window: ListWindow): Promise<LiveList> {
    const { countMax } = list.optionsOf(), { rows, search, shown } = window;
    const count = countMax && Math.min(rows.length, countMax);
    const actors = await Promise.all(
      rows.slice(0, shown).map((row) => this.#actorOf(row, search)),
    );
    const error = this.#isPollLate ? SLOW : undefined;
    return { actors: actors.filter((row) => !!row), count, error };
  }

  /** Long fields take a read, which all lists share. If that finds a newer row, it depends on the search whether that belongs. */
  async #actorOf(
    row: Listed,
    search: Search,
  ): Promise<ListedActor | undefined> {
    const { lists } = this.#source, { type, withTerms = false } = search;
    const ifSame = (actor?: ListedActor): ListedActor | undefined =>
      actor?.status === row.status && actor.state === row.value &&
        Object.entries(actor.fields ?? {})
          .every(([name, value]) => termOf(value) === row.terms?.[name])
        ? actor
        : undefined;
    if (!this.#actors.has(row)) {
      const query = { type, withTerms, limit: 1 };
      this.#actors.set(row, lists.actorOf(row, query).then(ifSame));
    }
    return await this.#actors.get(row) ?? await lists.actorOf(row, search);
  }

  /** Makes the lists that depend on a task stale if it is slow, and loads them again if it fails. */
  async #attempt(
    listsOf: () => readonly Watched[],
    task: Promise<void>,
  ): Promise<void> {
    const cancel = this.#ifSlow(listsOf);
    try {
      await task;
    } catch (error) {
      for (const list of listsOf()) this.#fail(list, storeReason(error));
    } finally {
      cancel?.();
    }
  }

  /** Makes lists stale after a while, unless its result is called. */
  #ifSlow(listsOf: () => Iterable<Watched>): (() => void) | undefined {
    if (this.#source.limitMs === Infinity) return undefined;
    return this.#after(SLOW_MS, () => {
      for (const list of listsOf()) {
        if (list.state.is !== "failed") this.#tell(list, { error: SLOW });
      }
    });
  }

  #fail(list: Watched, error: string): void {
    const state = list.state = { is: "failed" };
    this.#after(RETRY_MS, () => list.state === state && this.#load(list));
    if (++list.failures === REPORTED_FAILURE && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#source.warn(`A list of ${this.#type} is stale: ${error}`);
    }
    this.#tell(list, { error });
  }

  #tell(list: Watched, next: Partial<LiveList>): void {
    const { told } = list;
    const isKnown = told && told.error === next.error &&
      told.count === next.count &&
      told.actors?.length === next.actors?.length &&
      (next.actors ?? []).every((actor, at) =>
        actor === told.actors![at] ||
        JSON.stringify(actor) === JSON.stringify(told.actors![at])
      );
    list.told = next;
    if (!isKnown) list.listener(next);
  }

  #inTime<Value>(read: Promise<Value>): Promise<Value> {
    const { clock, limitMs } = this.#source;
    return limitMs === Infinity ? read : inTime(clock, limitMs, read, () => {
      throw new Error(`The store did not answer within ${limitMs / 1_000} s`);
    });
  }

  /** Returns a function that cancels the timer. So does the end of the last list. */
  #after(ms: number, run: () => unknown): (() => void) | undefined {
    if (this.#all.size === 0) return undefined;
    const { clock } = this.#source;
    const timer = clock.setTimeout(() => {
      this.#timers.delete(timer);
      run();
    }, ms);
    this.#timers.add(timer);
    return () => {
      this.#timers.delete(timer);
      clock.clearTimeout(timer);
    };
  }
}
