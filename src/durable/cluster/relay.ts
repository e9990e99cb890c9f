/**
 * Carries messages and their outcomes through the store, between processes that aren't connected. Like a connection, it may
 * lose them: senders repeat, and actors recognise what they have processed.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import { type Batch, type Outcome, TryAgain } from "../format/message.ts";
import { storeReason } from "../store/health.ts";
import type { StoreAccess } from "../store/store_access.ts";
import type { Lease } from "./lease.ts";

type BatchResult =
  | { readonly outcomes: readonly Outcome[] }
  | { readonly again: string; readonly cause: string | undefined };

type Relayed =
  & { readonly call: number }
  & ({ readonly from: string; readonly batch: Batch } | BatchResult);

interface Call extends PromiseWithResolvers<readonly Outcome[]> {
  readonly to: string;
}

export interface RelayParts {
  readonly clock: Clock;
  readonly access: StoreAccess;
  readonly lease: Lease;
  receive(batch: Batch): Promise<readonly Outcome[]>;
  /** An answer is expected soon. */
  expect(): void;
  /** Asks for a renewal of the lease at once. `review` follows it. */
  renew(): void;
}

export class Relay {
  readonly #parts: RelayParts;
  readonly #calls = new Map<number, Call>();
  #last = 0;
  #isClosed = false;

  constructor(parts: RelayParts) {
    this.#parts = parts;
  }

  /** @throws {TryAgain} If the messages must be sent again. */
  async deliver(
    to: string,
    batch: Batch,
    timeoutMs: number,
  ): Promise<readonly Outcome[]> {
    const { clock, lease, expect, renew } = this.#parts;
    if (this.#isClosed) throw new TryAgain("The node is stopping");
    if (lease.isStale(to)) throw new TryAgain("The other process is silent");
    // Its lease is new, or has just ended.
    if (!lease.isFresh(to)) renew();
    const number = ++this.#last;
    const call = { to, ...Promise.withResolvers<readonly Outcome[]>() };
    this.#calls.set(number, call);
    const timer = clock.setTimeout(
      () => call.reject(new TryAgain("The other process did not answer")),
      timeoutMs,
    );
    this.#post(to, { call: number, from: lease.id, batch })
      .then(
        expect,
        (cause) => call.reject(new TryAgain("The store failed", { cause })),
      );
    try {
      return await call.promise;
    } finally {
      clock.clearTimeout(timer);
      this.#calls.delete(number);
    }
  }

  /** Handles what a poll has found. Rejects if it can't be read, or if the answer can't be stored. */
  async handle(text: string): Promise<void> {
    const { access, receive } = this.#parts;
    const relayed: Relayed = JSON.parse(await access.unseal(text));
    const { call } = relayed;
    if ("outcomes" in relayed) {
      return this.#calls.get(call)?.resolve(relayed.outcomes);
    }
    if ("again" in relayed) {
      const cause = relayed.cause === undefined
        ? undefined
        : new Error(relayed.cause);
      return this.#calls.get(call)?.reject(
        new TryAgain(relayed.again, { cause }),
      );
    }
    const answer: BatchResult = await receive(relayed.batch).then(
      (outcomes) => ({ outcomes }),
      ({ message, cause }: Error) => ({
        again: message,
        cause: cause === undefined ? cause : storeReason(cause),
      }),
    );
    await this.#post(relayed.from, { call, ...answer });
  }

  /** Stops waiting for processes that have gone or are silent. */
  review(): void {
    for (const { to, reject } of this.#calls.values()) {
      if (this.#isClosed || !this.#parts.lease.isFresh(to)) {
        reject(new TryAgain("The other process is gone"));
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    this.review();
  }

  #post(to: string, relayed: Relayed): Promise<void> {
    return this.#parts.access.relay({ to, body: JSON.stringify(relayed) });
  }
}
