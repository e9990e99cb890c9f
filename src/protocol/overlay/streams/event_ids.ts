/**
 * Counted ids, and the detection of duplicates by them.
 *
 * A stream has no duplicates, but an event can enter a second stream: after a node's restart, its clients repeat what
 * they have published, and publishers repeat what those clients haven't acknowledged.
 *
 * @module
 */
import {
  countedId,
  partsOf,
  seriesOf,
  type StreamEvent,
} from "../../../wire/gossiperl/batch.ts";
import { AgeMap } from "../../general/age_map.ts";
import type { Seen } from "../seen.ts";

/** Pairs of series and type remembered. For one more, the least recent is forgotten. */
const countsMax = 65_536;

/** Gives the events of one publisher their ids. */
export class EventIds {
  readonly #uuid: () => string;
  readonly #session: number;
  #series = "";
  #count = Infinity;

  /** @param session Of the publisher's node. */
  constructor(uuid: () => string, session: number) {
    this.#uuid = uuid;
    this.#session = session;
  }

  eventOf(payloadType: string, payload: Uint8Array): StreamEvent {
    if (++this.#count >= 2 ** 31) {
      const uuid = this.#uuid();
      this.#series = seriesOf(uuid, this.#session);
      // Logs show the beginning of an id, which should differ between publishers.
      this.#count = parseInt(uuid.slice(0, 7), 16) || 0;
    }
    const series = this.#series;
    const count = this.#count;
    const id = countedId(series, count);
    return { id, payloadType, payload, series, count, needsRelay: false };
  }
}

interface Highest {
  readonly series: string;
  readonly payloadType: string;
  count: number;
}

export class Duplicates {
  readonly #seen: Seen;
  /** By series and type, since a restarted subscriber gets the backlog of each type when it subscribes to that. */
  readonly #counts = new AgeMap<Highest>(countsMax);
  #latest: Highest | undefined;

  /** @param seen Has the ids of events that came in envelopes. */
  constructor(seen: Seen) {
    this.#seen = seen;
  }

  /** Records an event. Returns false if it has arrived before. */
  isNew(event: StreamEvent, nowMs: number): boolean {
    const { id, payloadType, series, count = 0 } = event;
    if (series === undefined) {
      return !this.wasStreamed(event) && this.#seen.note(id, nowMs) !== "seen";
    }
    const highest = this.#highest(series, payloadType);
    if (count <= highest.count) return false;
    highest.count = count;
    return this.#seen.size === 0 || !this.#seen.has(id);
  }

  /** Whether its publisher's stream has brought the event of an envelope, such as one for this member's earlier run. */
  wasStreamed({ id, payloadType }: StreamEvent): boolean {
    const { series, count } = partsOf(id);
    const highest = this.#counts.get(series + payloadType);
    return highest !== undefined && count <= highest.count;
  }

  #highest(series: string, payloadType: string): Highest {
    const latest = this.#latest;
    if (latest?.series === series && latest.payloadType === payloadType) {
      return latest;
    }
    const key = series + payloadType;
    this.#latest = this.#counts.get(key) ?? { series, payloadType, count: -1 };
    this.#counts.set(key, this.#latest);
    return this.#latest;
  }
}
