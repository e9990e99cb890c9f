/**
 * The actors that wait to be woken. Their types take turns, so that a flood for one doesn't hold up the others.
 *
 * @module
 */
import { partsOf } from "../format/message.ts";

export class WakeQueue {
  /** The type whose turn it is comes first. Each has its actors in order, with whether their inboxes have events. */
  readonly #types = new Map<string, Map<string, boolean>>();
  #size = 0;
  #dueCount = 0;

  get size(): number {
    return this.#size;
  }

  /** The number of actors that are only due, and have no events. */
  get dueCount(): number {
    return this.#dueCount;
  }

  /** The number of actors with the type of this one. */
  sizeFor(id: string): number {
    return this.#types.get(partsOf(id)[0])?.size ?? 0;
  }

  /** An actor that waits already keeps its place. */
  add(id: string, hasInbox: boolean): void {
    const [type] = partsOf(id), actors = this.#types.get(type) ?? new Map();
    const known = actors.get(id);
    if (known === undefined) this.#size++;
    if (known === undefined && !hasInbox) this.#dueCount++;
    if (known === false && hasInbox) this.#dueCount--;
    this.#types.set(type, actors.set(id, known || hasInbox));
  }

  /** Removes the next actor. There must be one. */
  take(): readonly [id: string, hasInbox: boolean] {
    const [type, actors] = this.#types.entries().next().value!;
    const [id, hasInbox] = actors.entries().next().value!;
    actors.delete(id);
    this.#size--;
    if (!hasInbox) this.#dueCount--;
    this.#types.delete(type);
    if (actors.size > 0) this.#types.set(type, actors);
    return [id, hasInbox];
  }

  clear(): void {
    this.#types.clear();
    this.#size = this.#dueCount = 0;
  }
}
