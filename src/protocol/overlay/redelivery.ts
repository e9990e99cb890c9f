/**
 * Resends envelopes until each recipient has acknowledged them, and keeps them for members that are unreachable.
 *
 * A delivery ends with an acknowledgement or is dropped: it took too long, the member unsubscribed, or there was no
 * room. `takeDropped` reports every dropped delivery. Senders share the room, and redelivery alternates between them.
 *
 * @module
 */
import { getOrInsert } from "../../wire/built_ins.ts";
import {
  decodeEnvelope,
  type Envelope,
} from "../../wire/gossiperl/envelope.ts";
import { AgeMap } from "../general/age_map.ts";
import { FairShares } from "../general/fair_shares.ts";
import { SetMap } from "../general/set_map.ts";

export interface RedeliverySettings {
  /** Time between two attempts, in ms. */
  readonly everyMs: number;
  /** Maximum number of attempts after the first delivery. 0 means no limit. */
  readonly attemptsMax: number;
  /** Age at which an envelope is dropped, in ms. 0 means never. */
  readonly ageMsMax: number;
  /** Whether a member is reachable. Unreachable members get no attempts. By default, all members are reachable. */
  readonly isReachable?: (member: string) => boolean;
}

/** An envelope to send now. */
export interface Attempt extends Pick<Envelope, "id" | "bytes"> {
  /** Members that have not acknowledged it. */
  readonly members: readonly string[];
}

/** Why a delivery was dropped. */
export type DropReason =
  /** Not acknowledged within `ageMsMax`. */
  | "expired"
  /** Not acknowledged after `attemptsMax` attempts. */
  | "too_many_attempts"
  /** Removed to make room for newer envelopes. */
  | "queue_full"
  /** The member unsubscribed. */
  | "unsubscribed"
  /** The member reads only envelopes, and the event doesn't fit into one. */
  | "too_large"
  | "no_subscriber"
  /** The overlay or its node stopped. */
  | "stopped";

/** An envelope that some members may not have received. */
export interface Dropped extends Pick<Envelope, "id" | "payloadType"> {
  readonly members: readonly string[];
  readonly reason: DropReason;
}

/** Total size of pending envelopes in bytes. Enough for 16,000 small ones from one sender. */
export const pendingBytesMax = 32 * 1_024 * 1_024;

/** Time that members have to acknowledge an envelope before it may be removed for newer ones, in ms. */
const answerMsMax = 5_000;

/** Time within which a member that has an envelope from somebody else passes it on to this node, in ms. */
const copyMsMax = 1_000;

/** Most deliveries that `heldBack` returns. A closing socket has no time for many more, and a full queue would drop the goodbye. */
const lastRelaysMax = 1_000;

/** Rounds of redelivery without any acknowledgement after which a member counts as deaf. */
const deafRounds = 4;

/** Estimated size of a pending envelope without its own bytes. */
const envelopeBytes = 1_024;

/** Estimated size for each recipient of a pending envelope. */
const memberBytes = 64;

interface Pending extends Omit<Envelope, "payload"> {
  readonly sender: string;
  /** In bytes. */
  readonly size: number;
  readonly sinceMs: number;
  /** Attempts after the first delivery. */
  attempts: number;
  dueAtMs: number;
  readonly waiting: Set<string>;
  /** Members that got no first delivery, because they probably have the envelope from somebody else. */
  heldFrom?: readonly string[];
}

/** Pending envelopes. */
export class Redelivery {
  /** Envelopes that were sent again. */
  retransmissions = 0;
  #settings: RedeliverySettings;
  readonly #pending = new Map<string, Pending>();
  /** By sender, the oldest envelope first. */
  readonly #queues = new Map<string, AgeMap<Pending>>();
  /** Ids of pending envelopes by subscription. See `subscriptionOf`. */
  readonly #bySubscription = new SetMap<string>();
  readonly #shares = new FairShares(pendingBytesMax);
  #dropped: Dropped[] = [];
  /** For members that have acknowledged nothing since a redelivery: when that was, and when they got the latest, in ms. */
  readonly #unanswered = new Map<
    string,
    { sinceMs: number; latestMs: number }
  >();

  constructor(settings: RedeliverySettings) {
    this.#settings = settings;
  }

  /** Applies changed settings. Attempts that are already scheduled keep their time. */
  reconfigure(settings: RedeliverySettings): void {
    this.#settings = settings;
  }

  /** Number of pending envelopes. */
  get size(): number {
    return this.#pending.size;
  }

