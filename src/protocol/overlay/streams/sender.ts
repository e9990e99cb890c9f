/**
 * Sends events in order to any number of recipients, and keeps them until each has acknowledged them.
 *
 * The events of a turn form batches, which are cut into segments. Each recipient has a stream with its own sequence
 * numbers and window. Recipients that keep up share frames. Only segments that an acknowledgement proves lost are
 * retransmitted, so a silent recipient costs nothing but probes.
 *
 * @module
 */
import { getOrInsert } from "../../../wire/built_ins.ts";
import {
  BATCH_EVENTS_MAX,
  BatchWriter,
  type StreamEvent,
} from "../../../wire/gossiperl/batch.ts";
import type { AckFrame, DataFrame } from "../../../wire/gossiperl/frames.ts";
import {
  DATA_FRAME_BYTES,
  RECIPIENT_BYTES,
} from "../../../wire/gossiperl/trailer.ts";
import type { DropReason } from "../redelivery.ts";
import { gap, type QueuedSegment, Stream, type TakenEvent } from "./stream.ts";
import { timeoutMsMin } from "./window.ts";

export interface SenderHost {
  session(): number;
  /** The largest frame that fits into a packet. */
  frameBytesMax(): number;
  send(frame: DataFrame): void;
  dropped(event: StreamEvent, stream: Stream, reason: DropReason): void;
}

/** Recipients of one frame. */
const recipientsMax = 32;

/** The first segment of a batch has room for an event's type and id. */
const segmentBytesMin = 512;

/** Estimated memory for an event without its payload, and for a segment in one stream. */
const eventBytes = 512;
const slotBytes = 64;

/** Time that a recipient which answers has for an event before newer ones may replace it, in ms. */
const replaceAfterMs = 5_000;

/** Room made at once. Dropping one event for each new one would keep cutting off what is being sent. */
const freedBytes = 1_024 * 1_024;

/** Events that share a batch expire together, so they must be about equally old. */
const batchSpanMs = 500;

export class Sender {
  /** Segments that were sent again, in all streams. */
  retransmissions = 0;
  readonly #host: SenderHost;
  /** The streams that keep segments. */
  readonly #busy = new Set<Stream>();
  /** Segments that no recipient has been sent yet, by their number. */
  readonly #unsent = new Map<number, [QueuedSegment, readonly Stream[]]>();
  readonly #waits: { order: number; readonly done: () => void }[] = [];
  /** The open batch, and its recipients. */
  readonly #writer = new BatchWriter();
  readonly #masks = new Map<Stream, number>();
  #openedAtMs = 0;
  #batches = 0;
  #segments = 0;
  #gaps = 0;
  #bytes = 0;
  /** When the first frame was sent, from which timestamps count. */
  #startedAtMs = Infinity;
  #timestamp = 0;
  #blockedAtMs = Infinity;

  constructor(host: SenderHost) {
    this.#host = host;
  }

  /** Estimated memory of all kept events. */
  get bytes(): number {
    return this.#bytes;
  }

  get isIdle(): boolean {
    return this.#masks.size + this.#busy.size + this.#waits.length === 0;
  }

