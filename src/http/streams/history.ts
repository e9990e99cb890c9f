/**
 * A bounded history of events, streamed to readers as server-sent events (WHATWG HTML, section 9.2). A reader that
 * reconnects resumes after the last event it received.
 *
 * All readers share one history, and each reads at its own speed. A `gap` event tells a slow reader how many events it
 * missed, and one that resumes from another history that it missed some.
 *
 * @module
 */
import type { Clock, Random } from "../../ports/world.ts";
import { FairSlots } from "../../protocol/general/fair_slots.ts";
import { Problem } from "../../protocol/problem_document.ts";
import { hexOf } from "../../wire/built_ins.ts";
import type { Principal } from "../access/credentials.ts";

/** Open streams for a node. */
export const readersMax = 256;

/** Open streams for one user or token. */
export const readersPerUserMax = 128;

/** Interval of comments that keep an idle connection open, in ms. Proxies close it later than that. */
export const keepAliveMs = 15_000;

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

interface OpenStream {
  readonly reader: Principal;
  /** Number of the last event that it may send. Infinite until it is dismissed. */
  last: number;
}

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
  readonly #epoch: string;
  /** By number, starting at 1, oldest first. */
  readonly #kept = new Map<number, Event>();
  /** Number of the latest event. */
  #last = 0;
  #weight = 0;
  readonly #wakes = new Set<() => void>();
  readonly #open = new Set<OpenStream>();
  #hasEnded = false;

  constructor(parts: HistoryParts, keeping: HistoryKeeping<Event>) {
    this.#parts = parts;
    this.#keeping = keeping;
    this.#epoch = hexOf(parts.random.bytes(4));
  }

  /** Adds an event and wakes all readers. */
  keep(event: Event): void {
    const { weigh, weightMax } = this.#keeping;
    this.#kept.set(++this.#last, event);
    this.#weight += weigh(event);
    for (const [number, oldest] of this.#kept) {
      if (this.#weight <= weightMax || number === this.#last) break;
      this.#kept.delete(number);
      this.#weight -= weigh(oldest);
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
   * Streams the events after `lastId` if it is known, otherwise new ones. `warnings` come first, as comments.
   *
   * @throws {Problem} 503 if there are too many readers.
   */
  stream(
    reader: Principal,
    lastId: string | null,
    wants: (event: Event) => boolean,
    warnings: readonly string[] = [],
  ): Response {
    const leave = this.#parts.readers.enter(reader, () => over());
    const start = this.#placeOf(lastId);
    start.text += warnings.map((text) => `: warning: ${text}\n\n`).join("");
    const open: OpenStream = { reader, last: Infinity };
    const lines = this.#lines(start, wants, open);
    const encoder = new TextEncoder();
    let isOver = false;
    let wake = () => {};
    this.#open.add(open);
    const over = () => {
      if (isOver) return;
      isOver = true;
      this.#open.delete(open);
      leave();
      this.#wakes.delete(wake);
      wake();
      if (this.#open.size === 0) this.#keeping.onIdle?.();
    };
    const body = new ReadableStream<Uint8Array>({
      pull: async (controller) => {
        while (!isOver) {
          const text = lines();
          if (text !== "") {
            return controller.enqueue(encoder.encode(text));
          }
          if (this.#hasEnded || open.last !== Infinity) break;
          const isQuiet = await this.#wait((awake) => wake = awake);
          if (isQuiet && !isOver) {
            return controller.enqueue(encoder.encode(": alive\n\n"));
          }
        }
        over();
        try {
          controller.close();
        } catch {
          // The reader has closed it already.
        }
      },
      cancel: over,
    }, { highWaterMark: 0 });
    const headers = {
      "content-type": "text/event-stream",
      // Otherwise nginx holds events back until its buffer is full.
      "x-accel-buffering": "no",
      // A reader that is disconnected before its first event has no other id to resume from.
      "last-event-id": `${this.#epoch}-${start.place}`,
    };
    return new Response(body, { headers });
  }

  #wake(): void {
    for (const wake of this.#wakes) wake();
  }

  /** Returns a function that returns the next events as text, empty if there are none. */
  #lines(
    { place, text }: { place: number; text: string },
    wants: (event: Event) => boolean,
    open: OpenStream,
  ): () => string {
    return () => {
      const first = this.#last - this.#kept.size + 1;
      if (place < open.last && place + 1 < first) {
        text += gap(first - 1 - place);
        place = first - 1;
      }
      let sent = 0;
      while (place < Math.min(this.#last, open.last) && sent < chunkEventsMax) {
        place++;
        const event = this.#kept.get(place)!;
        if (!wants(event)) continue;
        sent++;
        text += `id: ${this.#epoch}-${place}\nevent: ${event.type}\ndata: ${
          JSON.stringify(this.#keeping.toJson(event))
        }\n\n`;
      }
      const next = text;
      text = "";
      return next;
    };
  }

  /** Finds the last event that a reader has received, and the text to send first. */
  #placeOf(lastId: string | null): { place: number; text: string } {
    if (lastId === null) return { place: this.#last, text: "" };
    const [, epoch, number] = /^([0-9a-f]{8})-(\d+)$/.exec(lastId) ?? [];
    const place = Number(number);
    if (epoch === this.#epoch && place <= this.#last) {
      return { place, text: "" };
    }
    // The id is from another history, before a restart for example. Send all events; how many it missed is unknown.
    return { place: 0, text: epoch === undefined ? "" : gap(null) };
  }

  /** Resolves to false on the next event, or to true after an idle interval. */
  #wait(register: (wake: () => void) => void): Promise<boolean> {
    return new Promise((resolve) => {
      const { clock } = this.#parts;
      const done = (isQuiet: boolean) => {
        clock.clearTimeout(timer);
        this.#wakes.delete(wake);
        resolve(isQuiet);
      };
      const wake = () => done(false);
      const timer = clock.setTimeout(() => done(true), keepAliveMs);
      this.#wakes.add(wake);
      register(wake);
    });
  }
}

/** Reports the number of missed events; null if unknown. */
function gap(missed: number | null): string {
  return `event: gap\ndata: ${JSON.stringify({ missed })}\n\n`;
}
