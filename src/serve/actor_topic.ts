/**
 * Follows an actor for one subscription. It has no queue: a client that is behind gets the latest snapshot, and the events
 * that the actor still has.
 *
 * @module
 */
import type { Interest } from "../processes/typed/observable_handle.ts";
import type { Observation } from "../processes/typed/observation.ts";
import type { Wanted } from "../protocol/served.ts";
import { Access, idOf, NO_REFRESH } from "./access.ts";
import type { Follower } from "./feeds.ts";
import { readFinished } from "./finished_actor.ts";
import type { Reporter, Visitor } from "./presence.ts";
import { SentView } from "./sent_view.ts";
import type { Attempt, Subscription, Topic } from "./subscription.ts";

const reading = { operation: "read" } as const;

export class ActorTopic implements Topic {
  wanted: Wanted;
  #sent: SentView | undefined;

  constructor(wanted: Wanted) {
    this.wanted = wanted;
  }

  attempt(subscription: Subscription): Attempt {
    const { type, key, listens, finishedIn } = this.wanted;
    this.#sent ??= new SentView(subscription, this.wanted);
    // The hashes leave the memory with the first view.
    this.wanted = { type, key, listens, finishedIn };
    return new ActorAttempt(subscription, this.wanted, this.#sent);
  }
}

class ActorAttempt implements Attempt, Follower {
  readonly #subscription: Subscription;
  readonly #wanted: Wanted;
  readonly #sent: SentView;
  #access!: Access;
  #listens = false;
  #latest: Observation | undefined;
  /** The one state for which the permission holds, if `authorize` has read it. */
  #allowed: Observation | "all" = "all";
  /** Whether the store may have lost what the client got last. */
  #isRewound = false;
  /** What a reauthorization has yet to run. The caller may have another role now, and so another view of the same state. */
  #due: "authorize" | "view" | undefined;
  #state: "idle" | "preparing" | "stopped" = "idle";
  #unfollow: (() => void) | undefined;
  /** Both are set while its user is present. */
  #visitor: Visitor | undefined;
  #reporter: Reporter | undefined;

  constructor(subscription: Subscription, wanted: Wanted, sent: SentView) {
    this.#subscription = subscription;
    this.#wanted = wanted;
    this.#sent = sent;
  }

  async start(): Promise<void> {
    const subscription = this.#subscription, wanted = this.#wanted;
    const { service, session } = subscription.outlet, { feeds } = service;
    try {
      this.#access = new Access(service, session.login, wanted);
      const { handle, spec } = this.#access;
      let read: Promise<Observation> | undefined;
      const verdict = await this.#access.authorize(
        reading,
        () => read ??= this.#read("snapshots"),
        subscription.isRefused ? NO_REFRESH : undefined,
      );
      if (verdict) this.#allowed = await read ?? "all";
      // `authorize` may have refused only because the actor is gone.
      else if (wanted.finishedIn !== undefined) await read;
      if (this.#isStopped()) return;
      if (!verdict) return subscription.refuse();
      this.#listens = wanted.listens === true &&
        spec.view.emitted !== undefined;
      const interest = this.#listens ? "events" : "snapshots";
      const first =
        await (read && !this.#listens ? read : this.#read(interest));
      if (this.#isStopped()) return;
      this.#isRewound = this.#sent.isAheadOf(first);
      this.#bePresent();
      this.next(first);
      if (this.#isStopped() || first.isLast) return;
      this.#unfollow = feeds.follow(handle, interest, first, this);
      // The feed's latest state may have ended it.
      if (this.#isStopped()) this.#unfollow();
    } catch (error) {
      this.fail(error);
    }
  }

  next(seen: Observation): void {
    // What the feed has had before this subscription follows it is no news.
    if (seen.isRewound && this.#unfollow) {
      this.#isRewound = true;
      this.#sent.loseEvents();
    } else if (!seen.isAfter(this.#latest)) return;
    this.#latest = seen;
    this.#reporter?.saw(seen);
    this.flush();
  }

  expire(): void {
    this.#due = "authorize";
    this.flush();
  }

  heard(): void {
    this.#reporter?.heard(this.#visitor!);
  }

  flush(): void {
    const seen = this.#latest,
      subscription = this.#subscription,
      sent = this.#sent.seen;
    if (!seen || this.#state !== "idle" || seen === sent && !this.#due) return;
    // A client that is behind loses its permission as soon as any other.
    if (!subscription.isReady && this.#due !== "authorize") return;
    const work = sent && this.#isAllowed(seen) ? this.#send : this.#prepare;
    void subscription.outlet.session.context.runInAsyncScope(work, this, seen);
  }

  fail(error: unknown): void {
    if (!this.#isStopped()) this.#subscription.fail(error);
  }

  stop(): void {
    this.#state = "stopped";
    this.#sent.pause();
    this.#unfollow?.();
    this.#reporter?.remove(this.#visitor!);
  }

  #read(interest: Interest): Promise<Observation> {
    const { handle } = this.#access, { finishedIn } = this.#wanted;
    const read = (): Promise<Observation> =>
      this.#subscription.outlet.service.feeds.read(handle, interest);
    return finishedIn === undefined
      ? read()
      : readFinished(handle, finishedIn, read);
  }

  #isStopped(): boolean {
    return this.#state === "stopped";
  }

  #isAllowed(seen: Observation): boolean {
    return this.#due !== "authorize" &&
      (this.#allowed === "all" || this.#allowed === seen);
  }

  /** Call it whenever `authorize` has agreed, since the caller may have changed. */
  #bePresent(): void {
    const id = this.#access.presentId();
    const before = this.#visitor, reporter = this.#reporter;
    if (id === before?.id) return;
    const { outlet } = this.#subscription, { service, session } = outlet;
    const fail = (error: unknown): void => this.fail(error);
    this.#visitor = id === undefined ? undefined : { id, session, fail };
    this.#reporter = this.#visitor &&
      service.presences.visit(this.#access.handle, this.#visitor);
    if (this.#visitor) outlet.expectAnswers();
    reporter?.remove(before!);
  }

  /** Sends a state that needs `authorize` first, or a time slice, as all of a client's subscriptions may at once. */
  async #prepare(seen: Observation): Promise<void> {
    const { service, session } = this.#subscription.outlet;
    this.#state = "preparing";
    try {
      if (!this.#isAllowed(seen)) {
        this.#due &&= "view";
        this.#allowed = "all";
        const verdict = await this.#access.authorize(
          reading,
          () => this.#allowed = seen,
        );
        if (this.#isStopped()) return;
        if (!verdict) return session.revoke();
        this.#bePresent();
      }
    } catch (error) {
      return this.fail(error);
    }
    const turn = service.slices.turn(idOf(session.login.caller) ?? session);
    if (turn) await turn;
    if (this.#isStopped()) return;
    this.#state = "idle";
    // Even if there is a newer state, or an actor that changes faster than `authorize` runs would never be shown.
    if (this.#subscription.hasRoom) this.#send(seen);
    this.flush();
  }

  #send(seen: Observation): void {
    const isRewound = this.#isRewound && seen === this.#latest;
    if (isRewound) this.#isRewound = false;
    if (this.#due === "view") this.#due = undefined;
    try {
      this.#sent.send(this.#access, seen, this.#listens, isRewound);
      if (seen.isLast) this.#subscription.finish();
    } catch (error) {
      this.#reporter?.remove(this.#visitor!, true);
      this.fail(error);
    }
  }
}
