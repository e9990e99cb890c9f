/**
 * A bounded history of events, streamed to readers as server-sent events. A reader that
 * reconnects resumes after the last event it received.
 *
 * All readers share one history, and each reads at its own speed. A `gap` event tells a slow reader how many events it
 * missed, and one that resumes from another history that it missed some.
 *
 * @module
 */
import type { EventStream } from "../../api/event_stream.ts";
import type { NodeEvent } from "../../api/events.ts";
import {
  aliveText,
  eventStream,
  eventText,
  keepAliveMs,
} from "../../inspector/server/event_stream.ts";
import { inTime } from "../../ports/in_time.ts";
import type { Clock, Random } from "../../ports/world.ts";
import { FairSlots } from "../../protocol/general/fair_slots.ts";
import { Problem } from "../../protocol/problem_document.ts";
import type { Principal } from "../access/credentials.ts";

/** Open streams for a node. */
export const readersMax = 256;

/** Open streams for one user or token. */
export const readersPerUserMax = 128;

/** Most events sent in one chunk. */
const chunkEventsMax = 64;

export interface Kept {
  /** Must not contain a line break. */
  readonly type: string;
}

export interface HistoryParts {
  readonly clock: Clock;
  /** Creates the ids of histories. */
  readonly random: Random;
  readonly readers: Readers;
}

interface HistoryKeeping<Event extends Kept> {
  /** Total weight kept. When exceeded, the oldest events go, but never the latest. */
  readonly weightMax: number;
  readonly weigh: (event: Event) => number;
  readonly toJson: (event: Event) => object;
  /** Called when the last reader has left. */
  readonly onIdle?: () => void;
}

/** Where a reader wants its stream to begin. */
export interface Resumption {
  readonly lastId: string | null;
  /** An `EventSource` can't read response headers, so it needs its first id in the stream. */
  readonly isEventSource: boolean;
}

interface OpenStream {
  readonly reader: Principal;
  /** Number of the last event that it may send. Infinite until it is dismissed. */
  last: number;
  /** Ends its wait for the next event. */
  wake?: () => void;
}

export type EventFilter = (event: NodeEvent) => boolean;

/** Events kept: a few minutes of a busy node. */
export const historyMax = 4_096;

/** Limits the open streams of a node and shares them among its users. */
export class Readers {
  readonly #slots = new FairSlots({
    total: readersMax,
    perUser: readersPerUserMax,
  });

  /**
   * Takes a place for a stream and returns a function that frees it. `end` must end the stream, because another user may
   * need the place.
   *
   * @throws {Problem} 503 if there is no place.
   */
  enter(reader: Principal, end: () => void): () => void {
    const isSuperuser = reader.kind === "superuser";
    const leave = this.#slots.take(JSON.stringify(reader), end, isSuperuser);
    if (leave) return leave;
    throw new Problem(
      503,
      `Too many event streams are open: at most ${readersPerUserMax} for each user or token, and ${readersMax} in all`,
      { headers: { "retry-after": "10" } },
    );
  }
}

export class History<Event extends Kept> {
  readonly #parts: HistoryParts;
  readonly #keeping: HistoryKeeping<Event>;
  /** Distinguishes the event ids of this history from those of others. */
  #epoch: string | undefined;
  /** By number, starting at 1, oldest first. */
  readonly #kept = new Map<number, Event>();
  /** Numbers of the oldest and the latest event. */
  #first = 1;
  #last = 0;
  #weight = 0;
  readonly #open = new Set<OpenStream>();
  #hasEnded = false;

  constructor(parts: HistoryParts, keeping: HistoryKeeping<Event>) {
    this.#parts = parts;
    this.#keeping = keeping;
  }

  /** Adds an event and wakes all readers. */
  keep(event: Event): void {
    const { weigh, weightMax } = this.#keeping;
    this.#kept.set(++this.#last, event);
    this.#weight += weigh(event);
    while (this.#weight > weightMax && this.#first < this.#last) {
      this.#weight -= weigh(this.#kept.get(this.#first)!);
      this.#kept.delete(this.#first++);
    }
    this.#wake();
  }

