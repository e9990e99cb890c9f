/**
 * The limited work of one actor. It starts only after an append has marked its ticket as running.
 *
 * @module
 */
import type { Commit } from "../../ports/coordination.ts";
import type { Ticket } from "../../ports/queues.ts";
import type { Setback } from "./agenda.ts";
import { rootOf } from "../xstate/family.ts";
import type { Work } from "../xstate/held_actor.ts";
import type { Bookkeeping, StoredTicket } from "../format/record.ts";
import { shown, termOf } from "../format/term.ts";
import { isLimited, type Policies, policyOf } from "./policy.ts";

interface TicketHost {
  readonly running: ReadonlyMap<string, { readonly isActive: boolean }>;
  /** The order of a new ticket. */
  nextOrder?(): number;
}

/** The key of work that has none. */
const NO_KEY = termOf(null)!;

/** Names the part of a queue that has this key. A grant holds only there. */
export function keyQueue(queue: string, key: string): string {
  return `${key}\n${queue}`;
}

export class Tickets {
  readonly #type: string;
  readonly #policies: Policies | undefined;
  readonly #host: TicketHost;
  readonly #tickets: Map<string, StoredTicket>;
  /** Work whose step can't be refused any more. */
  readonly #stored = new WeakSet<Work>();
  /** Whether work was stored as running, and doesn't run here. It waits again, with its former order. */
  readonly wasInterrupted: boolean = false;
  /** Work that the latest `write` has ended, but that still ran. Abort it, and write again to free its place. */
  ending: readonly string[] = [];

  constructor(
    type: string,
    policies: Policies | undefined,
    host: TicketHost,
    stored: Bookkeeping["tickets"] = {},
  ) {
    this.#type = type;
    this.#policies = policies;
    this.#host = host;
    this.#tickets = new Map(Object.entries(stored));
    for (const [work, { lease, ...waiting }] of this.#tickets) {
      if (lease === undefined || host.running.has(work)) continue;
      this.#tickets.set(work, waiting);
      this.wasInterrupted = true;
    }
  }

  /** Takes the work of the restored actor. Returns whether a deployment has renamed, removed or given a key to some. */
  restore(all: ReadonlyMap<string, Work>): boolean {
    let isChanged = false;
    for (const work of all.values()) this.#stored.add(work);
    for (const [id, ticket] of this.#tickets) {
      const work = all.get(id);
      if (work?.name !== ticket.name) isChanged = this.#tickets.delete(id);
      else if (ticket.key === NO_KEY && ticket.lease === undefined) {
        // Otherwise a new `perKey` would treat all work that waits already as that of one key.
        const key = this.#keyOf(work, rootOf(work.ref)._snapshot.context, []);
        if (key === NO_KEY) continue;
        this.#tickets.set(id, { ...ticket, key });
        isChanged = true;
      }
    }
    return isChanged;
  }

  /** The work that takes a place under a limit now. */
  get running(): readonly string[] {
    return [...this.#tickets.keys()].filter((work) => this.#takesPlace(work));
  }

  /** Whether no limit holds this work back. */
  admits(work: string, name: string): boolean {
    return !isLimited(policyOf(this.#policies, name)) ||
      this.#tickets.get(work)?.lease !== undefined;
  }

  /** Lets work run after the next append. Returns whether it was waiting in this `keyQueue`. */
  admit(work: string, lease: string, queue: string): boolean {
    const ticket = this.#tickets.get(work);
    if (
      !ticket || ticket.lease !== undefined ||
      queue !== keyQueue(`${this.#type}/${ticket.name}`, ticket.key)
    ) return false;
    this.#tickets.set(work, { ...ticket, lease });
    return true;
  }

  /** Makes all work wait, since the actor gets no holder. */
  withdraw(): void {
    for (const [work, { lease, ...waiting }] of this.#tickets) {
      if (lease !== undefined) this.#tickets.set(work, waiting);
    }
  }

  /**
   * Keeps a ticket for each piece of limited work that runs or is ready to, and returns what has changed since `books` were
   * stored.
   *
   * @throws If the key of new work can't be determined. Stored work gets the key `null` then, and is added to `setbacks`.
   */
  write(
    books: Bookkeeping,
    ready: Iterable<readonly [string, Work]>,
    context: unknown,
    setbacks: Setback[],
  ): Pick<Commit, "tickets" | "ticketsEnded"> {
    const before = books.tickets ?? {};
    const after: Record<string, StoredTicket> = {}, tickets: Ticket[] = [];
    for (const [work, about] of ready) {
      if (!isLimited(policyOf(this.#policies, about.name))) continue;
      const ticket = after[work] = this.#tickets.get(work) ??
        {
          name: about.name,
          key: this.#keyOf(about, context, setbacks),
          order: before[work]?.order ?? this.#host.nextOrder?.() ?? 0,
        };
      if (ticket === before[work]) continue;
      this.#stored.add(about);
      this.#tickets.set(work, ticket);
      const { name, key, order, lease = null } = ticket;
      tickets.push({ work, queue: `${this.#type}/${name}`, key, order, lease });
    }
    // Another replica may use a free place at once, while the answer to this append, and so the abort, may be late.
    this.ending = this.running.filter((work) => !after[work]);
    for (const work of this.ending) after[work] = before[work]!;
    const ticketsEnded = Object.keys(before).filter((work) =>
      after[work]?.name !== before[work]!.name
    );
    for (const work of ticketsEnded) {
      if (!after[work]) this.#tickets.delete(work);
    }
    if (this.#tickets.size > 0) books.tickets = after;
    else delete books.tickets;
    return {
      ...(tickets.length > 0 && { tickets }),
      ...(ticketsEnded.length > 0 && { ticketsEnded }),
    };
  }

  #takesPlace(work: string): boolean {
    return this.#tickets.get(work)!.lease !== undefined &&
      this.#host.running.get(work)?.isActive === true;
  }

  #keyOf(work: Work, context: unknown, setbacks: Setback[]): string {
    const perKey = policyOf(this.#policies, work.name)?.perKey;
    const place = `work.${work.name}.perKey.key`;
    try {
      const value = perKey
        ? perKey.key({ input: work.ref._snapshot.input, context })
        : null;
      const key = termOf(value);
      if (key !== undefined) return key;
      throw new TypeError(
        `${place} must return a string or a number, not ${shown(value)}`,
      );
    } catch (cause) {
      if (!this.#stored.has(work)) throw cause;
      setbacks.push({
        type: "action",
        error: new Error(`Cannot compute ${place}`, { cause }),
      });
      return NO_KEY;
    }
  }
}
