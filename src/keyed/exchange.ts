/**
 * The one message between the hosts of a type: sends it whenever there is news for a host, and handles it.
 *
 * A host has at most one of them under way to each other host. Only the answer, or the end of the connection, says who has
 * the parcels.
 *
 * @module
 */
import type { KeyedCounters } from "../metrics/keyed_counters.ts";
import type { Clock } from "../ports/world.ts";
import {
  type Hosts,
  isSameStatus,
  type Listing,
  type OtherHost,
  type Status,
} from "../protocol/keyed/hosts.ts";
import type { Messaging } from "../protocol/messaging/messaging.ts";
import { type RequestOutcome, Subject } from "../protocol/messaging/outcome.ts";
import type { Pid } from "../wire/etf/mod.ts";
import { encodeValue } from "../wire/values/encode.ts";
import type { Copies } from "./copies.ts";
import type { Copy, Origin, Parcel } from "./copy.ts";
import type { Moves } from "./moves.ts";

/** Time between attempts, and between checks of copies that work, in ms. */
export const RETRY_MS = 20;

/** Limits of one message: characters of states, unless a single one has more, and wanted keys. */
const PARCEL_CHARS_MAX = 262_144, WANTED_MAX = 100;

export interface Sync {
  readonly type: "sync";
  /** The sender's node, and its id as a host. */
  readonly node: string;
  readonly from: string;
  readonly status: Status;
  readonly listing: Listing;
  /** Keys that the receiver has listed, and for which callers wait. */
  readonly wanted: readonly string[];
  readonly parcels: readonly Parcel[];
  /** The sender's wall clock, by which the timers in the parcels are due. */
  readonly wallMs: number;
}

/** The ids of the parcels that were accepted; null if the receiver doesn't know the sender or its earlier listings. */
export type SyncReply = readonly string[] | null;

/** The way to another host. */
interface Channel {
  readonly pid: Pid;
  /** The latest status that the other host has. */
  told: Status | undefined;
  isWaiting: boolean;
  /** After a failure, nothing is sent before this time. */
  resumesAtMs: number;
  readonly wanted: Set<string>;
}

export interface ExchangeParts {
  readonly node: string;
  readonly hosts: Hosts;
  readonly copies: Copies;
  readonly moves: Moves;
  readonly messaging: Messaging;
  readonly clock: Clock;
  readonly counters: KeyedCounters;
  /** Asks for a round within this time. */
  wake(ms: number): void;
}

export class Exchange {
  readonly #parts: ExchangeParts;
  readonly #channels = new Map<OtherHost, Channel>();
  #id = "";

  constructor(parts: ExchangeParts) {
    this.#parts = parts;
  }

  /** Whether all other hosts know that this one has stopped, and has no keys. */
  get isDone(): boolean {
    return this.#channels.values().every(({ told }) => told?.isDone);
  }

  /** Follows the directory, after `Hosts` has. */
  see(ownId: string, pids: ReadonlyMap<string, Pid>): void {
    const { hosts: { others }, moves } = this.#parts;
    // Under a new id, this host is a stranger to all others.
    if (ownId !== this.#id) this.#channels.clear();
    this.#id = ownId;
    for (const other of this.#channels.keys()) {
      if (others.get(other.node) !== other) this.#channels.delete(other);
    }
    for (const other of others.values()) {
      if (this.#channels.has(other)) continue;
      moves.to(other.node).relist();
      this.#channels.set(other, {
        pid: pids.get(other.node)!,
        told: undefined,
        isWaiting: false,
        resumesAtMs: -Infinity,
        wanted: new Set(),
      });
    }
  }

  /** Notes that a caller waits for a key which another host still has. */
  want(holder: OtherHost, id: string): void {
    const { wanted } = this.#channels.get(holder)!;
    if (wanted.size >= WANTED_MAX) return;
    wanted.add(id);
    this.#parts.wake(0);
  }

  /** Tells each host what it doesn't know yet. */
  tellAll(nowMs: number, isDone: boolean): void {
    for (const [other, channel] of this.#channels) {
      if (channel.isWaiting) continue;
      if (channel.resumesAtMs <= nowMs) this.#tell(other, channel, isDone);
      else this.#parts.wake(channel.resumesAtMs - nowMs);
    }
  }

