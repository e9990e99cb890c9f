/**
 * Streams frames to browsers as server-sent events. Each viewer gets the next frame after it has
 * read the one before, and an id with which it can change its options.
 * @module
 */
import { inTime } from "../../ports/in_time.ts";
import type { Clock, Random } from "../../ports/world.ts";
import { FairSlots } from "../../protocol/general/fair_slots.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import type { About } from "./about.ts";
import type { ViewerOptions } from "../watch/frame.ts";
import type { InspectorSource, Viewing } from "../watch/source.ts";
import {
  aliveText,
  eventStream,
  eventText,
  keepAliveMs,
} from "./event_stream.ts";

/** Most open streams: enough for a team with several windows each. */
export const viewersMax = 64;

/** Most open streams of one user. */
export const viewersPerUserMax = 32;

/** Pause before a browser reconnects, in ms. */
const retryMs = 1_000;

/** 128 bits, too many to guess. */
const idBytes = 16;

export interface StreamParts {
  readonly clock: Clock;
  readonly random: Random;
}

/** A used slot. Another user can take it while the source is still opening. */
interface Use {
  isEvicted: boolean;
  viewing: Viewing | undefined;
}

export class FrameStreams {
  readonly #parts: StreamParts;
  readonly #viewings = new Map<string, Viewing>();
  readonly #slots = new FairSlots({
    total: viewersMax,
    perUser: viewersPerUserMax,
  });
  /** The reason given to `close()`. */
  #farewell: string | undefined;

  constructor(parts: StreamParts) {
    this.#parts = parts;
  }

  /** Opens a stream; undefined if there are too many. Rejects if the source is unreachable. */
  async open(
    source: InspectorSource,
    viewer: About["viewer"],
  ): Promise<Response | undefined> {
    if (this.#farewell !== undefined) return undefined;
    const use: Use = { isEvicted: false, viewing: undefined };
    const evict = () => {
      use.isEvicted = true;
      use.viewing?.close();
    };
    // In a node, only the superuser may restart actors.
    const { restart } = viewer.may;
    const free = this.#slots.take(JSON.stringify(viewer), evict, restart);
    if (!free) return undefined;
    try {
      use.viewing = await source.open();
    } catch (error) {
      free();
      throw error;
    }
    return this.#streamOf(use, use.viewing, free);
  }

  /** Changes a viewer's options. Returns whether the viewer exists. */
  configure(id: string, chosen: ViewerOptions): boolean {
    const viewing = this.#viewings.get(id);
    viewing?.configure(chosen);
    return viewing !== undefined;
  }

  /** Ends all streams. The page shows the reason. */
  close(reason: string): void {
    this.#farewell = reason;
    for (const viewing of this.#viewings.values()) viewing.close();
  }

  #streamOf(use: Use, viewing: Viewing, free: () => void): Response {
    const id = this.#parts.random.bytes(idBytes).toHex();
    this.#viewings.set(id, viewing);
    const over = () => {
      this.#viewings.delete(id);
      free();
      viewing.close();
    };
    if (use.isEvicted || this.#farewell !== undefined) viewing.close();
    // Compression would delay the events.
    const headers = { "cache-control": "no-store, no-transform" };
    return eventStream(this.#texts(id, viewing, use), over, headers);
  }

  async *#texts(
    id: string,
    viewing: Viewing,
    use: Use,
  ): AsyncGenerator<string, void> {
    yield `retry: ${retryMs}\n\n${eventText("hello", { viewer: id })}`;
    const { clock } = this.#parts;
    let reason = "";
    try {
      while (true) {
        const next = viewing.next(), isReady = next.then(() => true);
        while (!await inTime(clock, keepAliveMs, isReady)) yield aliveText;
        const frame = await next;
        if (frame === undefined) break;
        yield `event: frame\ndata: ${frame}\n\n`;
      }
    } catch (error) {
      reason = reasonOf(error);
    }
    if (use.isEvicted) {
      reason = "Too many viewers: another user took this place";
    }
    reason = this.#farewell ?? (reason || "The stream has ended");
    yield eventText("bye", { reason });
  }
}
