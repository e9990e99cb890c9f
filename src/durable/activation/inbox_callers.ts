/**
 * Remembers the async context in which this process has put an event into an inbox, until the actor reads that inbox. The
 * sender doesn't learn the event's number, so the event is recognized by its text.
 *
 * @module
 */
import type { AsyncContext } from "../../ports/async_context.ts";
import type { InboxEntry } from "../../ports/coordination.ts";
import { getOrInsert } from "../../wire/built_ins.ts";

/** The contexts of the senders to one actor, by the text of the inbox entry, and in their order. */
type InboxSenders = Map<string, AsyncContext[]>;

export class InboxCallers {
  /** By actor. `isOld` is set by the first `tidy`. */
  readonly #all = new Map<string, { senders: InboxSenders; isOld?: true }>();

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** Call it once the entry is stored. */
  add(to: string, body: string, context: AsyncContext): void {
    const { senders } = getOrInsert(
      this.#all,
      to,
      () => ({ senders: new Map() }),
    );
    getOrInsert(senders, body, (): AsyncContext[] => []).push(context);
  }

  /** Call it when a read of the inbox begins, and pass the result to `match`. No later read finds these events. */
  take(id: string): InboxSenders | undefined {
    const known = this.#all.get(id);
    this.#all.delete(id);
    return known?.senders;
  }

  /**
   * Returns the context of each entry that was read. The read may also have found events that were added after `take`. Equal
   * entries get no context unless each has one sender, since a guess could be the wrong tenant.
   */
  match(
    id: string,
    entries: readonly InboxEntry[],
    senders: InboxSenders = new Map(),
  ): readonly (AsyncContext | undefined)[] {
    const later = this.#all.get(id)?.senders;
    for (const [body, { length }] of Map.groupBy(entries, ({ body }) => body)) {
      const contexts = getOrInsert(senders, body, () => []);
      const more = later?.get(body)?.splice(0, length - contexts.length) ?? [];
      if (contexts.push(...more) !== length) senders.delete(body);
    }
    return entries.map(({ body }) => senders.get(body)?.shift());
  }

  /** Forgets the senders to inboxes that were not read since the previous call, so that their requests can be freed. */
  tidy(): void {
    for (const [id, known] of this.#all) {
      if (known.isOld) this.#all.delete(id);
      known.isOld = true;
    }
  }
}
