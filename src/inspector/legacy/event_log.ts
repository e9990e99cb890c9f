/**
 * The `log` of inspector frames: the events of all actors, for viewers of the first release.
 *
 * @module
 */
import { type AnyRef, onInspection, sessionIdOf } from "../../otp/mod.ts";
import type { LogEntry } from "./frames.ts";

/** Entries in a frame, and characters of an event's type. */
const entriesMax = 200, typeCharsMax = 200;

/** Collects events for one viewer until it is closed. */
export class EventLog {
  readonly close: () => void;
  #entries: LogEntry[] = [];
  #number = 0;
  #dropped = 0;

  constructor(
    root: AnyRef,
    isShown: (id: string) => boolean,
    wallMs: () => number,
  ) {
    this.close = onInspection(root, ({ type, actorRef, sourceRef, event }) => {
      if (type !== "@xstate.event" || !isShown(sessionIdOf(actorRef))) return;
      this.#number++;
      if (this.#entries.length === entriesMax) return void this.#dropped++;
      this.#entries.push({
        number: this.#number,
        atMs: Math.round(wallMs()),
        ...(sourceRef && { from: sessionIdOf(sourceRef) }),
        to: sessionIdOf(actorRef),
        type: typeof event?.type === "string"
          ? event.type.slice(0, typeCharsMax)
          : "",
      });
    });
  }

  /** Returns the fields of the next frame as JSON text, and empties the log. */
  take(): readonly string[] {
    if (this.#entries.length === 0) return [];
    const fields = [`"log":${JSON.stringify(this.#entries)}`];
    if (this.#dropped > 0) fields.push(`"dropped":${this.#dropped}`);
    this.#entries = [];
    this.#dropped = 0;
    return fields;
  }
}