  received(sync: Sync): SyncReply {
    const { hosts, moves, clock, wake } = this.#parts;
    const { node, from, status, listing, wanted, parcels } = sync;
    const other = hosts.others.get(node);
    if (other?.id !== from || !hosts.hear(other, status, listing)) return null;
    hosts.judge(clock.nowMs());
    moves.hurry(node, wanted);
    wake(0);
    const aheadMs = clock.wallMs() - sync.wallMs;
    return parcels.filter((parcel) => this.#accept(parcel, aheadMs, node))
      .map(({ id }) => id);
  }

  /** Of two copies, the older one stays. The owner alone decides. */
  #accept(parcel: Parcel, aheadMs: number, from: string): boolean {
    const { hosts, copies, counters, node } = this.#parts;
    const { id } = parcel, own = copies.get(id);
    if (!hosts.mayTake(id) || own?.state.type === "offered") return false;
    if (own) {
      const isKept = !isOlder(parcel, own);
      copies.report(id, "superseded", isKept ? from : node);
      if (isKept) return true;
      copies.remove(own);
    }
    counters.moves.add([copies.type.name, "in"]);
    copies.resume(parcel, parcel.moves + 1, aheadMs, from);
    return true;
  }

  #tell(other: OtherHost, channel: Channel, isDone: boolean): void {
    const { node, hosts, moves, messaging, clock } = this.#parts;
    const departures = moves.to(other.node), hasListed = departures.isListed;
    const listing = departures.nextListing();
    const isListed = departures.isListed && moves.isScanned;
    const status = hosts.statusFor(other, isListed, isDone);
    const offered = other.status?.isOpen ? nextParcels(departures.packed) : [];
    const wanted = [...channel.wanted];
    const isKnown = hasListed && offered.length + wanted.length === 0 &&
      channel.told && isSameStatus(status, channel.told);
    if (isKnown) return;
    channel.wanted.clear();
    const sync: Sync = {
      type: "sync",
      node,
      from: this.#id,
      status,
      listing,
      wanted,
      parcels: offered.map((copy) => copy.offer()),
      wallMs: clock.wallMs(),
    };
    const settle = (outcome: RequestOutcome): void => {
      channel.isWaiting = false;
      const reply = outcome.ok ? outcome.value as SyncReply : null;
      channel.told = reply ? status : undefined;
      if (!reply && this.#channels.get(other) === channel) departures.relist();
      const isSmooth = this.#settle(offered, outcome) && reply;
      if (!isSmooth) channel.resumesAtMs = clock.nowMs() + RETRY_MS;
      this.#parts.wake(0);
    };
    let content: string;
    try {
      content = encodeValue(sync);
    } catch (error) {
      return settle({ ok: false, code: "error", error });
    }
    channel.isWaiting = true;
    messaging.request(channel.pid, {
      subject: Subject.EVENT,
      content,
      deadlineMs: Infinity,
      isWork: false,
      settle,
    });
  }

  /** Returns whether all parcels are gone. */
  #settle(offered: readonly Copy[], outcome: RequestOutcome): boolean {
    const { copies, counters, node } = this.#parts;
    const accepted = new Set(outcome.ok ? outcome.value as SyncReply : []);
    const code = outcome.ok ? undefined : outcome.code;
    for (const copy of offered) {
      if (accepted.has(copy.id)) {
        copies.remove(copy, true);
        counters.moves.add([copies.type.name, "out"]);
      } else if (!outcome.ok && code === "error") {
        // The message is too large.
        copies.remove(copy);
        copies.report(copy.id, "unfit", node, outcome.error);
      } else copy.takeBack(!code || code === "noproc" || code === "busy");
    }
    return accepted.size === offered.length;
  }
}

function isOlder(one: Origin, other: Origin): boolean {
  return one.bornMs < other.bornMs ||
    one.bornMs === other.bornMs && one.moves > other.moves;
}

function nextParcels(packed: ReadonlySet<Copy>): readonly Copy[] {
  const next: Copy[] = [];
  let chars = 0;
  for (const copy of packed) {
    if (copy.state.type !== "packed") continue;
    chars += copy.state.parcel.state.length;
    if (chars > PARCEL_CHARS_MAX && next.length > 0) break;
    next.push(copy);
  }
  return next;
}
