/**
 * The logs in a store as a node uses them: in grouped calls, sealed, and with readers that wait for new entries.
 *
 * @module
 */
import { hostError } from "../../api/host_error.ts";
import type { DurableStore } from "../../ports/store.ts";
import {
  charsOf,
  ENDLESS,
  entriesDue,
  type ListedLog,
  type LogPage,
  type LogQuery,
  type LogWrite,
  type PipeBatch,
  type PipeResult,
} from "../format/logs.ts";
import { TryAgain } from "../format/message.ts";
import { DataRefused } from "./append_rows.ts";
import { groupReads, LEFT_OUT } from "./grouped_reads.ts";
import { RunCheck } from "./log_run_check.ts";
import type { LogStore } from "./abilities.ts";

/** Logs that are remembered as unreadable. Beyond them, each is reported again. */
const UNREADABLE_MAX = 10_000;

/** Knows whether a log may have changed since its reader last looked. */
interface Follower {
  readonly name: string;
  /** What this process has just written, if nothing else has happened. That saves a read. */
  news: LogPage | "unknown" | undefined;
  isInterrupted?: true;
  wake(): void;
}

type Store =
  & LogStore
  & Pick<DurableStore, "load" | "appendsOverlap" | "sealText" | "unsealText">;

export class LogAccess {
  readonly #store: Store;
  readonly #read: (query: LogQuery) => Promise<LogPage>;
  readonly #write: (batch: PipeBatch) => Promise<PipeResult>;
  readonly #runs: RunCheck;
  readonly #isUnborn: ((id: string) => Promise<boolean>) | undefined;
  /** By the id of the actor. */
  readonly #followers = new Map<string, Set<Follower>>();
  /** The logs whose latest page couldn't be unsealed, by the id of the actor and their name. */
  readonly #unreadable = new Set<string>();
  #generation = 0;
  /** Called when `unsealText` starts to fail for a log. The store's health doesn't show that. */
  onUnreadable: ((id: string, error: unknown) => void) | undefined;

