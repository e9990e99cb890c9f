/**
 * Looks through the inbox of an actor that is full of postponed events, for an event that its state takes.
 *
 * The events that the state would postpone stay in the inbox, and wait there as if they were postponed. So a later event may
 * pass them, but only while the state would still postpone every one of them.
 *
 * @module
 */
import type { InboxEntry } from "../../ports/coordination.ts";
import type { AnyEvent } from "../../xstate/private_types.ts";
import { encodeValue } from "../../wire/values/encode.ts";
import type { LoadedActor } from "../actor/loaded_actor.ts";
import { decodeInboxEvent } from "../format/inbox_event.ts";
import { decodeEvent } from "../format/message.ts";
import { isFullPage } from "../store/store_access.ts";

/** A search starts from the head again so long after it has reached the end, since a transaction may commit a low number late; in ms. */
const AGAIN_MS = 300_000;

/** An event that may pass the ones before it. The state can change before its step, so call `mayPass` right before that. */
export interface Found {
  readonly entry: InboxEntry;
  mayPass(actor: LoadedActor): boolean;
}

export class InboxSearch {
  /** While `active`, the next read of the inbox is for the search. It has `ended` if all that it has reached must wait. */
  #round: "active" | "ended" | "stopped" = "stopped";
  /** When it first reached the end after leaving the head, by the wall clock. */
  #endedAtMs = Infinity;
  /** The number of the last event that waits; 0 at the head of the inbox. */
  #after = 0;
  /** The events that wait, of which one stands for all of its type unless a guard reads the payload. */
  readonly #samples = new Map<string, AnyEvent>();
  /** If a guard has read a payload: the state in which it did. */
  #state: string | undefined;
  /**
   * A number that was in the inbox before the search left the head. On PostgreSQL, an event can appear behind the search.
   * Its sender's next event then has a higher number than this, and must not pass it.
   */
  #horizon = 0;

  /** Where the next read of the inbox begins; undefined unless a round is under way. */
  get after(): number | undefined {
    return this.#round === "active" ? this.#after : undefined;
  }

  get round(): "active" | "ended" | "stopped" {
    return this.#round;
  }

  /** Begins a round, which continues where the previous one has ended. */
  start(actor: LoadedActor): void {
    const isOld = actor.host.wallMs() >= this.#endedAtMs + AGAIN_MS;
    if (isOld || !this.#stillWait(actor)) this.#rewind();
    this.#round = "active";
  }

  stop(): void {
    this.#round = "stopped";
  }

  /**
   * Takes the page that follows `after`. Without a find, it returns `more` if the inbox must be read again, and `end` if
   * all events that the search can reach must wait.
   */
  take(
    actor: LoadedActor,
    entries: readonly InboxEntry[],
  ): Found | "more" | "end" {
    if (!this.#stillWait(actor)) {
      this.#rewind();
      this.stop();
      return "more";
    }
    if (this.#after === 0) {
      this.#horizon = Math.max(this.#horizon, entries.at(-1)?.number ?? 0);
    }
    for (const entry of entries) {
      const event = eventIn(actor, entry);
      const wait = event && actor.postponed?.waitOf(event);
      if (wait === "type" || wait === "payload") {
        if (wait === "payload") this.#state ??= stateOf(actor);
        this.#samples.set(event!.type, event!);
        this.#after = entry.number;
      } else if (wait === "turn" || this.#after === 0) return this.#end(actor);
      else if (entry.number > this.#horizon) {
        this.#horizon = entries.at(-1)!.number;
        this.#rewind();
        return "more";
      } else {
        const mayPass = (now: LoadedActor): boolean =>
          this.#stillWait(now) && !(event && now.postponed?.waitOf(event));
        return { entry, mayPass };
      }
    }
    return isFullPage(entries) ? "more" : this.#end(actor);
  }

  #end({ host }: LoadedActor): "end" {
    this.#endedAtMs = Math.min(this.#endedAtMs, host.wallMs());
    this.#round = "ended";
    return "end";
  }

  #stillWait(actor: LoadedActor): boolean {
    const isTested = this.#state !== undefined;
    if (isTested && this.#state !== stateOf(actor)) return false;
    return this.#samples.values().every((event) => {
      const wait = actor.postponed?.waitOf(event);
      return wait === "type" || wait === "payload" && isTested;
    });
  }

  #rewind(): void {
    this.#after = 0;
    this.#endedAtMs = Infinity;
    this.#samples.clear();
    this.#state = undefined;
  }
}

/** Undefined for an invalid event. That waits for nothing: its turn refuses it. */
function eventIn(
  { host, type }: LoadedActor,
  { body }: InboxEntry,
): AnyEvent | undefined {
  try {
    const { event } = decodeInboxEvent(body);
    return decodeEvent(event, host.references, type.accepts);
  } catch {
    return undefined;
  }
}

/** As text, because an undone step replaces all objects of the state. */
function stateOf({ snapshot, host: { references } }: LoadedActor): string {
  const { value, context } = snapshot;
  return encodeValue([value, context], { references, lenient: true });
}
