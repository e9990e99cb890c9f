/**
 * The row of one actor in the store, as its activation knows it. If the store fails, the call is repeated, and not the work
 * that led to it.
 *
 * @module
 */
import type { InboxEntry, Receipt } from "../../ports/coordination.ts";
import type { Pauses } from "../caller/pauses.ts";
import { TryAgain } from "../format/message.ts";
import { isOutside, keyOf, takeIn, type Wanted } from "../format/receipts.ts";
import type { Bookkeeping } from "../format/record.ts";
import { DataRefused } from "../store/append_rows.ts";
import type { Committed, Loaded } from "../store/store_access.ts";
import type { ActivationHost } from "./activation_host.ts";

/** Time between two attempts, in ms. It doubles each time, up to the maximum. */
const RETRY_MS = 20, RETRY_MS_MAX = 5_000;

/** The activation of the row. */
export interface RowUser {
  /** Whether it must outlast failed reads, since work runs. */
  readonly isHeld: boolean;
  readonly isAbandoned: boolean;
  /** The store has failed. Callers should learn why, instead of waiting. */
  stalled(error: TryAgain): void;
}

export class ActorRow {
  readonly #id: string;
  readonly #host: ActivationHost;
  readonly #user: RowUser;
  #stored: Loaded | undefined;
  /** The latest append, as long as `stored` results from it. */
  #written: Committed | undefined;
  /** The receipts that were read for this state, by key. */
  readonly #recalled = new Map<string, readonly [Wanted, Receipt]>();
  /** Set while a call waits for its next attempt. */
  failure: TryAgain | undefined;
  /** Pauses of `backOff` since the actor last had nothing to do. */
  refusals = 0;
  #backOff: { end(): void } | undefined;

  constructor(id: string, host: ActivationHost, user: RowUser) {
    this.#id = id;
    this.#host = host;
    this.#user = user;
  }

  get stored(): Loaded | undefined {
    return this.#stored;
  }

  get seq(): number {
    return this.#stored?.seq ?? 0;
  }

  get holder(): string | undefined {
    return this.#stored?.head.holder ?? undefined;
  }

  async load(): Promise<void> {
    this.#stored = await this.#read(() => this.#host.access.load(this.#id));
    this.#written = undefined;
    this.#recalled.clear();
  }

  /** Whether nobody else has written to it. */
  async isCurrent(): Promise<boolean> {
    const head = await this.#read(() => this.#host.access.head(this.#id));
    return (head?.seq ?? 0) === this.seq;
  }

  inbox(): Promise<readonly InboxEntry[]> {
    return this.#read(() => this.#host.access.inbox(this.#id));
  }

  postponeInbox(): Promise<void> {
    return this.#read(() => this.#host.access.postpone(this.#id));
  }

  /** Adds the receipts that `books` lack. */
  async receipts(
    books: Bookkeeping,
    wanted: readonly Wanted[],
  ): Promise<void> {
    const byKey = new Map(
      wanted.filter((each) => isOutside(books, each)).map((
        each,
      ) => [keyOf(each), each]),
    );
    const written = new Map(
      this.#written?.commit.receipts?.map((receipt) => [receipt.key, receipt]),
    );
    const found: readonly (Receipt | undefined)[] = await this.#read(() =>
      Promise.all(
        [...byKey.keys()].map((key) =>
          written.get(key) ?? this.#host.access.receipt(this.#id, key)
        ),
      )
    );
    for (const receipt of found) {
      if (!receipt) continue;
      const each = byKey.get(receipt.key)!;
      this.#recalled.set(receipt.key, [each, receipt]);
      takeIn(books, each, receipt);
    }
  }

  /** Adds the receipts that were read so far to books that were restored from the same state. */
  recall(books: Bookkeeping): void {
    for (const [wanted, receipt] of this.#recalled.values()) {
      takeIn(books, wanted, receipt);
    }
  }

  /**
   * Returns whether the store has accepted the append. If not, `stored` is what it has instead.
   *
   * @param isAsked Whether a caller waits for it.
   * @throws {DataRefused} Only if `mayRefuse`.
   */
  async append(
    next: Committed,
    isAsked: boolean,
    mayRefuse = true,
  ): Promise<boolean> {
    const { access } = this.#host;
    const { seq, state, dueAtMs, writer, commit: { stamp, claims, lease } } =
      next;
    let holder = claims ? lease : null;
    const write = (): Promise<boolean> => access.append(next, isAsked);
    const isFinal = (error: unknown): boolean =>
      mayRefuse && error instanceof DataRefused;
    if (!await this.#repeat(write, isFinal)) {
      const stored = await this.#repeat(
        () => access.load(this.#id),
        () => false,
      );
      if (!stored || !access.isResultOf(stored, next)) {
        this.#stored = stored;
        this.#written = undefined;
        this.#recalled.clear();
        return false;
      }
      if (stored.head.holder !== lease) holder = null;
    }
    const head = { seq: seq + 1, stamp, holder, isLost: false };
    this.#stored = { seq: seq + 1, state, dueAtMs, writer, head };
    this.#written = next;
    this.#recalled.clear();
    return true;
  }

  /** Waits after the store has refused a step for which no caller waits. */
  async backOff(cause: DataRefused): Promise<void> {
    if (this.refusals === 0) this.#report(cause);
    this.failure = new TryAgain("The store failed", { cause });
    await (this.#backOff = this.#pause(this.refusals++)).over;
    this.endBackOff();
  }

  /** The store may well take another step. */
  endBackOff(): void {
    if (!this.#backOff) return;
    this.#backOff.end();
    this.#backOff = this.failure = undefined;
  }

  /** Ends the claim without a change of the state. */
  async release(): Promise<void> {
    if (!this.#written?.commit.claims) return;
    const commit = {
      lease: this.#host.lease,
      stamp: this.#host.stamp(),
      claims: false,
    };
    await this.append(
      { ...this.#written, seq: this.seq, steps: [], commit },
      false,
      false,
    );
  }

  async #read<Value>(call: () => Promise<Value>): Promise<Value> {
    if (this.#user.isHeld) return await this.#repeat(call, () => false);
    try {
      return await call();
    } catch (cause) {
      this.#report(cause);
      throw new TryAgain("The store failed", { cause });
    }
  }

  async #repeat<Value>(
    call: () => Promise<Value>,
    isFinal: (error: unknown) => boolean,
  ): Promise<Value> {
    for (let attempt = 0;; attempt++) {
      try {
        return await call();
      } catch (cause) {
        if (isFinal(cause)) throw cause;
        // One lost connection is no news.
        if (attempt === 1) this.#report(cause);
        const failure = this.failure = new TryAgain("The store failed", {
          cause,
        });
        this.#user.stalled(failure);
        await this.#pause(attempt).over;
        this.failure = undefined;
        if (this.#user.isAbandoned) throw failure;
      }
    }
  }

  #pause(attempt: number): ReturnType<Pauses["start"]> {
    return this.#host.pauses.start(
      Math.min(RETRY_MS * 2 ** attempt, RETRY_MS_MAX),
    );
  }

  #report(error: unknown): void {
    const { access, report, phase } = this.#host;
    if (!access.health.isFailing && phase !== "closed") {
      report(this.#id, { type: "store", error });
    }
  }
}