  /**
   * Tracks an envelope that is about to be sent to `members`.
   *
   * @returns False without room. Then refuse the envelope.
   */
  await(
    envelope: Omit<Envelope, "payload">,
    members: readonly string[],
    nowMs: number,
    sender = "",
  ): boolean {
    if (members.length === 0 || this.#pending.has(envelope.id)) return true;
    const size = sizeOf(envelope.bytes, members);
    if (!this.makeRoom(sender, nowMs, size)) return false;
    this.keep(envelope, members, nowMs, sender);
    return true;
  }

  /** Like `await`, but even without room. A stream can't refuse single events, so it calls `makeRoom` for each segment. */
  keep(
    { id, payloadType, bytes }: Omit<Envelope, "payload">,
    members: readonly string[],
    nowMs: number,
    sender = "",
  ): void {
    if (this.#pending.has(id)) return;
    const size = sizeOf(bytes, members);
    this.#shares.charge(sender, size);
    const pending: Pending = {
      id,
      payloadType,
      bytes,
      sender,
      size,
      sinceMs: nowMs,
      attempts: 0,
      dueAtMs: nowMs + this.#settings.everyMs,
      waiting: new Set(members),
    };
    this.#pending.set(id, pending);
    getOrInsert(this.#queues, sender, () => new AgeMap())
      .set(id, pending);
    for (const member of members) {
      this.#bySubscription.add(subscriptionOf(payloadType, member), id);
    }
  }

  /** Records that a pending envelope's first delivery leaves out these members. */
  holdBack(id: string, members: readonly string[]): void {
    this.#pending.get(id)!.heldFrom ??= members;
  }

  /** The latest deliveries that have been held back for at least `copyMsMax`, and are still unacknowledged. */
  heldBack(nowMs: number): readonly Attempt[] {
    return [...this.#pending.values()]
      .filter(({ attempts }) => attempts === 0)
      .filter(({ sinceMs }) => nowMs - sinceMs >= copyMsMax)
      .flatMap(({ id, bytes, waiting, heldFrom = [] }) =>
        heldFrom.filter((name) => waiting.has(name))
          .map((name) => ({ id, bytes, members: [name] }))
      )
      .slice(-lastRelaysMax);
  }

  /** Records an acknowledgement. Returns whether the member's delivery was pending. */
  settle(id: string, member: string): boolean {
    this.#unanswered.delete(member);
    const pending = this.#pending.get(id);
    return pending !== undefined && this.#release(pending, member);
  }

  has(id: string): boolean {
    return this.#pending.has(id);
  }

  /** The members that have not acknowledged envelopes of this period. */
  awaited(fromMs: number, untilMs: number): readonly string[] {
    const members = new Set<string>();
    for (const { sinceMs, waiting } of this.#pending.values()) {
      if (sinceMs < fromMs || sinceMs > untilMs) continue;
      for (const member of waiting) members.add(member);
    }
    return [...members];
  }

  /** Whether a reachable member has yet to acknowledge envelopes of this period. */
  expectsAcks(fromMs: number, untilMs: number): boolean {
    const { isReachable = () => true } = this.#settings;
    return this.awaited(fromMs, untilMs).some(isReachable);
  }

  /** Removes pending deliveries to a member without a report, and returns their events. */
  take(
    member: string,
    isTaken: (envelope: Omit<Envelope, "payload">) => boolean,
  ): { event: Envelope; atMs: number }[] {
    return [...this.#pending.values()].flatMap((pending) => {
      if (!pending.waiting.has(member) || !isTaken(pending)) return [];
      const decoded = decodeEnvelope(pending.bytes);
      if (!decoded.ok) return [];
      this.#release(pending, member);
      return [{ event: decoded.value, atMs: pending.sinceMs }];
    });
  }

  /** Drops pending deliveries to a member that unsubscribed. */
  endOfSubscription(eventType: string, member: string): void {
    const subscription = subscriptionOf(eventType, member);
    for (const id of [...this.#bySubscription.get(subscription)]) {
      this.#drop(this.#pending.get(id)!, "unsubscribed", [member]);
    }
  }

  /** Drops all pending envelopes. */
  end(): void {
    for (const pending of [...this.#pending.values()]) {
      this.#drop(pending, "stopped");
    }
  }

  /** Drops envelopes that exceeded their age or number of attempts. */
  expire(nowMs: number): void {
    for (const pending of [...this.#pending.values()]) {
      const reason = this.#overdue(pending, nowMs);
      if (reason) this.#drop(pending, reason);
    }
  }

  /** Returns up to `sliceMax` envelopes to resend now, and schedules their next attempts. Drops expired ones first. */
  due(nowMs: number, sliceMax: number): readonly Attempt[] {
    this.expire(nowMs);
    const attempts: Attempt[] = [];
    // Takes one envelope from each sender in turn.
    let turns = [...this.#queues.values()]
      .map((queue) => this.#dueIn(queue, nowMs));
    while (turns.length > 0 && attempts.length < sliceMax) {
      turns = turns.filter((turn) => {
        const { value } = attempts.length < sliceMax ? turn.next() : {};
        if (value) attempts.push(value);
        return value !== undefined;
      });
    }
    this.retransmissions += attempts.length;
    return attempts;
  }

  /** Returns the deliveries dropped since the last call. */
  takeDropped(): readonly Dropped[] {
    const dropped = this.#dropped;
    if (dropped.length > 0) this.#dropped = [];
    return dropped;
  }

  *#dueIn(queue: AgeMap<Pending>, nowMs: number): Generator<Attempt> {
    const { everyMs, isReachable = () => true } = this.#settings;
    for (const pending of queue.values()) {
      if (pending.dueAtMs > nowMs) continue;
      const reachable = [...pending.waiting].filter(isReachable);
      if (reachable.length === 0) continue;
      pending.attempts++;
      pending.dueAtMs = nowMs + everyMs;
      const members = reachable.filter((name) => this.#admits(name, nowMs));
      if (members.length === 0) continue;
      yield { id: pending.id, bytes: pending.bytes, members };
    }
  }

  /** A member that has ignored several rounds of redelivery gets one envelope in each, until it acknowledges something. */
  #admits(member: string, nowMs: number): boolean {
    const { everyMs } = this.#settings;
    const fresh = { sinceMs: nowMs, latestMs: nowMs };
    const times = getOrInsert(this.#unanswered, member, () => fresh);
    const isDeaf = nowMs - times.sinceMs >= deafRounds * everyMs;
    if (isDeaf && nowMs - times.latestMs < everyMs) return false;
    times.latestMs = nowMs;
    return true;
  }

  #overdue(
    { attempts, dueAtMs, sinceMs }: Pending,
    nowMs: number,
  ): DropReason | undefined {
    const { attemptsMax, ageMsMax } = this.#settings;
    if (ageMsMax > 0 && nowMs - sinceMs >= ageMsMax) return "expired";
    const isSpent = attemptsMax > 0 && attempts >= attemptsMax;
    return isSpent && nowMs >= dueAtMs ? "too_many_attempts" : undefined;
  }

  /**
   * Removes the sender's oldest envelopes until there is room. If it has none, removes those of the busiest sender.
   * Keeps envelopes that recipients may still acknowledge in time.
   */
  makeRoom(sender: string, nowMs: number, size = 0): boolean {
    while (!this.#shares.allows(sender, size)) {
      const queue = this.#queues.get(sender) ?? this.#longestQueue();
      const [, oldest] = queue?.oldest() ?? [];
      if (!oldest || nowMs - oldest.sinceMs < answerMsMax) return false;
      this.#drop(oldest, "queue_full");
    }
    return true;
  }

  #longestQueue(): AgeMap<Pending> | undefined {
    let longest: AgeMap<Pending> | undefined;
    for (const queue of this.#queues.values()) {
      if (queue.size > (longest?.size ?? 0)) longest = queue;
    }
    return longest;
  }

  #drop(
    pending: Pending,
    reason: DropReason,
    members: readonly string[] = [...pending.waiting],
  ): void {
    const { id, payloadType } = pending;
    this.#dropped.push({ id, payloadType, members, reason });
    for (const member of members) this.#release(pending, member);
  }

  #release(pending: Pending, member: string): boolean {
    if (!pending.waiting.delete(member)) return false;
    const { id, payloadType, sender, size } = pending;
    this.#bySubscription.delete(subscriptionOf(payloadType, member), id);
    if (pending.waiting.size > 0) return true;
    this.#pending.delete(id);
    if (this.#pending.size === 0) this.#unanswered.clear();
    this.#shares.release(sender, size);
    const queue = this.#queues.get(sender);
    queue?.delete(id);
    if (queue?.size === 0) this.#queues.delete(sender);
    return true;
  }
}

function sizeOf(bytes: Uint8Array, members: readonly string[]): number {
  return envelopeBytes + bytes.length + memberBytes * members.length;
}

/** Newlines separate the two safely: neither may contain control characters. */
function subscriptionOf(eventType: string, member: string): string {
  return `${eventType}\n${member}`;
}
