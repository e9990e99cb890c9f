/**
 * A store as a node uses it: for one actor at a time, in grouped queries, of which only a few run at once.
 *
 * @module
 */
import type {
  Commit,
  Coordination,
  Head,
  InboxEntry,
  Letter,
  Receipt,
} from "../../ports/coordination.ts";
import type { Append, DurableStore, StoredActor } from "../../ports/store.ts";
import { underWay } from "./append_rows.ts";
import { ByConnections, type Connections } from "./legacy/by_connections.ts";
import { groupAppends } from "./grouped_appends.ts";
import { groupReads } from "./grouped_reads.ts";
import { StoreHealth } from "./health.ts";

/** Events read from an inbox at once. */
export const INBOX_PAGE = 256;

/** Characters from which on a state is written apart from small ones, which would wait for it. */
const LARGE = 16_384;

/** Preparing a group of large states blocks the node, so such groups are small. */
const largeLimits = { appendsMax: 64, stateLengthMax: 1_000_000 };

/** How long the inbox of an actor that can't take events is left alone, in ms. */
const POSTPONED_MS = 30_000;

export type Loaded = StoredActor & { readonly head: Head };

export type Committed = Append & { readonly commit: Commit };

export class StoreAccess {
  readonly store: DurableStore;
  readonly coordination: Coordination;
  readonly health: StoreHealth = new StoreHealth();
  readonly head: (id: string) => Promise<Head | undefined>;
  /** Leaves the inbox of an actor out of the polls for a while. */
  readonly postpone: (id: string) => Promise<void>;
  /** Called after each write of appends. */
  onWrite: (() => void) | undefined;
  /** Counts the writes whose outcome is unknown. */
  failedWrites = 0;
  readonly #adapter: ByConnections | undefined;
  readonly #receipt: (
    key: readonly [string, string],
  ) => Promise<Receipt | undefined>;
  readonly #inbox: (id: string) => Promise<readonly InboxEntry[]>;
  readonly #relay: (letter: Letter) => Promise<void>;
  readonly #lanes: Record<
    "asked" | "own" | "large",
    (append: Append) => Promise<boolean>
  >;

  constructor(
    store: DurableStore,
    connections: Connections,
    wallMs: () => number,
  ) {
    this.store = store;
    if (!store.renewLease) {
      this.#adapter = new ByConnections(store, connections);
    }
    const shared = this.coordination = this.#adapter ?? store as Coordination;
    this.head = groupReads((ids) => shared.readHeads(ids));
    this.postpone = groupReads((ids) =>
      shared.postponeInboxes(ids, wallMs() + POSTPONED_MS)
    );
    this.#receipt = groupReads((keys) => shared.readReceipts(keys));
    this.#inbox = groupReads((ids) => shared.readInboxes(ids, INBOX_PAGE));
    this.#relay = groupReads((letters) => shared.relayLetters(letters));
    const writer = { append: (batch: readonly Append[]) => this.#write(batch) };
    const fast = { ...writer, appendsOverlap: store.appendsOverlap === true };
    const asked = groupAppends(fast);
    // A store without coordination may rely on getting one append at a time.
    this.#lanes = this.#adapter ? { asked, own: asked, large: asked } : {
      asked,
      own: groupAppends(fast),
      large: groupAppends(writer, largeLimits),
    };
  }

  /** Whether the store has leases, inboxes and receipts. */
  get isCoordinated(): boolean {
    return this.#adapter === undefined;
  }

  async load(id: string): Promise<Loaded | undefined> {
    const stored = await this.store.load(id);
    if (!stored) return undefined;
    // A subclass may have left it out. If it is newer than the state, the next append is rejected.
    const head = this.#adapter?.headOf(id, stored) ?? stored.head ??
      await this.head(id);
    if (head) return { ...stored, head };
    throw new Error(`The store has a state of ${id}, but no row with this id`);
  }

  /**
   * Resolves to whether the store accepted the append, and rejects if that is unknown. Appends for which a caller waits
   * (`isAsked`) don't queue behind others.
   */
  append(append: Committed, isAsked: boolean): Promise<boolean> {
    const isLarge = append.state.length > LARGE && !append.commit.keepsState;
    const write = this.#lanes[isLarge ? "large" : isAsked ? "asked" : "own"];
    if (this.#adapter) {
      const { commit: _, ...plain } = append;
      return write(plain);
    }
    return this.store.sealText
      ? this.#sealed(append).then(write)
      : write(append);
  }

  async #sealed(append: Committed): Promise<Committed> {
    const { commit } = append;
    const sent = commit.sent &&
      await Promise.all(commit.sent.map((each) => this.#seal(each)));
    const receipts = commit.receipts &&
      await Promise.all(commit.receipts.map((each) => this.#seal(each)));
    return { ...append, commit: { ...commit, sent, receipts } };
  }

  /** Whether `stored` results from this append. A repeated append is rejected if the first attempt got through. */
  isResultOf(stored: Loaded, append: Committed): boolean {
    if (!this.#adapter) return stored.head.stamp === append.commit.stamp;
    return stored.seq === append.seq + 1 && stored.writer === append.writer &&
      stored.state === append.state;
  }

  /** Rejects if the store takes no appends at all. */
  async probe(): Promise<void> {
    await this.#write([]);
  }

  async receipt(id: string, key: string): Promise<Receipt | undefined> {
    const receipt = await this.#receipt([id, key]);
    return receipt?.body
      ? { ...receipt, body: await this.unseal(receipt.body) }
      : receipt;
  }

  async inbox(id: string): Promise<readonly InboxEntry[]> {
    const entries = await this.#inbox(id);
    return await Promise.all(
      entries.map(async ({ number, body }) => ({
        number,
        body: await this.unseal(body),
      })),
    );
  }

  async relay(letter: Letter): Promise<void> {
    await this.#relay(await this.#seal(letter));
  }

  unseal(text: string): string | Promise<string> {
    return this.store.unsealText?.(text) ?? text;
  }

  async #seal<Entry extends { readonly body: string | null }>(
    entry: Entry,
  ): Promise<Entry> {
    if (entry.body === null || !this.store.sealText) return entry;
    return { ...entry, body: await this.store.sealText(entry.body) };
  }

  /** Only an empty batch shows that the store fails, and not one of the rows. */
  async #write(batch: readonly Append[]): Promise<readonly boolean[]> {
    underWay.add(batch);
    try {
      // A store without coordination need not take an empty batch. This append can't be accepted.
      const accepted = await this.store.append(
        batch.length === 0 && this.#adapter ? [outdated] : batch,
      );
      if (this.health.fails("append")) this.health.succeeded("append");
      return accepted;
    } catch (error) {
      this.failedWrites++;
      if (batch.length === 0) this.health.failed("append", error);
      throw error;
    } finally {
      underWay.delete(batch);
      this.onWrite?.();
    }
  }
}

const outdated: Append = {
  id: "rookery/probe",
  seq: 1,
  state: "{}",
  status: "deleted",
  value: "",
  dueAtMs: null,
  writer: "",
  steps: [],
};
