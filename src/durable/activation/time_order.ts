/**
 * Decides which of an actor's timers and items must wait, so that they go in the order of their times.
 *
 * An inbox event or a fetched signal has the time of its sending, and any other item that of its arrival. Inbox events keep
 * their order, and so do the other items. A call that follows an `enqueue` has no time until that event has been read.
 *
 * @module
 */
import { isPromiseLogic } from "../../statecharts/run.ts";
import type { Timer } from "../../statecharts/timers.ts";
import type { LoadedActor } from "../actor/loaded_actor.ts";
import type { InboxItem, Item, MessageItem, Turn } from "../actor/turn.ts";
import { MISSED_MS } from "../format/codes.ts";
import { isRead, isStop } from "../format/message.ts";
import type { Mailbox } from "./mailbox.ts";

/** The longest delay of a tick, in ms. A timer that was set so recently fires without a read of the inbox. */
const TICK_MS = 1_000;

/** By how much the clocks of two senders may differ, in ms. */
const SKEW_MS = 1_000;

/** The part of its limit from which a state can't wait for the end of a backlog to be flushed. */
const FILL_MAX = 1 / 8;

/** The time of a call whose `enqueue` has yet to be found in the inbox. */
export const AFTER_INBOX = Infinity;

/** What an order is based on. `none` lets timers and items pass each other, and `memory` lets them pass the inbox. */
export type Basis = "inbox" | "memory" | "none";

export class TimeOrder {
  readonly #mailbox: Mailbox;
  /** The latest read of the inbox: when it began, and the calls that waited for it then. */
  #read = { atMs: -Infinity, calls: [] as readonly Item[] };
  /** Events that were stored before this time have been read. */
  #readUntilMs = -Infinity;
  /** The highest number of an inbox event that has been read. */
  #lastNumber = -Infinity;
  /** When the latest read that has found the end of the inbox began. Unlike `#readUntilMs`, a search doesn't set it. */
  #endReadMs = -Infinity;
  /** Whether the latest page of the inbox was full. */
  #isBacklog = false;
  /** In the present turn, later timers and later items wait. */
  #timersUntilMs = Infinity;
  #itemsUntilMs = Infinity;
  /** The time of the oldest event of a backlog, in the present turn. */
  #backlogSinceMs = Infinity;
  /** Set while timers from before this time have yet to fire. */
  #missedUntilMs: number | undefined;
  /** By sender, the `followsMs` of a call that had to pass its event. The sender forgets that with the answer. */
  #passed: Map<string, number> | undefined;

  constructor(mailbox: Mailbox) {
    this.#mailbox = mailbox;
  }

  /** Whether a call or a timer can't go on until the inbox has been read. */
  needsInbox(loaded: LoadedActor, wallMs: number): boolean {
    return this.#mailbox.waiting.some(followsInbox) ||
      this.#unreadTimerMs(loaded, wallMs) < Infinity;
  }

  /** When a sender has enqueued an event that may still wait, although it has had an answer since. */
  passedBy(from: string): number | undefined {
    return this.#passed?.get(from);
  }

  /** Whether a timer was missed since the latest read began, so that the next one must fetch the signals of children too. */
  hasMissed({ deadlineMs }: LoadedActor, wallMs: number): boolean {
    return deadlineMs > this.#read.atMs && deadlineMs < wallMs - MISSED_MS;
  }

  beginRead(atMs: number): void {
    this.#read = { atMs, calls: this.#mailbox.waiting.filter(followsInbox) };
  }

