/**
 * Remembers the async context in which this process has put an event into an inbox, until the actor reads that inbox. The
 * sender doesn't learn the event's number, so the event is recognized by its text.
 *
 * @module
 */
import type { AsyncContext } from "../../ports/async_context.ts";
import type { InboxEntry } from "../../ports/coordination.ts";
import { getOrInsert } from "../../wire/built_ins.ts";

/** The senders to one actor. */
interface InboxSenders {
  /** Their contexts, by the text of the inbox entry, and in their order. */
  readonly senders: Map<string, AsyncContext[]>;
  /** The number of the call of `tidy` that forgets them. */
  readonly until: number;
}

export class InboxCallers {
  /** By actor. */
  readonly #all = new Map<string, InboxSenders>();
  #tidyCount = 0;

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** Call it once the entry is stored. */
  add(to: string, body: string, context: AsyncContext): void {
    const { senders } = getOrInsert(
      this.#all,
      to,
      () => ({ senders: new Map(), until: this.#tidyCount + 2 }),
    );
    getOrInsert(senders, body, (): AsyncContext[] => []).push(context);
  }

  /** Call it when a read of the inbox begins, and pass the result to `match`. No later read finds these events, except after `putBack`. */
  take(id: string): InboxSenders | undefined {
    const known = this.#all.get(id);
    this.#all.delete(id);
    return known;
  }

  /** Call it after `match` if the read has left events in the inbox. The deadline stays, or a backlog would keep all its requests in memory. */
  putBack(id: string, taken: InboxSenders | undefined): void {
    if (!taken || taken.until <= this.#tidyCount) return;
    const later = this.take(id);
    this.#all.set(id, taken);
    for (const [body, contexts] of later?.senders ?? []) {
      for (const context of contexts) this.add(id, body, context);
    }
  }

  /**
   * Returns the context of each entry that was read. The read may also have found events that were added after `take`. Equal
   * entries get no context unless each has one sender, since a guess could be the wrong tenant. If the read `hasLeftMore`,
   * further senders belong to the entries that it has left.
   */
  match(
    id: string,
    entries: readonly InboxEntry[],
    taken?: InboxSenders,
    hasLeftMore: boolean = false,
  ): readonly (AsyncContext | undefined)[] {
    const senders = taken?.senders ?? new Map<string, AsyncContext[]>();
    const later = this.#all.get(id)?.senders;
    for (const [body, { length }] of Map.groupBy(entries, ({ body }) => body)) {
      const contexts = getOrInsert(senders, body, () => []);
      const more = later?.get(body)?.splice(0, length - contexts.length) ?? [];
      const surplus = contexts.push(...more) - length;
      if (surplus < 0 || surplus > 0 && !hasLeftMore) senders.delete(body);
    }
    return entries.map(({ body }) => senders.get(body)?.shift());
  }

  /** Forgets the senders to inboxes that were not emptied since the previous call, so that their requests can be freed. */
  tidy(): void {
    this.#tidyCount++;
    for (const [id, { until }] of this.#all) {
      if (until <= this.#tidyCount) this.#all.delete(id);
    }
  }
}
