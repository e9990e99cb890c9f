/**
 * Decides whether this process claims the work of an actor, and deals with work that ends its process.
 *
 * Each time the holder of an actor is revoked, the actor is blamed, and so are its innocent neighbours. So the more often
 * actors were blamed, the later and the fewer at a time they start again, until one runs alone. Work that has run for a while
 * gets only a part of the next blame.
 *
 * @module
 */
import type { ActivationHost } from "./activation_host.ts";
import type { LoadedActor } from "../actor/loaded_actor.ts";

/** Blame from which on work is delayed, and at which its actor is parked. */
const DELAYED = 3, PARKED = 7;

/** Shortest delay, in ms. It doubles with each further blame, and a random part makes it up to three times as long. */
const DELAY_MS = 1_500;

/** Places for work on trial in a process. Work takes one from a blame of 4, eight from 5, and all from 6. */
const PLACES = 64;

/** How long a trial lasts, in ms, and the blame for work that has passed it. */
const TRIAL_MS = 10_000, BLAME_AFTER_TRIAL = 0.25;

/** How long work must run until its blame is forgotten, in ms. */
const HEALTHY_MS = 300_000;

/** Time between two attempts to get places, in ms. */
const WAIT_MS = 500;

type ClaimHost = Pick<
  ActivationHost,
  "clock" | "random" | "mayClaim" | "trials"
>;

export class Claim {
  readonly #host: ClaimHost;
  /** The lease under which this process holds the actor. */
  #lease: string | undefined;
  #sinceMs = 0;
  #places = 0;
  #notBeforeMs = 0;
  /** Whether the next append hands the actor over. */
  isLeaving = false;

  constructor(host: ClaimHost) {
    this.#host = host;
  }

  get lease(): string | undefined {
    return this.#lease;
  }

  get isHeld(): boolean {
    return this.#lease !== undefined;
  }

  /** Whether its work waits for places. */
  get isWaiting(): boolean {
    return this.#notBeforeMs > this.#host.clock.wallMs();
  }

  /** The store names this lease as the holder, or none of this process. */
  set(lease: string | undefined): void {
    if (lease === undefined) this.#endTrial();
    else if (!this.isHeld) this.#sinceMs = this.#host.clock.wallMs();
    this.#lease = lease;
  }

  /** Counts that the holder of an actor was revoked. Returns an error if that parks it. */
  blame(actor: LoadedActor): Error | undefined {
    const { clock, random } = this.#host;
    const { books } = actor;
    const before = books.recoveries;
    const count = (before?.count ?? 0) + 1;
    const blame = (before?.blame ?? 0) +
      (before?.hasPassed ? BLAME_AFTER_TRIAL : 1);
    actor.isChanged = true;
    if (blame >= PARKED) {
      const error = new Error(
        `its process died or was blocked ${count} times while its work ran`,
      );
      delete books.recoveries;
      actor.park(error);
      return error;
    }
    const delayMs = DELAY_MS * 2 ** (blame - DELAYED) *
      (1 + random.bytes(1)[0]! / 128);
    const resumeAtMs = blame < DELAYED
      ? 0
      : Math.ceil(clock.wallMs() + delayMs);
    books.recoveries = { count, blame, resumeAtMs };
  }

  /** Work of the actor has ended by itself. */
  forgive({ books }: LoadedActor): void {
    if (books.recoveries) delete books.recoveries;
  }

  /** When the claim needs an append, by the wall clock; `Infinity` for never. */
  dueAtMs(actor: LoadedActor): number {
    const { recoveries } = actor.books;
    if (!this.isHeld) {
      const isWanted = actor.isBusy && this.#host.mayClaim;
      return isWanted
        ? Math.max(recoveries?.resumeAtMs ?? 0, this.#notBeforeMs)
        : Infinity;
    }
    if (!actor.isBusy || this.isLeaving) return 0;
    if (!recoveries) return Infinity;
    return this.#sinceMs + (recoveries.hasPassed ? HEALTHY_MS : TRIAL_MS);
  }

  /** Returns whether the next append claims the actor. Marks it as changed if that needs one. */
  decide(actor: LoadedActor): boolean {
    const { books } = actor;
    if (!actor.isBusy && !books.tickets) this.forgive(actor);
    const claims = actor.isBusy && !this.isLeaving &&
      (this.isHeld || this.#admit(actor));
    if (claims !== this.isHeld) actor.isChanged = true;
    else if (claims && books.recoveries && this.#isDue(actor)) {
      if (books.recoveries.hasPassed) delete books.recoveries;
      else books.recoveries = { ...books.recoveries, hasPassed: true };
      actor.isChanged = true;
    }
    if (!books.recoveries || books.recoveries.hasPassed) this.#endTrial();
    return claims;
  }

  #isDue(actor: LoadedActor): boolean {
    return this.dueAtMs(actor) <= this.#host.clock.wallMs();
  }

  #admit(actor: LoadedActor): boolean {
    if (!this.#isDue(actor)) return false;
    const { trials, clock } = this.#host;
    const level = Math.floor(actor.books.recoveries?.blame ?? 0) - DELAYED;
    if (level < 1 || this.#places > 0) return true;
    const places = 8 ** (level - 1);
    if (trials.places + places > PLACES) {
      this.#notBeforeMs = clock.wallMs() + WAIT_MS;
      return false;
    }
    trials.places += this.#places = places;
    return true;
  }

  #endTrial(): void {
    this.#host.trials.places -= this.#places;
    this.#places = 0;
  }
}
