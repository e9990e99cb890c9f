/**
 * Rate limits for each sender, an address and port.
 *
 * They limit three kinds of work per second: opening datagrams, acknowledging copies of known envelopes, and merging
 * lists. Everything beyond costs one table lookup; it is dropped and counted. The sender's copies are acknowledged
 * again in the next second, so that it eventually stops repeating them.
 *
 * @module
 */
import { AgeMap } from "../general/age_map.ts";

/** Work that has a limit. */
export type LimitedKind = "datagrams" | "copies" | "lists";

/** Maximum work per sender and second. */
export const senderLimits: Readonly<Record<LimitedKind, number>> = {
  /** Datagrams opened. A busy publisher stays below this. */
  datagrams: 8_192,
  /** Copies of known envelopes acknowledged. */
  copies: 256,
  /** Member and subscription lists merged. A real gossiperl node repeats its lists for each digest it receives. */
  lists: 8,
};

/** Number of senders counted separately. All others share one account. */
export const sendersMax = 4_096;

/** A sender that exceeded a limit within the last minute. */
export interface RateLimitReport {
  /** Its address and port. */
  readonly sender: string;
  /** How much was dropped. */
  readonly shed: Readonly<Record<LimitedKind, number>>;
}

interface Account {
  /** The second that `spent` counts. */
  second: number;
  readonly spent: Record<LimitedKind, number>;
  /** Dropped since the last report. */
  readonly shed: Record<LimitedKind, number>;
}

/** The shared account of senders without their own. */
const otherSenders = "other senders";

/** Time between two reports, in ms. */
const reportedEveryMs = 60_000;

/** Changes in place, since every datagram uses it. */
export class RateLimits {
  readonly #accounts = new Map<string, Account>();
  #reportedAtMs: number | undefined;

  /** Number of accounts. */
  get size(): number {
    return this.#accounts.size;
  }

  /** Whether a sender has exceeded a limit since the last report. */
  get hasReports(): boolean {
    return this.#accounts.values().some(({ shed }) =>
      shed.datagrams + shed.copies > 0
    );
  }

  /** Counts one unit of work. Returns false if the sender has exceeded its limit: then drop the message. */
  allows(sender: string, kind: LimitedKind, nowMs: number): boolean {
    const account = this.#account(sender, Math.floor(nowMs / 1_000));
    if (account.spent[kind] >= senderLimits[kind]) {
      account.shed[kind]++;
      return false;
    }
    account.spent[kind]++;
    return true;
  }

  /**
   * Once a minute, returns the senders that exceeded a limit, and resets the counts. Dropped lists alone are not
   * reported.
   */
  take(nowMs: number): readonly RateLimitReport[] {
    this.#reportedAtMs ??= nowMs;
    if (nowMs - this.#reportedAtMs < reportedEveryMs) return [];
    this.#reportedAtMs = nowMs;
    const reports: RateLimitReport[] = [];
    const second = Math.floor(nowMs / 1_000);
    for (const [sender, { second: last, shed }] of this.#accounts) {
      if (shed.datagrams + shed.copies > 0) {
        reports.push({ sender, shed: { ...shed } });
      }
      shed.datagrams = shed.copies = shed.lists = 0;
      if (last < second - 1) this.#accounts.delete(sender);
    }
    return reports;
  }

  #account(sender: string, second: number): Account {
    const isNew = !this.#accounts.has(sender);
    const isFull = this.#accounts.size >= sendersMax;
    const name = isNew && isFull ? otherSenders : sender;
    let account = this.#accounts.get(name);
    if (!account) {
      const none = { datagrams: 0, copies: 0, lists: 0 };
      account = { second, spent: { ...none }, shed: { ...none } };
      this.#accounts.set(name, account);
    }
    if (account.second !== second) {
      account.second = second;
      account.spent.datagrams = account.spent.copies = account.spent.lists = 0;
    }
    return account;
  }
}

/** Ids remembered: twice what the busiest sender can cause in a second. */
const oncePerSecondIdsMax = 16_384;

/** Allows each id once a second. */
export class OncePerSecond {
  /** When each id was last allowed, in ms. */
  readonly #allowedAtMs = new AgeMap<number>(oncePerSecondIdsMax);

  /** Returns false if the same id was allowed within the last second. */
  allows(id: string, nowMs: number): boolean {
    if (nowMs - (this.#allowedAtMs.get(id) ?? -Infinity) < 1_000) return false;
    this.#allowedAtMs.set(id, nowMs);
    return true;
  }
}
