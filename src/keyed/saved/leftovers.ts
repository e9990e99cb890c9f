/**
 * Delivers the unconfirmed events of deleted keys, and then removes them from the keys' rows.
 *
 * A key that starts again meanwhile sends them too, ahead of its own, and takes them into its saves. Recipients deduplicate.
 *
 * @module
 */
import { tombstoneOf } from "../../durable/format/deletion.ts";
import { parseRecord, type Unconfirmed } from "../../durable/format/record.ts";
import { tidyingOf } from "../../durable/operate/durable_parts.ts";
import { outsideTraces } from "../../protocol/tracing.ts";
import { getOrInsert } from "../../wire/built_ins.ts";
import { Outbox, type OutboxSender } from "./outbox.ts";
import type { SavedParts } from "./parts.ts";

/** Rows that are written at once. */
const PAGE = 32;

/** Time until writes continue after one has failed, in ms. */
const RETRY_MS = 1_000;

type LeftoversParts = SavedParts & OutboxSender["parts"];

interface Leftover {
  readonly outbox: Outbox;
  /** For each name of a sender, the number of its latest event that the outbox has got. */
  readonly added: Map<string, number>;
}

export class Leftovers {
  /** Resolves once the rows lack all confirmed events, or a write has failed. */
  writing: Promise<void> | undefined;
  readonly #parts: LeftoversParts;
  readonly #all = new Map<string, Leftover>();
  /** The keys whose rows may have other events than their outboxes. */
  readonly #outdated = new Set<string>();
  #timer: unknown;
  #isClosed = false;

  constructor(parts: LeftoversParts) {
    this.#parts = parts;
  }

  /** Takes the events of a deleted key, and ignores those that it has already. */
  send(id: string, events: readonly Unconfirmed[] = []): void {
    if (events.length === 0 || this.#isClosed) return;
    const parts = this.#parts, { store, clock } = parts;
    const save = { touch: (): void => this.#touch(id) };
    const { outbox, added } = getOrInsert(this.#all, id, (): Leftover => ({
      outbox: new Outbox({ id, clock, parts, save }, store, 0),
      added: new Map(),
    }));
    for (const event of events) {
      if (event.n <= (added.get(event.from) ?? 0)) continue;
      added.set(event.from, event.n);
      outbox.add(event);
    }
  }

  /** Leaves the rest to the next host. */
  close(): void {
    this.#isClosed = true;
    this.#parts.clock.clearTimeout(this.#timer);
    for (const { outbox } of this.#all.values()) outbox.cancel();
  }

  #touch(id: string): void {
    this.#outdated.add(id);
    if (this.#timer === undefined) this.#begin();
  }

  #begin(): void {
    this.#timer = undefined;
    this.writing ??= outsideTraces(() => this.#writeAll());
  }

  async #writeAll(): Promise<void> {
    let works: boolean;
    do {
      const page = this.#outdated.values().take(PAGE).toArray();
      works = (await Promise.all(page.map((id) => this.#update(id)))).every(
        Boolean,
      );
    } while (works && this.#outdated.size > 0 && !this.#isClosed);
    this.writing = undefined;
    if (works || this.#isClosed) return;
    this.#timer = this.#parts.clock.setTimeout(() => this.#begin(), RETRY_MS);
  }

  async #update(id: string): Promise<boolean> {
    this.#outdated.delete(id);
    const isWritten = await this.#write(id).catch((error) => {
      this.#parts.failed(id, error);
      return false;
    });
    if (!isWritten) this.#outdated.add(id);
    const isOver = !this.#outdated.has(id) && this.#all.get(id)!.outbox.isEmpty;
    if (isOver) this.#all.delete(id);
    return isWritten;
  }

  /** Resolves to false if another write of the row got in the way. */
  async #write(id: string): Promise<boolean> {
    const { access, lease } = this.#parts.store, { life } = access;
    const row = await access.load(id), record = row && parseRecord(row.state);
    if (!record || record.machine || this.#isClosed) return true;
    const { seq, writer, head } = row, { bookkeeping, sinceUs } = record;
    // The key may have been created and deleted again, on another host.
    this.send(id, bookkeeping.unconfirmed);
    const unconfirmed = this.#all.get(id)!.outbox.events;
    if (!unconfirmed && !bookkeeping.unconfirmed) return true;
    const left = { ...bookkeeping, unconfirmed };
    const [isAccepted] = await access.append([{
      ...tombstoneOf({ id, seq, writer, sinceUs }, left, record.lastNumber),
      commit: tidyingOf(head, head.holder ?? lease.id, life),
    }]);
    return isAccepted!;
  }
}