  /** @param isUnborn Whether the actor doesn't exist, but a creation waits for it. */
  constructor(store: Store, isUnborn?: (id: string) => Promise<boolean>) {
    this.#store = store;
    this.#isUnborn = isUnborn;
    this.#runs = new RunCheck((id) => store.load(id));
    const overlaps = store.appendsOverlap === true;
    this.#read = groupReads((queries) => this.#readAll(queries), overlaps);
    this.#write = groupReads(
      (batches) => store.writeLogs(batches),
      overlaps,
      ({ bodies }) => charsOf(bodies),
    );
  }

  /** The actors whose logs have followers. */
  get followed(): ReadonlyMap<string, unknown> {
    return this.#followers;
  }

  nextGeneration(): number {
    return ++this.#generation;
  }

  /** @throws {TryAgain} If the store fails, or the query is for the run of an actor whose first step is still to come. */
  async read(query: LogQuery): Promise<LogPage> {
    const store = this.#store;
    const isOpen = query.withRun && query.run === undefined;
    if (isOpen && await this.#isUnborn?.(query.id).catch(storeFailed)) {
      throw new TryAgain(`${query.id} has not started yet`);
    }
    let page: LogPage | undefined;
    do {
      page = await this.#read(query).catch(storeFailed);
      if (page.run) {
        page = await this.#runs.checked(query, page).catch(storeFailed);
      }
    } while (!page);
    if (page.bodies.length === 0 && entriesDue(query, page) > 0) {
      throw hostError(
        `The log "${query.name}" of ${query.id} has a hole: entry ${page.from} is missing from the store. Restore its row, read after it, or delete the actor`,
      );
    }
    if (!store.unsealText || page.bodies.length === 0) return page;
    const log = `${query.id}\0${query.name}`, unreadable = this.#unreadable;
    try {
      const bodies = await Promise.all(
        page.bodies.map((body) => store.unsealText!(body)),
      );
      unreadable.delete(log);
      return { ...page, bodies };
    } catch (error) {
      if (!unreadable.has(log)) this.onUnreadable?.(query.id, error);
      if (unreadable.size >= UNREADABLE_MAX) unreadable.clear();
      unreadable.add(log);
      storeFailed(error);
    }
  }

  list(id: string): Promise<readonly ListedLog[]> {
    return this.#store.listLogs(id);
  }

  /** @throws {TryAgain} If the store fails. The batch may be stored then. */
  async write(batch: PipeBatch): Promise<PipeResult> {
    const result = await this.sealed(batch).then(this.#write).catch(
      storeFailed,
    );
    if (typeof result === "string") return result;
    const { id, name, offset, bodies } = batch;
    const from = result.start + offset;
    const run = batch.run === undefined ? null : { id: batch.run, seq: 0 };
    for (const follower of this.#followers.get(id) ?? []) {
      if (follower.name !== name) continue;
      const isWhole = !follower.news && from >= result.first;
      follower.news = isWhole ? { ...result, from, bodies, run } : "unknown";
      follower.wake();
    }
    return result;
  }

  async sealed<Write extends LogWrite>(write: Write): Promise<Write> {
    const store = this.#store;
    if (!store.sealText) return write;
    const bodies = write.bodies.map((body) => store.sealText!(body));
    return { ...write, bodies: await Promise.all(bodies) };
  }

  /** The logs of an actor may have changed. */
  changed(id: string): void {
    for (const follower of this.#followers.get(id) ?? []) {
      follower.news = "unknown";
      follower.wake();
    }
  }

  /** The store may have gone back in time. Followers get `TryAgain`, after which they compare what they have with the store. */
  wentBack(): void {
    this.#runs.forgetAll();
    for (const all of this.#followers.values()) {
      for (const follower of all) {
        follower.isInterrupted = true;
        follower.wake();
      }
    }
  }

  /**
   * Yields the page for `query`, and then the next one whenever the log may have changed, until `signal` aborts. Nothing is
   * read or kept for a caller that doesn't ask for the next page.
   *
   * @throws {TryAgain} If the store fails.
   */
  async *pages(
    query: LogQuery,
    signal: AbortSignal,
  ): AsyncGenerator<LogPage, void, void> {
    const { id, name } = query;
    const follower: Follower = { name, news: "unknown", wake: () => {} };
    const all = this.#followers.get(id) ?? new Set();
    const leave = (): void => {
      if (all.delete(follower) && all.size === 0) {
        this.#followers.delete(id);
        this.#runs.forget(id);
      }
      follower.wake();
    };
    this.#followers.set(id, all.add(follower));
    signal.addEventListener("abort", leave);
    try {
      while (!signal.aborted) {
        const { news, isInterrupted } = follower;
        if (isInterrupted) {
          throw new TryAgain("The store has gone back in time");
        }
        if (!news) {
          await new Promise<void>((resolve) => follower.wake = resolve);
          continue;
        }
        follower.news = undefined;
        const isNext = news !== "unknown" && news.from === query.after + 1 &&
          query.tail === ENDLESS &&
          (!query.withRun || news.run?.id === query.run);
        const page = isNext ? news : await this.read(query);
        query = queryAfter(query, page);
        if (query.after < page.last) follower.news = "unknown";
        yield page;
      }
    } finally {
      signal.removeEventListener("abort", leave);
      leave();
    }
  }

  /** The followers of one log ask the same at the same time. */
  async #readAll(
    queries: readonly LogQuery[],
  ): Promise<readonly (LogPage | typeof LEFT_OUT)[]> {
    const keys = queries.map((query) => JSON.stringify(query));
    const distinct = new Map(keys.map((key, at) => [key, queries[at]!]));
    const pages = await this.#store.readLogs([...distinct.values()]);
    const byKey = new Map(distinct.keys().map((key, at) => [key, pages[at]]));
    return keys.map((key) => byKey.get(key) ?? LEFT_OUT);
  }
}

function storeFailed(cause: unknown): never {
  if (cause instanceof DataRefused) throw cause;
  throw new TryAgain("The store failed", { cause });
}

/** The query for what follows a page. */
export function queryAfter(query: LogQuery, page: LogPage): LogQuery {
  const after = page.from + page.bodies.length - 1;
  const run = query.withRun ? query.run ?? page.run?.id : undefined;
  return { ...query, after, tail: ENDLESS, run };
}
