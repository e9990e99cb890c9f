/**
 * The subscriptions of our clients, of this process, and of other nodes.
 *
 * We confirm our own every round. Those of other nodes end when no newer row has arrived for some time, measured by our
 * own clock, since clocks may differ by hours. Ended subscriptions are remembered for a while, so that nodes which
 * repeat each other's rows can't revive them. When a member leaves, its subscriptions end.
 *
 * @module
 */
import type { DigestSubscription } from "../../wire/gossiperl/digests.ts";
import { SetMap } from "../general/set_map.ts";
import { secondsOf } from "./ack_rows.ts";
import { isBuiltIn, isEventType } from "./events.ts";
import { isMemberName } from "./member.ts";
import { wants } from "./patterns.ts";
import {
  RemoteSubscriptions,
  type SubscriptionRefusal,
  type SubscriptionSettings,
} from "./remote_subscriptions.ts";

/** The subscribers of an event type. */
export interface Subscribers {
  /** Names of clients on this host. */
  readonly local: readonly string[];
  /** Whether this process subscribes. */
  readonly isHere: boolean;
  /** Names of other nodes. */
  readonly remote: readonly string[];
}

export class Subscriptions {
  /** Receives each type that gets its first subscriber here, or loses its last. */
  onChange: (eventType: string, isSubscribed: boolean) => void = () => {};
  #settings: SubscriptionSettings;
  /** For each event type, the clients, and how many subscriptions this process has under our own name. */
  readonly #ours = new Map<string, Map<string, number>>();
  /** Event types by client. */
  readonly #typesOf = new SetMap<string>();
  readonly #others: RemoteSubscriptions;
  #oursCount = 0;
  /** When we last confirmed our own subscriptions, in s of the wall clock. */
  #confirmed = 0;

  constructor(settings: SubscriptionSettings) {
    this.#settings = settings;
    this.#others = new RemoteSubscriptions(settings);
  }

  reconfigure(settings: SubscriptionSettings): void {
    this.#settings = settings;
    this.#others.reconfigure(settings);
  }

  get size(): number {
    return this.#oursCount + this.#others.size;
  }

  /**
   * Subscribes a client, or this process if `subscriber` is our own name. Only this process may subscribe to a type
   * several times. `dateMs` comes from `wallMs`.
   */
  subscribe(
    eventType: string,
    subscriber: string,
    dateMs: number,
  ): SubscriptionRefusal | undefined {
    if (!isEventType(eventType)) return "bad_row";
    const known = this.#ours.get(eventType);
    const times = known?.get(subscriber) ?? 0;
    const isFull = this.#oursCount >= this.#settings.subscriptionsMax;
    if (times === 0 && isFull) return "subscriptions_full";
    if (times === 0) this.#oursCount++;
    const subscribers = known ?? new Map<string, number>();
    subscribers.set(subscriber, this.#isUs(subscriber) ? times + 1 : 1);
    this.#ours.set(eventType, subscribers);
    this.#typesOf.add(subscriber, eventType);
    this.#confirmed = Math.max(this.#confirmed, secondsOf(dateMs));
    if (!known) this.onChange(eventType, true);
    return undefined;
  }

  /** Removes one subscription. Returns true if the subscriber has no other one for this type. */
  unsubscribe(eventType: string, subscriber: string): boolean {
    const subscribers = this.#ours.get(eventType);
    const times = subscribers?.get(subscriber);
    if (!subscribers || times === undefined) return false;
    if (times > 1) {
      subscribers.set(subscriber, times - 1);
      return false;
    }
    subscribers.delete(subscriber);
    if (subscribers.size === 0) this.#ours.delete(eventType);
    this.#typesOf.delete(subscriber, eventType);
    this.#oursCount--;
    if (subscribers.size === 0) this.onChange(eventType, false);
    return true;
  }

  /** Confirms our own subscriptions. Call it once a round. `dateMs` comes from `wallMs`. */
  confirm(dateMs: number): void {
    this.#confirmed = secondsOf(dateMs);
  }

  /** Merges rows that `reporter` sent, except those about unknown members. Returns the number of refused rows by reason. */
  merge(
    reporter: string,
    rows: readonly DigestSubscription[],
    isRemoteMember: (name: string) => boolean,
    nowMs: number,
  ): ReadonlyMap<SubscriptionRefusal, number> {
    const refused = new Map<SubscriptionRefusal, number>();
    for (const row of rows) {
      // Other nodes repeat our own subscriptions. Ours are always up to date.
      if (this.#isUs(row.origin) || this.#isUs(row.memberName)) continue;
      const refusal = this.#refusalOf(row, isRemoteMember) ??
        this.#others.take(row, reporter, nowMs);
      if (refusal) refused.set(refusal, (refused.get(refusal) ?? 0) + 1);
    }
    return refused;
  }

  /** Ends stale subscriptions and returns them. */
  sweep(
    nowMs: number,
    isSilent: (member: string) => boolean = () => false,
  ): readonly DigestSubscription[] {
    return this.#others.sweep(nowMs, isSilent);
  }

  /** Ends all subscriptions of a member, including those it reported for others. */
  endOf(member: string, nowMs: number): void {
    const types = this.#isUs(member) ? [] : [...this.#typesOf.get(member)];
    for (const eventType of types) this.unsubscribe(eventType, member);
    this.#others.endOf(member, nowMs);
  }

  subscribersOf(eventType: string): Subscribers {
    const here = this.#ours.get(eventType);
    const { memberName } = this.#settings;
    const own = this.#typesOf.get(memberName);
    return {
      local: [...here?.keys() ?? []].filter((name) => name !== memberName),
      isHere: own.size > 0 && wants(own, eventType),
      remote: isBuiltIn(eventType) ? [] : this.#others.membersFor(eventType),
    };
  }

  isSubscribed(eventType: string, member: string): boolean {
    return (this.#ours.get(eventType)?.has(member) ?? false) ||
      this.#others.has(eventType, member);
  }

  /** All subscriptions, with the names of our clients. */
  all(): readonly DigestSubscription[] {
    const ours = [...this.#ours].flatMap(([eventType, subscribers]) =>
      [...subscribers.keys()].map((name) => this.#row(eventType, name))
    );
    return [...ours, ...this.#others.all()];
  }

  /**
   * The rows for another node, our own first. They have our own name instead of our clients' names, because we forward
   * events to our clients.
   */
  shareable(requester?: string): readonly DigestSubscription[] {
    const { memberName } = this.#settings;
    const ours = [...this.#ours.keys()]
      .filter((eventType) => !isBuiltIn(eventType))
      .map((eventType) => this.#row(eventType, memberName));
    const others = this.#others.all().filter(({ origin }) =>
      origin !== requester
    );
    return [...ours, ...others];
  }

  #row(eventType: string, memberName: string): DigestSubscription {
    const { memberName: origin } = this.#settings;
    return { eventType, memberName, origin, heartbeat: this.#confirmed };
  }

  #isUs(name: string): boolean {
    return name === this.#settings.memberName;
  }

  #refusalOf(
    { eventType, memberName, origin, heartbeat }: DigestSubscription,
    isRemoteMember: (name: string) => boolean,
  ): SubscriptionRefusal | undefined {
    const isRow = [eventType, memberName, origin].every(isMemberName) &&
      Number.isSafeInteger(heartbeat) && heartbeat >= 0;
    if (!isRow) return "bad_row";
    if (isBuiltIn(eventType)) return "built_in";
    return isRemoteMember(memberName) ? undefined : "unknown_member";
  }
}