  /** Starts beyond the sequence numbers of all earlier streams, which the recipient may remember. */
  open(to: number): Stream {
    return new Stream(to, this.#segments + this.#gaps);
  }

  /** Whether there is room for an event, after dropping what absent or slow recipients have kept waiting. */
  makeRoom(bytesMax: number, nowMs: number): boolean {
    if (this.#bytes < bytesMax) return true;
    while (this.#bytes > bytesMax - freedBytes) {
      const stream = this.#furthestBehind(nowMs);
      if (!stream) break;
      this.#dropOldest(stream, "queue_full", nowMs);
    }
    return this.#bytes < bytesMax;
  }

  /** Queues an event that was published at `atMs`. */
  add(event: StreamEvent, streams: readonly Stream[], atMs: number): void {
    if (streams.length === 0) return;
    if (!this.#fits(event, streams, atMs)) this.#seal();
    if (this.#writer.count === 0) {
      this.#batches++;
      this.#openedAtMs = atMs;
    }
    const bit = 1 << this.#writer.count;
    this.#writer.add(event);
    for (const stream of streams) {
      this.#masks.set(stream, (this.#masks.get(stream) ?? 0) | bit);
    }
  }

  /** Queues earlier events. Callers of `whenSettled` wait for these too. */
  addEarlier(events: readonly TakenEvent[], stream: Stream): void {
    if (events.length === 0) return;
    for (const { event, atMs } of events) this.add(event, [stream], atMs);
    for (const wait of this.#waits) wait.order = this.#batches;
  }

  /** Tells a recipient that it may have missed events. */
  addGap(stream: Stream): void {
    if (stream.hasGap) return;
    this.#seal();
    this.#gaps++;
    stream.push(gap, 0);
    this.#busy.add(stream);
  }

  /** Removes a stream's events of these types, or all of them. */
  take(stream: Stream, types?: ReadonlySet<string>): readonly TakenEvent[] {
    this.#seal();
    return stream.take(types);
  }

  /** Calls `done` once all recipients that answer have acknowledged what was added so far. */
  whenSettled(done: () => void): void {
    this.#waits.push({ order: this.#batches, done });
  }

  /** The streams with unacknowledged events. */
  pending(): readonly Stream[] {
    this.#seal();
    return [...this.#busy].filter((stream) => stream.backlog() > 0);
  }

  /** Drops the events that are at least `ageMs` old. */
  expire(ageMs: number, reason: DropReason, nowMs: number): void {
    this.#seal();
    for (const stream of this.#busy) {
      while (stream.oldest && nowMs - stream.oldest.atMs >= ageMs) {
        this.#dropOldest(stream, reason, nowMs);
      }
    }
  }

  acknowledge(stream: Stream, ack: AckFrame, nowMs: number): void {
    if (ack.timestamp > this.#timestamp) return;
    const sentAtMs = this.#startedAtMs + ack.timestamp / 1_000;
    const lost = stream.acknowledge(ack, Math.max(0, nowMs - sentAtMs), nowMs);
    stream.retransmissions += lost.length;
    this.retransmissions += lost.length;
    for (const sequence of lost) {
      const again = { sequence, isLast: sequence === lost.at(-1) };
      this.#transmit([stream], false, nowMs, again);
    }
  }

  /** Sends what is due. Returns when to call it again, in ms. */
  run(nowMs: number): number {
    // While no recipient has room, later turns may fill the batch.
    for (const stream of this.#masks.keys()) {
      if (stream.hasRoom(nowMs) || this.#waits.length > 0) this.#seal();
    }
    this.#sendCopies(nowMs);
    const blockedUntilMs = this.#sendShared(nowMs);
    this.#sendCopies(nowMs);
    return Math.min(blockedUntilMs, this.#probe(nowMs));
  }

  /** Ends the waits of `whenSettled` that are over. Call it after `run`. */
  settle(nowMs: number): void {
    if (this.#waits.length === 0) return;
    let order = Infinity;
    for (const stream of this.#busy) {
      if (stream.isAbsent(nowMs)) continue;
      order = Math.min(order, stream.oldest?.order ?? Infinity);
    }
    while (this.#waits[0] && this.#waits[0].order < order) {
      this.#waits.shift()!.done();
    }
  }

  #segmentBytes(recipients: number): number {
    const head = DATA_FRAME_BYTES +
      RECIPIENT_BYTES * Math.min(recipients, recipientsMax);
    return Math.max(segmentBytesMin, this.#host.frameBytesMax() - head);
  }

  #fits(event: StreamEvent, streams: readonly Stream[], atMs: number): boolean {
    let recipients = this.#masks.size;
    for (const stream of streams) if (!this.#masks.has(stream)) recipients++;
    return this.#writer.count < BATCH_EVENTS_MAX &&
      Math.abs(atMs - this.#openedAtMs) < batchSpanMs &&
      this.#writer.bytesWith(event) <= this.#segmentBytes(recipients);
  }

  /** Cuts the open batch into segments, and appends them to the streams of its recipients. */
  #seal(): void {
    const { count } = this.#writer;
    if (count === 0) return;
    const bytes = this.#writer.finish();
    const streams = [...this.#masks.keys()];
    const size = this.#segmentBytes(streams.length);
    const slotsCost = slotBytes * Math.ceil(bytes.length / size);
    const cost = bytes.length + eventBytes * count;
    let holders = streams.length;
    this.#bytes += cost + slotsCost * holders;
    const release = (): void => {
      this.#bytes -= slotsCost + (--holders === 0 ? cost : 0);
    };
    const atMs = this.#openedAtMs;
    const batch = { order: this.#batches, atMs, bytes, release };
    const batchBytes = bytes.length;
    for (let offset = 0; offset < batchBytes; offset += size) {
      const body = bytes.subarray(offset, offset + size);
      const segment = { batch, batchBytes, offset, body, hasLeft: false };
      this.#unsent.set(this.#segments++, [segment, streams]);
      this.#masks.forEach((mask, stream) => stream.push(segment, mask));
    }
    for (const stream of streams) this.#busy.add(stream);
    this.#masks.clear();
  }

  /** Sends recipients that were left behind their own copies. */
  #sendCopies(nowMs: number): void {
    for (const stream of this.#busy) {
      while (stream.next?.hasLeft && stream.hasRoom(nowMs)) {
        this.#transmit([stream], false, nowMs);
      }
    }
  }

  /** Sends each new segment to all its recipients at once. Returns until when a full window blocks that, in ms. */
  #sendShared(nowMs: number): number {
    while (this.#unsent.size > 0) {
      const number = this.#segments - this.#unsent.size;
      const [segment, streams] = this.#unsent.get(number)!;
      const ready: Stream[] = [];
      const full: Stream[] = [];
      for (const stream of streams) {
        if (stream.next !== segment || stream.isAbsent(nowMs)) continue;
        (stream.hasRoom(nowMs) ? ready : full).push(stream);
      }
      const untilMs = full.length > 0 ? this.#waitFor(full, nowMs) : nowMs;
      if (nowMs < untilMs) return untilMs;
      this.#blockedAtMs = Infinity;
      this.#unsent.delete(number);
      segment.hasLeft = true;
      while (ready.length > 0) {
        this.#transmit(ready.splice(0, recipientsMax), true, nowMs);
      }
    }
    return Infinity;
  }

  /** Until when to wait for recipients with full windows, in ms. Others wait briefly, and not for much slower ones. */
  #waitFor(full: readonly Stream[], nowMs: number): number {
    const delayed = this.#busy.values()
      .find((stream) => stream.next && stream.hasRoom(nowMs));
    if (!delayed) return Infinity;
    const slowMs = 2 * delayed.window.roundTripMs + timeoutMsMin;
    if (full.every(({ window }) => window.roundTripMs > slowMs)) return nowMs;
    this.#blockedAtMs = Math.min(this.#blockedAtMs, nowMs);
    return this.#blockedAtMs + 2 * delayed.window.timeoutMs;
  }

  /** Sends the next segment of these streams, or retransmits one. */
  #transmit(
    streams: readonly Stream[],
    isShared: boolean,
    nowMs: number,
    again?: { readonly sequence: number; readonly isLast: boolean },
  ): void {
    const timestamp = this.#nextTimestamp(nowMs);
    const first = streams[0]!;
    const segment = again ? first.segmentAt(again.sequence) : first.next;
    const wantsAck = again?.isLast ||
      streams.some((stream) => stream.needsAck(timestamp));
    const recipients = streams.map((stream) =>
      stream.transmit(timestamp, isShared, nowMs, again?.sequence)
    );
    if (wantsAck) streams.forEach((each) => each.request(timestamp, nowMs));
    this.#host.send({
      kind: "data",
      from: this.#host.session(),
      timestamp,
      isShared,
      isUrgent: again !== undefined && first.isStuck,
      wantsAck,
      recipients,
      segment,
    });
  }

  /** Asks recipients what they have. Returns when the next probe is due, in ms. */
  #probe(nowMs: number): number {
    const due = new Map<"urgent" | "shared" | "direct", Stream[]>();
    for (const stream of this.#busy) {
      if (stream.isEmpty) this.#busy.delete(stream);
      else if (stream.probeAtMs <= nowMs) {
        // The first probe follows the segments, so that it can't overtake them.
        const path = stream.wasShared ? "shared" : "direct";
        getOrInsert(due, stream.isSilent ? "urgent" : path, () => [])
          .push(stream);
      }
    }
    for (const [path, streams] of due) {
      while (streams.length > 0) {
        const timestamp = this.#nextTimestamp(nowMs);
        this.#host.send({
          kind: "data",
          from: this.#host.session(),
          timestamp,
          isShared: path === "shared",
          isUrgent: path === "urgent",
          wantsAck: true,
          recipients: streams.splice(0, recipientsMax)
            .map((stream) => stream.probe(timestamp, nowMs)),
          segment: undefined,
        });
      }
    }
    let dueAtMs = Infinity;
    for (const each of this.#busy) dueAtMs = Math.min(dueAtMs, each.probeAtMs);
    return dueAtMs;
  }

  #nextTimestamp(nowMs: number): number {
    this.#startedAtMs = Math.min(this.#startedAtMs, nowMs);
    const now = Math.floor((nowMs - this.#startedAtMs) * 1_000);
    this.#timestamp = Math.max(this.#timestamp + 1, now);
    return this.#timestamp;
  }

  /** The stream with the oldest events that newer ones may replace. */
  #furthestBehind(nowMs: number): Stream | undefined {
    let found: Stream | undefined;
    for (const stream of this.#busy) {
      const { oldest } = stream;
      if (!oldest || oldest.order >= (found?.oldest?.order ?? Infinity)) {
        continue;
      }
      const ageMsMin = stream.isAbsent(nowMs) ? batchSpanMs : replaceAfterMs;
      if (nowMs - oldest.atMs >= ageMsMin) found = stream;
    }
    return found;
  }

  #dropOldest(stream: Stream, reason: DropReason, nowMs: number): void {
    for (const event of stream.dropOldest(nowMs)) {
      this.#host.dropped(event, stream, reason);
    }
  }
}