  /** Adds a page of the inbox to the mailbox, and behind it the calls whose events can't be on a later page. */
  endRead(page: readonly InboxItem[], isFull: boolean, wallMs: number): void {
    // A new event was stored after the previous read, whatever its sender's clock says. A slow clock would otherwise put all its events ahead of a timer.
    // An occurrence has the time of its schedule.
    const sinceMs = this.#endReadMs - SKEW_MS;
    const events = timed(
      page.map((item) =>
        item.number > this.#lastNumber && item.atMs! < sinceMs &&
          !("isOccurrence" in item.message && item.message.isOccurrence)
          ? { ...item, atMs: sinceMs }
          : item
      ),
      wallMs,
    );
    this.#lastNumber = Math.max(
      this.#lastNumber,
      page.at(-1)?.number ?? -Infinity,
    );
    for (const event of events) this.#mailbox.add(event);
    this.#isBacklog = isFull;
    if (!isFull) this.#readUntilMs = this.#endReadMs = this.#read.atMs;
    // If pages never stop being full, only their times show that the event is past.
    const firstMs = Math.min(...events.map(({ atMs }) => atMs ?? Infinity));
    const calls = new Set(this.#read.calls);
    this.#read = { ...this.#read, calls: [] };
    const followers = this.#letGo(
      Math.max(this.#read.atMs, ...events.map(({ atMs }) => atMs ?? 0)),
      (call) =>
        calls.has(call) && (!isFull || call.followsMs! + SKEW_MS < firstMs),
    );
    for (const { batch } of followers) this.#passed?.delete(batch.from);
  }

  /** The latest read has ended a search: all events that were stored before it must wait. */
  endSearch(): void {
    const { atMs, calls } = this.#read, waited = new Set(calls);
    this.#readUntilMs = atMs;
    this.skipInbox(atMs, (call) => waited.has(call));
  }

  /** Removes the inbox events from the mailbox, to read them again. Returns whether there were any. */
  dropInbox(): boolean {
    const mailbox = this.#mailbox;
    if (mailbox.remove("inbox_event").length === 0) return false;
    const calls = mailbox.remove("message", (call) => "followsMs" in call);
    for (const call of calls) mailbox.add({ ...call, atMs: AFTER_INBOX });
    return true;
  }

  /** Lets calls go ahead of the inbox, whose next event the actor can't take. */
  skipInbox(
    wallMs: number,
    isWanted: (call: Item) => boolean = () => true,
  ): void {
    for (const { batch, followsMs } of this.#letGo(wallMs, isWanted)) {
      (this.#passed ??= new Map()).set(batch.from, followsMs!);
    }
  }

  /** Decides what waits in the next turn. `fill` is the length of the state, as a part of its limit. */
  plan(loaded: LoadedActor, basis: Basis, wallMs: number, fill: number): void {
    this.#timersUntilMs = this.#itemsUntilMs = this.#backlogSinceMs = Infinity;
    const { deadlineMs } = loaded, { waiting } = this.#mailbox;
    if (basis === "none" || deadlineMs > wallMs) return;
    const firstMs = (isStored: boolean): number | undefined =>
      waiting.find((item) =>
        isFromInbox(item) === isStored && Number.isFinite(item.atMs)
      )?.atMs;
    const storedMs = firstMs(true);
    const unreadMs = storedMs === undefined && basis === "inbox"
      ? this.#unreadTimerMs(loaded, wallMs) - 1
      : Infinity;
    this.#itemsUntilMs = deadlineMs;
    this.#timersUntilMs = Math.min(
      storedMs ?? unreadMs,
      firstMs(false) ?? Infinity,
    );
    if (!this.#isBacklog) return;
    this.#backlogSinceMs = storedMs ?? Infinity;
    // A promise and its result wait for the timer. If they would empty the state, the backlog would overflow it first.
    if (fill > FILL_MAX && awaitsPromise(loaded)) {
      this.#timersUntilMs = firstMs(false) ?? Infinity;
    }
  }

  /** Ticks, and timers that were set during a backlog, take turns with it. Otherwise flushes and calls would wait for all of it. */
  timerWaits({ dueAtMs, setAtMs = -Infinity }: Timer): boolean {
    const sinceMs = this.#backlogSinceMs;
    const takesTurns = sinceMs < Infinity &&
      (setAtMs > sinceMs || dueAtMs - setAtMs <= TICK_MS);
    return dueAtMs > this.#timersUntilMs && !takesTurns;
  }

  /** The waiting items that the present turn may take. */
  get items(): readonly Item[] {
    const { waiting } = this.#mailbox, untilMs = this.#itemsUntilMs;
    if (untilMs === Infinity && !waiting.some(followsInbox)) return waiting;
    const isStopped = { stored: false, other: false };
    const stoppedSenders = new Set<string>();
    return waiting.filter((item) => {
      if (item.atMs === undefined) return true;
      if (followsInbox(item)) return false;
      const queue = isFromInbox(item) ? "stored" : "other";
      if (!(isStopped[queue] ||= item.atMs > untilMs)) return true;
      if (item.type !== "message") return false;
      // A read changes nothing, and the timer may wait for a long backlog.
      const { message, batch: { from } } = item;
      const passes = this.#isBacklog && isRead(message) &&
        !("followsMs" in item) && !stoppedSenders.has(from);
      if (!passes) stoppedSenders.add(from);
      return passes;
    });
  }

  /**
   * Whether timers that an outage has missed have yet to fire. They may cancel any promise, so none starts before that. Once
   * they have fired, the answer is no, even if a slow store has made others late.
   */
  isCatchingUp({ deadlineMs }: LoadedActor, wallMs: number): boolean {
    const untilMs = this.#missedUntilMs ?? wallMs - MISSED_MS;
    this.#missedUntilMs = deadlineMs < untilMs ? untilMs : undefined;
    return deadlineMs < untilMs;
  }

  /** Whether a turn has started a child whose parent has stopped it in the same batch, as after a missed timer. */
  isStoppedAtOnce(turn: Turn | undefined): boolean {
    const start = turn?.items.find((item) =>
      item.type === "message" && item.message.control === "signal" &&
      item.message.signal === "start"
    );
    return start?.type === "message" &&
      this.#mailbox.waiting.some((item) =>
        item.type === "message" && item.batch === start.batch &&
        isStop(item.message)
      );
  }

