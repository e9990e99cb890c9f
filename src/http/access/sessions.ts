/**
 * Browser sessions, in memory: limited in number and duration, and lost when the node stops.
 *
 * Sessions are looked up by the hash of their id, so that the time of a lookup reveals nothing about valid ids.
 *
 * @module
 */
import type { RestParts } from "../host.ts";
import { basisOf, type Principal } from "./credentials.ts";
import { hash } from "./tokens.ts";

/** 256 bits, too many to guess. */
const idBytes = 32;

/** When full, the user with the most sessions loses the least recently used one. */
export const sessionsMax = 256;

/** A week, in ms: people leave the inspector open while they watch a cluster. */
export const sessionMsMax = 7 * 24 * 3_600_000;

interface Session {
  readonly principal: Principal;
  /** The user name, for display. */
  readonly name: string;
  /** When it expires, in ms since the Unix epoch. */
  readonly untilMs: number;
  /** Hash of the user's settings at login. The session ends when they change. */
  readonly basis: string;
  /** Aborted on logout, or when the session is evicted. */
  readonly ending: AbortController;
}

export class Sessions {
  readonly #parts: RestParts;
  /** By hash of the id, least recently used first. */
  readonly #entries = new Map<string, Session>();

  constructor(parts: RestParts) {
    this.#parts = parts;
  }

  /** Starts a session and returns its id, which is a secret. */
  begin(principal: Principal, name: string): string {
    const id = this.#parts.random.bytes(idBytes).toHex();
    const untilMs = this.#parts.clock.wallMs() + sessionMsMax;
    const ending = new AbortController();

    const basis = basisOf(principal, this.#parts.settings);

    if (this.#entries.size >= sessionsMax) this.#end(this.#oldest());
    this.#entries.set(hash(id), { principal, name, basis, untilMs, ending });
    return id;
  }

  /** Finds a session that is still valid. */
  of(id: string): Session | undefined {
    const key = hash(id);
    const entry = this.#entries.get(key);
    if (!entry) return undefined;
    if (!this.isValid(entry)) return this.#end(key);
    // Moves it to the end, so that the first entry is the least recently used.
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    return entry;
  }

  isValid({ principal, basis, untilMs, ending }: Session): boolean {
    return !ending.signal.aborted && this.#parts.clock.wallMs() < untilMs &&
      basis === basisOf(principal, this.#parts.settings);
  }

  end(id: string): void {
    this.#end(hash(id));
  }

  /** Key of the least recently used session of the user who has the most. */
  #oldest(): string {
    const byUser = Map.groupBy(
      this.#entries,
      ([, { principal }]) => principal.kind,
    );
    const [most] = [...byUser.values()]
      .toSorted((one, other) => other.length - one.length);
    return most![0]![0];
  }

  #end(key: string): undefined {
    this.#entries.get(key)?.ending.abort();
    this.#entries.delete(key);
  }
}
