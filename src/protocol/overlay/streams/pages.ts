/**
 * Subscriptions in pages that each fit into a datagram, and the copies that other members keep of them.
 *
 * Each change raises the revision and rewrites one page. A page replaces its earlier versions, so pages may be lost,
 * repeated or reordered. Every datagram carries its sender's revision, which shows whether a copy is complete.
 *
 * @module
 */
import { getOrInsert } from "../../../wire/built_ins.ts";
import type { PageFrame } from "../../../wire/gossiperl/frames.ts";
import { frameBytes, textBytes } from "../../../wire/gossiperl/trailer.ts";
import { patternPrefix } from "../patterns.ts";

/** Room for the names in a page. It fits into a packet also beside a long name and secret. */
const pageBytesMax = 768;

/** Most types in a page, because each change sends its whole page. */
const pageTypesMax = 32;

/** Size of the pages that are sent at once, which a socket must buffer. The receiver then requests the next ones. */
const bytesAtOnce = 48_000;

/** Estimated memory for a page or a subscription, without its text. */
const entryBytes = 128;

interface Page {
  readonly number: number;
  readonly subscriber: number;
  readonly client: string;
  readonly types: Set<string>;
  revision: number;
  bytes: number;
}

/** The subscriptions that a node or a client announces. */
export class OwnPages {
  revision = 0;
  hasHadPattern = false;
  /** By number, in the order of their revisions. */
  readonly #pages = new Map<number, Page>();
  readonly #bySubscription = new Map<string, Page>();
  readonly #bySubscriber = new Map<number, Page[]>();
  /** The numbers of empty pages, which any subscriber may use again. */
  readonly #free: number[] = [];

  /** Number of subscriptions. */
  get size(): number {
    return this.#bySubscription.size;
  }

  add(type: string, subscriber: number, client: string = ""): void {
    const key = `${subscriber} ${type}`;
    if (this.#bySubscription.has(key)) return;
    this.hasHadPattern ||= type.startsWith(patternPrefix);
    const bytes = textBytes(type);
    const pages = getOrInsert(this.#bySubscriber, subscriber, () => []);
    let page = pages.findLast((each) =>
      each.types.size < pageTypesMax && each.bytes + bytes <= pageBytesMax
    );
    if (!page) {
      page = {
        number: this.#free.pop() ?? this.#pages.size,
        subscriber,
        client,
        types: new Set(),
        revision: 0,
        bytes: textBytes(client),
      };
      pages.push(page);
    }
    page.types.add(type);
    page.bytes += bytes;
    this.#bySubscription.set(key, page);
    this.#changed(page);
  }

  remove(type: string, subscriber: number): void {
    const key = `${subscriber} ${type}`;
    const page = this.#bySubscription.get(key);
    if (!page) return;
    page.types.delete(type);
    page.bytes -= textBytes(type);
    this.#bySubscription.delete(key);
    this.#changed(page);
    if (page.types.size > 0) return;
    this.#free.push(page.number);
    const pages = this.#bySubscriber.get(subscriber)!;
    pages.splice(pages.indexOf(page), 1);
    if (pages.length === 0) this.#bySubscriber.delete(subscriber);
  }

  /** The first pages that have changed after `revision`. */
  since(revision: number): PageFrame[] {
    if (revision >= this.revision) return [];
    const pages = [...this.#pages.values()];
    const start = pages.findIndex((page) => page.revision > revision);
    const frames: PageFrame[] = [];
    let bytes = 0;
    for (let index = start; index < pages.length; index++) {
      const frame = frameOf(pages, index);
      bytes += frameBytes(frame);
      if (bytes >= bytesAtOnce) {
        return [...frames, { ...frame, hasMore: false }];
      }
      frames.push(frame);
    }
    return frames;
  }

  /** The most recent pages that fit into one datagram. These are all pages of most members. */
  latest(): PageFrame[] {
    const pages = [...this.#pages.values()];
    const frames: PageFrame[] = [];
    let bytes = 0;
    for (let index = pages.length - 1; index >= 0; index--) {
      const frame = frameOf(pages, index);
      bytes += frameBytes(frame);
      if (frames.length > 0 && bytes > pageBytesMax) break;
      frames.unshift(frame);
    }
    return frames;
  }

  #changed(page: Page): void {
    page.revision = ++this.revision;
    this.#pages.delete(page.number);
    this.#pages.set(page.number, page);
  }
}

/** The types in one subscriber's changed pages. */
export interface SubscriberChange {
  readonly client: string;
  readonly before: Set<string>;
  readonly after: Set<string>;
}

/** What has arrived of another member's pages. */
export class PagesCopy {
  /** The highest revision that the member has announced. */
  announced = 0;
  /** The revision up to which no page is missing. */
  revision = 0;
  /** Estimated memory. */
  bytes = 0;
  readonly #pages = new Map<number, PageFrame>();
  /** Pages that have overtaken a missing one. */
  readonly #ahead = new Map<number, PageFrame>();
  /** For each changed page, its version at the last `takeChanges`. */
  readonly #replaced = new Map<number, PageFrame | undefined>();

  get isComplete(): boolean {
    return this.revision >= this.announced;
  }

  get hasChanges(): boolean {
    return this.#replaced.size > 0;
  }

  /** Stores a page, unless that takes more than `room` further bytes. Then it returns false. */
  store(page: PageFrame, room: number): boolean {
    const known = this.#pages.get(page.number);
    if (page.revision <= this.revision) return true;
    if (known && page.revision < known.revision) return true;
    const growth = bytesOf(page) - (known ? bytesOf(known) : 0);
    if (growth > room) return false;
    this.bytes += growth;
    if (!this.#replaced.has(page.number)) {
      this.#replaced.set(page.number, known);
    }
    this.#pages.set(page.number, page);
    this.#ahead.set(page.number, page);
    if (page.previous <= this.revision) this.#advance();
    return true;
  }

  /** Makes the next `takeChanges` include the pages that haven't changed. */
  touchAll(): void {
    for (const number of this.#pages.keys()) {
      if (!this.#replaced.has(number)) this.#replaced.set(number, undefined);
    }
  }

  /** The changes since the last call, by the subscriber's session. */
  takeChanges(): ReadonlyMap<number, SubscriberChange> {
    const changes = new Map<number, SubscriberChange>();
    const note = (page: PageFrame, side: "before" | "after"): void => {
      const change = getOrInsert(changes, page.subscriber, () => ({
        client: page.client,
        before: new Set<string>(),
        after: new Set<string>(),
      }));
      for (const type of page.types) change[side].add(type);
    };
    for (const [number, before] of this.#replaced) {
      if (before) note(before, "before");
      note(this.#pages.get(number)!, "after");
    }
    this.#replaced.clear();
    return changes;
  }

  #advance(): void {
    const ahead = [...this.#ahead.values()]
      .sort((one, other) => one.previous - other.previous);
    for (const { number, previous, revision } of ahead) {
      if (previous > this.revision) return;
      this.revision = Math.max(this.revision, revision);
      this.#ahead.delete(number);
    }
  }
}

function frameOf(pages: readonly Page[], index: number): PageFrame {
  const { number, revision, subscriber, client, types } = pages[index]!;
  return {
    kind: "page",
    number,
    revision,
    previous: pages[index - 1]?.revision ?? 0,
    hasMore: index + 1 < pages.length,
    subscriber,
    client,
    types: [...types],
  };
}

function bytesOf({ client, types }: PageFrame): number {
  return [client, ...types]
    .reduce((sum, text) => sum + entryBytes + text.length, 0);
}
