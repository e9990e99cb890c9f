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

/** A read of one inbox that has begun. */
export interface InboxRead {
  /** Returns the context of each entry that the read has found. If it `hasLeftMore`, the next read gets the remaining senders. */
  finish(
    entries: readonly InboxEntry[],
    hasLeftMore: boolean,
  ): readonly (AsyncContext | undefined)[];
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

  /** Call it when a read of the inbox begins. The senders so far belong to that read, and are forgotten if it fails. */
  take(id: string): InboxRead {
    const taken = this.#remove(id);
    return {
      finish: (entries, hasLeftMore) => {
        const contexts = this.#match(id, entries, taken, hasLeftMore);
        if (taken && hasLeftMore) this.#putBack(id, taken);
        return contexts;
      },
    };
  }

  #remove(id: string): InboxSenders | undefined {
    const known = this.#all.get(id);
    this.#all.delete(id);
    return known;
  }

  /** Puts senders back, ahead of those that were added during the read. Their deadline stays, or a backlog would keep all its requests in memory. */
  #putBack(id: string, taken: InboxSenders): void {
    if (taken.until <= this.#tidyCount) return;
    const later = this.#remove(id);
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
  #match(
    id: string,
    entries: readonly InboxEntry[],
    taken: InboxSenders | undefined,
    hasLeftMore: boolean,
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