  /** The time of the first timer that is due, and before which an unread event may have been sent. */
  #unreadTimerMs(loaded: LoadedActor, wallMs: number): number {
    if (loaded.deadlineMs > wallMs) return Infinity;
    return loaded.heldIfAny!.timers.due(wallMs).find((
      { dueAtMs, setAtMs = -Infinity },
    ) => dueAtMs > this.#readUntilMs && setAtMs < wallMs - TICK_MS)
      ?.dueAtMs ?? Infinity;
  }

  /** Gives calls that wait for the inbox a time, and moves them behind all items. */
  #letGo(
    atMs: number,
    isWanted: (call: MessageItem & Item) => boolean,
  ): readonly MessageItem[] {
    const mailbox = this.#mailbox;
    const calls = mailbox.remove(
      "message",
      (call) => followsInbox(call) && isWanted(call),
    );
    for (const call of calls) mailbox.add({ ...call, atMs });
    return calls;
  }
}

/** Gives each event of a page a time up to now, and moves missed occurrences of schedules ahead of later events. */
function timed(page: readonly InboxItem[], wallMs: number): InboxItem[] {
  const events: InboxItem[] = [];
  page.forEach((item, at) => {
    if (item.message.control !== undefined) return void events.push(item);
    // Releases up to 0.13.0 have stored no time, and neither do programs that insert rows themselves.
    const sentMs = item.atMs ??
      page.slice(at).find(({ atMs }) => atMs !== undefined)?.atMs;
    const atMs = Math.min(sentMs ?? wallMs, wallMs);
    const place = item.message.isOccurrence
      ? events.findIndex((event) => (event.atMs ?? 0) > atMs)
      : -1;
    events.splice(place < 0 ? at : place, 0, { ...item, atMs });
  });
  return events;
}

function awaitsPromise({ heldIfAny }: LoadedActor): boolean {
  return heldIfAny!.work.values().some(({ logic }) => isPromiseLogic(logic));
}

function isFromInbox({ type }: Item): boolean {
  return type === "inbox_event";
}

function followsInbox({ atMs }: Item): boolean {
  return atMs === AFTER_INBOX;
}
