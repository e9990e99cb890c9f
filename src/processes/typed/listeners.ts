/**
 * Lets the listeners of this node get an actor's events before its later answer.
 *
 * A listener fetches events, so an answer can overtake them. The answer therefore names the latest event of its actor, and waits
 * on the caller's node until each listener there has come that far.
 *
 * @module
 */
import { getOrInsert } from "../../wire/built_ins.ts";
import type { Cursor } from "./observation.ts";

/** Longest time for which an answer waits, in ms. The actor may have gone, or its node may be cut off. */
const WAIT_MS_MAX = 1_000;

interface Listener {
  /** Undefined until its first read. */
  cursor?: Cursor;
}

interface Audience {
  readonly listeners: Set<Listener>;
  /** For each answer that waits, the oldest first: the function that lets it go, and the event that must come before it. */
  readonly answers: Map<() => void, Cursor>;
}

export interface Progress {
  /** Call it once the listener has been called for the events up to this one. */
  reach(cursor: Cursor): void;
  end(): void;
}

/** Runs `task` after that time, and returns a function that cancels this. */
type After = (ms: number, task: () => void) => () => void;

export class Listeners {
  /** By the name of the actor. */
  readonly #audiences = new Map<string, Audience>();
  readonly #after: After;

  constructor(after: After) {
    this.#after = after;
  }

  add(name: string): Progress {
    const audience = getOrInsert(
      this.#audiences,
      name,
      (): Audience => ({ listeners: new Set(), answers: new Map() }),
    );
    const { listeners, answers } = audience, listener: Listener = {};
    listeners.add(listener);
    const review = (): void => {
      for (const [release, cursor] of answers) {
        if (isBehind(audience, cursor)) return;
        release();
      }
    };
    return {
      reach: (cursor) => {
        listener.cursor = cursor;
        review();
      },
      end: () => {
        if (!listeners.delete(listener)) return;
        if (listeners.size === 0) this.#audiences.delete(name);
        review();
      },
    };
  }

  /** Calls `answer` once the listeners of an actor have the event at `cursor`. */
  afterEvents(name: string, cursor: Cursor, answer: () => void): void {
    const audience = this.#audiences.get(name);
    if (!audience || !isBehind(audience, cursor)) return answer();
    const release = (): void => {
      audience.answers.delete(release);
      cancel();
      answer();
    };
    const cancel = this.#after(WAIT_MS_MAX, release);
    audience.answers.set(release, cursor);
  }
}

/** A listener of another epoch follows another actor with this name, or is about to get a gap. */
function isBehind({ listeners }: Audience, [epoch, last]: Cursor): boolean {
  return listeners.values().some(({ cursor }) =>
    !cursor || cursor[0] === epoch && cursor[1] < last
  );
}
