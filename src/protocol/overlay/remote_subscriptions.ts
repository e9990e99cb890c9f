/**
 * Subscriptions reported by other nodes.
 *
 * The row with the newer heartbeat wins. Heartbeats of one subscription always use its origin's clock, so clocks may
 * differ between nodes. Any different heartbeat from the origin itself also wins, since its clock may have been set
 * back.
 *
 * @module
 */
import type { DigestSubscription } from "../../wire/gossiperl/digests.ts";
import { SetMap } from "../general/set_map.ts";

export interface SubscriptionSettings {
  /** Our own name, the origin of subscriptions on this host. */
  readonly memberName: string;
  /** Age at which an unconfirmed subscription of another node ends, in ms. */
  readonly staleMs: number;
  /** Age at which it ends even while its member is silent, in ms: how long events are kept for the member. */
  readonly keptMs: number;
  /** Maximum number of subscriptions, for our own and for others' separately. */
  readonly subscriptionsMax: number;
}

/** Why a subscription is refused. */
export type SubscriptionRefusal =
  /** Nodes don't share subscriptions to built-in events. */
  | "built_in"
  /** A name is empty or too long, or the heartbeat is invalid. */
  | "bad_row"
  /** No member has this name. */
  | "unknown_member"
  /** It ended recently, and this row is not newer. */
  | "ended"
  /** The overlay has `subscriptions_max` subscriptions. */
  | "subscriptions_full";

interface Held {
  row: DigestSubscription;
  /** When we last received a newer row, in ms of our own clock. */
  updatedAtMs: number;
  /** When its member was last silent, in ms. */
  silentAtMs: number;
}

/** How long to remember that a subscription ended, in multiples of `staleMs`. Nodes repeat old rows for less time. */
const endedAges = 10;

export class RemoteSubscriptions {
  #settings: SubscriptionSettings;
  /** Keys of subscriptions by member and by origin. */
  readonly #keysOf = new SetMap<string>();
  readonly #held = new Map<string, Held>();
  /** Ended subscriptions, the oldest first. */
  readonly #ended = new Map<string, Held>();
  /** For each event type, the members and their number of origins. */
  readonly #members = new Map<string, Map<string, number>>();

  constructor(settings: SubscriptionSettings) {
    this.#settings = settings;
  }

  reconfigure(settings: SubscriptionSettings): void {
    this.#settings = settings;
  }

  get size(): number {
    return this.#held.size;
  }

  /**
   * Adds or updates a subscription from a row that `reporter` sent. Ignores older rows. Returns why a row is refused.
   */
  take(
    row: DigestSubscription,
    reporter: string,
    nowMs: number,
  ): SubscriptionRefusal | undefined {
    const key = keyOf(row);
    const held = this.#held.get(key);
    if (held) {
      if (!isUpdate(row, held.row, reporter)) return undefined;
      held.row = row;
      held.updatedAtMs = nowMs;
      return undefined;
    }
    const ended = this.#ended.get(key);
    if (ended && !isUpdate(row, ended.row, reporter)) return "ended";
    if (this.#held.size >= this.#settings.subscriptionsMax) {
      return "subscriptions_full";
    }
    this.#ended.delete(key);
    this.#held.set(key, { row, updatedAtMs: nowMs, silentAtMs: -Infinity });
    this.#count(row, 1);
    return undefined;
  }

  /** Ends stale subscriptions and returns them. Time doesn't count while a member is silent, since it can't confirm. */
  sweep(
    nowMs: number,
    isSilent: (member: string) => boolean,
  ): readonly DigestSubscription[] {
    const { staleMs, keptMs } = this.#settings;
    for (const [key, { updatedAtMs }] of this.#ended) {
      if (nowMs - updatedAtMs < endedAges * staleMs) break;
      this.#ended.delete(key);
    }
    return this.#end(nowMs, (held) => {
      if (isSilent(held.row.memberName)) held.silentAtMs = nowMs;
      const ageMs = nowMs - held.updatedAtMs;
      if (ageMs < staleMs) return false;
      return ageMs >= keptMs || nowMs - held.silentAtMs >= staleMs;
    });
  }

  /** Ends all subscriptions of a member. */
  endOf(member: string, nowMs: number): void {
    this.#end(nowMs, () => true, this.#keysOf.get(member));
  }

  /** Members that subscribe to an event type. */
  membersFor(eventType: string): readonly string[] {
    return [...this.#members.get(eventType)?.keys() ?? []];
  }

  has(eventType: string, member: string): boolean {
    return this.#members.get(eventType)?.has(member) ?? false;
  }

  all(): readonly DigestSubscription[] {
    return [...this.#held.values()].map(({ row }) => row);
  }

  #end(
    nowMs: number,
    isOver: (held: Held) => boolean,
    keys: Iterable<string> = this.#held.keys(),
  ): readonly DigestSubscription[] {
    const over = Array.from(keys, (key) => [key, this.#held.get(key)!] as const)
      .filter(([, held]) => isOver(held));
    for (const [key, { row }] of over) {
      this.#held.delete(key);
      this.#count(row, -1);
      this.#ended.delete(key);
      this.#ended.set(key, { row, updatedAtMs: nowMs, silentAtMs: nowMs });
    }
    this.#forgetBeyond(this.#settings.subscriptionsMax);
    return over.map(([, { row }]) => row);
  }

  #forgetBeyond(most: number): void {
    for (const key of this.#ended.keys()) {
      if (this.#ended.size <= most) return;
      this.#ended.delete(key);
    }
  }

  #count(row: DigestSubscription, by: number): void {
    const { eventType, memberName, origin } = row;
    for (const name of [memberName, origin]) {
      if (by > 0) this.#keysOf.add(name, keyOf(row));
      else this.#keysOf.delete(name, keyOf(row));
    }
    const members = this.#members.get(eventType) ?? new Map<string, number>();
    const count = (members.get(memberName) ?? 0) + by;
    if (count > 0) members.set(memberName, count);
    else members.delete(memberName);
    if (members.size > 0) this.#members.set(eventType, members);
    else this.#members.delete(eventType);
  }
}

function isUpdate(
  row: DigestSubscription,
  before: DigestSubscription,
  reporter: string,
): boolean {
  return reporter === row.origin
    ? row.heartbeat !== before.heartbeat
    : row.heartbeat > before.heartbeat;
}

/** Newlines separate the names safely: names can't contain control characters. */
export function keyOf(
  { eventType, memberName, origin }: DigestSubscription,
): string {
  return `${eventType}\n${memberName}\n${origin}`;
}