  /** Ends the open streams of all or some readers after they have sent the events so far. Readers may reconnect. */
  dismiss(isMeant: (reader: Principal) => boolean = () => true): void {
    for (const open of this.#open) {
      if (isMeant(open.reader)) open.last = Math.min(open.last, this.#last);
    }
    this.#wake();
  }

  /** Ends all streams after they have sent all events. */
  end(): void {
    this.#hasEnded = true;
    this.#wake();
  }

  /**
   * Streams the events after `from.lastId` if it is known, otherwise new ones. `warnings` come first, as comments.
   *
   * @throws {Problem} 503 if there are too many readers.
   */
  stream(
    reader: Principal,
    from: Resumption,
    wants: (event: Event) => boolean,
    warnings: readonly string[] = [],
  ): Response {
    const leave = this.#parts.readers.enter(reader, () => over());
    const open: OpenStream = { reader, last: Infinity };
    const over = (): void => {
      if (!this.#open.delete(open)) return;
      leave();
      open.wake?.();
      if (this.#open.size === 0) this.#keeping.onIdle?.();
    };
    this.#open.add(open);
    this.#epoch ??= this.#parts.random.bytes(4).toHex();
    const start = this.#placeOf(from);
    start.text += warnings.map((text) => `: warning: ${text}\n\n`).join("");
    return eventStream(this.#texts(start, wants, open), over, {
      // A reader that is disconnected before its first event has no other id to resume from.
      "last-event-id": `${this.#epoch}-${start.place}`,
    });
  }

  #wake(): void {
    for (const { wake } of this.#open) wake?.();
  }

  /** Yields the events after `place`, several at a time, with `text` before them. */
  async *#texts(
    { place, text }: { place: number; text: string },
    wants: (event: Event) => boolean,
    open: OpenStream,
  ): AsyncGenerator<string, void> {
    const { clock } = this.#parts;
    for (let sentAtMs = clock.nowMs(); this.#open.has(open); text = "") {
      if (place < open.last && place + 1 < this.#first) {
        text += eventText("gap", { missed: this.#first - 1 - place });
        place = this.#first - 1;
      }
      const last = Math.min(this.#last, open.last);
      for (let sent = 0; place < last && sent < chunkEventsMax;) {
        const event = this.#kept.get(++place)!;
        if (!wants(event)) continue;
        sent++;
        text += `id: ${this.#epoch}-${place}\n` +
          eventText(event.type, this.#keeping.toJson(event));
      }
      if (text === "" && (this.#hasEnded || open.last !== Infinity)) return;
      // Events that the reader doesn't want wake it too, and must not delay the comment.
      const leftMs = sentAtMs + keepAliveMs - clock.nowMs();
      if (text === "" && leftMs > 0) {
        await inTime(clock, leftMs, new Promise<void>((it) => open.wake = it));
      } else {
        yield text || aliveText;
        sentAtMs = clock.nowMs();
      }
    }
  }

  /** Finds the last event that a reader has received, and the text to send first. */
  #placeOf(
    { lastId, isEventSource }: Resumption,
  ): { place: number; text: string } {
    const start = isEventSource
      ? `id: ${this.#epoch}-${this.#last}-start\n\n`
      : "";
    if (lastId === null) return { place: this.#last, text: start };
    const [, epoch, number, isStart] =
      /^([0-9a-f]{8})-(\d+)(-start)?$/.exec(lastId) ?? [];
    const place = Number(number);
    if (epoch === this.#epoch && place <= this.#last) {
      return { place, text: "" };
    }
    // The id is from another history, before a restart for example, so it is unknown how many events the reader missed.
    const gap = eventText("gap", { missed: null });
    // This reader has asked only for new events, and those in this history may be older than its first request.
    if (isStart) return { place: this.#last, text: gap + start };
    return { place: 0, text: epoch === undefined ? "" : gap };
  }
}

/** Keeps the latest events from now on, until `end` is called. */
export class EventHistory extends History<NodeEvent> {
  readonly #unsubscribe: () => void;

  constructor(events: EventStream<NodeEvent>, parts: HistoryParts) {
    super(parts, {
      weightMax: historyMax,
      weigh: () => 1,
      toJson: (event) => event,
    });
    this.#unsubscribe = events.listen((event) => {
      this.keep(event);
      if (event.type !== "overlay_stopped") return;
      // Its token has ended, and the next overlay of this name may be someone else's.
      this.dismiss((reader) =>
        reader.kind === "overlay" && reader.overlay === event.overlay
      );
    });
  }

  override end(): void {
    this.#unsubscribe();
    super.end();
  }
}
