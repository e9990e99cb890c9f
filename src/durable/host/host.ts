/**
 * Runs durable actors on this node, and passes on the messages for those that run elsewhere.
 *
 * @module
 */
import type { Letter } from "../../ports/coordination.ts";
import type { Lease } from "../cluster/lease.ts";
import type { Address, Links } from "../cluster/links.ts";
import { Pauses } from "../caller/pauses.ts";
import { ownerOf } from "../cluster/placement.ts";
import type { Router } from "../caller/router.ts";
import type { HostedType } from "../actor/hosted_type.ts";
import { Misfit } from "../actor/stored_fit.ts";
import { deleteDone } from "../format/deletion.ts";
import {
  type Batch,
  isRead,
  type Outcome,
  partsOf,
  TryAgain,
} from "../format/message.ts";
import { failure } from "../actor/replies.ts";
import { Activation, Elsewhere } from "../activation/activation.ts";
import type {
  ActivationHost,
  NodeServices,
} from "../activation/activation_host.ts";
import { Breaks } from "../activation/breaks.ts";
import { PAGE, Wakeups } from "./wakeups.ts";
import type { Waiting } from "../../api/durable_waiting.ts";
import { explain } from "../operate/explain.ts";
import { encodeValue } from "../../wire/values/encode.ts";

/** Time until the next attempt to load an actor that can't be restored, in ms. */
const BROKEN_MS = 60_000;

/** The same if the store has failed for it. */
const FAILED_MS = 2_000;

/** Time between two searches for idle actors, which leave the memory, in ms. */
const TIDY_MS = 2_000;

/** How often messages are passed on before their sender must try again. */
const HOPS_MAX = 2;

/** How long a request for the next snapshot waits if it doesn't say, in ms. */
const WATCH_MS = 4_000;

/** What the host needs from its node. */
export interface DurableHostParts {
  readonly services: NodeServices;
  readonly lease: Lease;
  readonly links: Links;
  readonly router: Router;
  /** Asks for a renewal of the lease at once. */
  renew(): void;
  /** Asks for a search for due actors at once. */
  rescan(): void;
  /** The next polls will find something. */
  expect(): void;
  /** Asks for a look at the work that waits for limits. */
  dispatch(): void;
}

export class DurableHost {
  readonly #parts: DurableHostParts;
  readonly #services: NodeServices;
  readonly #types = new Map<string, HostedType>();
  readonly #activations = new Map<string, Activation>();
  readonly #runs = new Set<Promise<void>>();
  /** Actors that can't be restored, with the time of the next attempt, and the version that would fit. */
  readonly #broken = new Map<
    string,
    { readonly untilMs: number; readonly version?: string | undefined }
  >();
  /** Connected nodes that are being told to poll. */
  readonly #hinted = new Set<string>();
  readonly #activationHost: ActivationHost;
  readonly #wakeups: Wakeups;
  #tidying: unknown;
  #phase: ActivationHost["phase"] = "running";

  constructor(parts: DurableHostParts) {
    this.#parts = parts;
    const { services, lease } = parts;
    const { clock, access } = this.#services = services;
    const phase = (): ActivationHost["phase"] => this.#phase;
    let stamps = 0, order = 0;
    this.#activationHost = {
      ...services,
      pauses: new Pauses(clock),
      breaks: new Breaks(clock),
      trials: { places: 0 },
      get phase() {
        return phase();
      },
      get lease() {
        return lease.id;
      },
      get mayClaim() {
        return lease.isHeld && phase() === "running";
      },
      stamp: () => `${lease.id} ${++stamps}`,
      doubtLease: parts.renew,
      dispatch: parts.dispatch,
      nextOrder: () =>
        order = Math.max(order + 1, Math.floor(clock.wallMs() * 1_000)),
      typeOf: (id) => this.#types.get(partsOf(id)[0])!,
      sharesStore: (type) => this.#types.has(type) || lease.isShared(type),
      sent: (letters) => this.#sent(letters),
    };
    this.#wakeups = new Wakeups({
      clock,
      hurry: parts.rescan,
      find: (untilMs, after) =>
        access.coordination.findFree({
          types: [...this.#types.keys()],
          untilMs,
          limit: PAGE,
          after,
        }),
      isWanted: ({ id, isOwn, dueAtMs }) => {
        if (this.#activations.get(id)?.knowsOf(dueAtMs) || this.#isBroken(id)) {
          return false;
        }
        return isOwn || this.#isOwner(id);
      },
      isWorking: (id) => this.#activations.get(id)?.isHeld ?? false,
      wake: (id, hasMail) =>
        access.health.isFailing ? undefined : this.#activate(id).wake(hasMail),
    });
  }

  /** Ids of the actors in memory. */
  get loaded(): readonly string[] {
    return [...this.#activations.keys()];
  }

  get types(): ReadonlyMap<string, HostedType> {
    return this.#types;
  }

  /** Whether it takes actors that it doesn't hold yet. */
  get isTaking(): boolean {
    return this.#phase === "running" && !this.#services.access.health.isFailing;
  }

  add(name: string, type: HostedType): void {
    this.#types.set(name, type);
  }

  /**
   * Processes messages, or passes them on to the process that runs the actor.
   *
   * @throws {TryAgain} If the messages must be sent again.
   */
  async receive(batch: Batch): Promise<readonly Outcome[]> {
    const { to, messages: [first], isFinal, hops = 0 } = batch;
    const { access: { health }, references } = this.#services;
    if (!first) {
      this.#parts.expect();
      return [];
    }
    if ("seq" in first) {
      return [await this.watch(to, first.seq, first.waitMs ?? WATCH_MS)];
    }
    if (this.#phase === "closed") throw new TryAgain("The node is stopping");
    if (!this.#types.has(partsOf(to)[0])) {
      throw new TryAgain("This node doesn't host the type");
    }
    if ("control" in first && first.control === "waiting") {
      const value = encodeValue(await this.waiting(to));
      return batch.messages.map(() => ({ type: "reply", value }));
    }
    if (
      (health.fails("append") || health.fails("lease")) &&
      !batch.messages.every(isRead)
    ) {
      throw new TryAgain("The store failed", { cause: health.error });
    }
    try {
      if (this.#phase === "draining") this.#passOn(to);
      return await this.#activate(to).receive(batch);
    } catch (error) {
      const { router } = this.#parts;
      if (
        error instanceof Elsewhere && hops < HOPS_MAX &&
        this.#isReachable(error)
      ) {
        return await router.deliver(error.address, {
          ...batch,
          hops: hops + 1,
        });
      }
      if (error instanceof TryAgain) throw error;
      const other = isFinal ? undefined : this.#fitting(to, error);
      if (other !== undefined) {
        return await router.deliver(other, { ...batch, isFinal: true });
      }
      const outcome = failure("error", references, error);
      return batch.messages.map(() => outcome);
    }
  }

  /** What an actor of a hosted type waits for. */
  waiting(id: string): Promise<Waiting> {
    return explain(id, this.#services, {
      type: this.#activationHost.typeOf(id),
      references: this.#services.references,
      fitsElsewhere: (error) => this.#fitting(id, error) !== undefined,
    }, this.#activations.get(id)?.storeError);
  }

  /** The number of pieces of work that run here, by type. */
  running(): ReadonlyMap<string, number> {
    const counts = new Map(this.#types.keys().map((type) => [type, 0]));
    for (const [id, { runs }] of this.#activations) {
      const [type] = partsOf(id);
      if (runs > 0) counts.set(type, counts.get(type)! + runs);
    }
    return counts;
  }

  /** Resolves to the snapshot after `seq`, or to `done`. */
  watch(
    id: string,
    seq: number,
    waitMs: number,
    signal?: AbortSignal,
  ): Promise<Outcome> {
    if (this.#phase === "closed") {
      return Promise.reject(new TryAgain("The node is stopping"));
    }
    const { watchers } = this.#services;
    const activation = this.#activations.get(id);
    const newer = activation?.viewAfter(seq);
    if (newer) return Promise.resolve(newer);
    const outcome = watchers.wait(id, seq, waitMs, signal);
    if (!activation?.notifiesAfter(seq)) void watchers.check(id);
    return outcome;
  }

  /** Wakes actors that are due. Returns the time until the next call, in ms. */
  async scan(intervalMs: number): Promise<number> {
    const isIdle = this.#types.size === 0 || this.#phase !== "running";
    return isIdle ? intervalMs : await this.#wakeups.scan(intervalMs);
  }

  /** Other actors fall to this node than before, or the store works again. */
  review(): void {
    this.#wakeups.rewind();
    if (!this.#services.access.health.isFailing) {
      this.#activationHost.pauses.endAll();
    }
  }

  /** The inbox of an actor has events. Returns whether this process takes care of them. */
  hasMail(id: string): boolean {
    const activation = this.#activations.get(id);
    if (
      activation?.hasEnded === false && (this.isTaking || activation.hasPromise)
    ) {
      void activation.wake(true);
    } else if (!this.#isOwner(id)) return false;
    else if (this.#isBroken(id)) {
      const { access, report, clock } = this.#services;
      if (this.#broken.get(id)!.untilMs <= clock.nowMs() + FAILED_MS) {
        return true;
      }
      access.postpone(id).catch((error) =>
        report(id, { type: "store", error })
      );
    } else if (!this.#wakeups.now(id, true)) this.#parts.expect();
    return true;
  }

  /** Loads an actor for `permit`. */
  async prepare(id: string): Promise<void> {
    if (this.#phase === "running") await this.#activate(id).prepare();
  }

  /** Lets work start that waits for a limit. Resolves to whether it has. */
  async permit(
    id: string,
    work: string,
    lease: string,
    queue: string,
  ): Promise<boolean> {
    return this.#phase === "running" &&
      await this.#activate(id).permit(work, lease, queue);
  }

  /** Someone else may have changed an actor. */
  check(id: string): void {
    this.#broken.delete(id);
    const activation = this.#activations.get(id);
    if (activation?.isHeld) void activation.wake(false);
  }

  /** Deletes old actors. Of the nodes that host a type, one does it. */
  async deleteDone(): Promise<void> {
    for (const id of this.#broken.keys()) {
      if (!this.#isBroken(id)) this.#broken.delete(id);
    }
    const { clock, node, access } = this.#services;
    for (const [name, { deleteDoneAfterMs }] of this.#types) {
      if (deleteDoneAfterMs === undefined || !this.#isOwner(`${name}/`)) {
        continue;
      }
      const beforeMs = clock.wallMs() - deleteDoneAfterMs;
      if (beforeMs < 0) continue;
      await deleteDone(
        access.store,
        name,
        beforeMs,
        node,
        () => this.#phase !== "running",
      );
    }
  }

  /** Stops all work, since its lease was revoked. */
  abandon(): void {
    for (const activation of this.#activations.values()) activation.abandon();
  }

  /** Starts no more work. Resolves once running promises have finished, and their actors are handed over. */
  async drain(): Promise<void> {
    this.#enter("draining");
    await Promise.all(
      [...this.#activations.values()].map((activation) => activation.drain()),
    );
  }

  /** Stops all work. Resolves once the appends that are under way have ended. */
  async close(): Promise<void> {
    this.#enter("closed");
    this.#activationHost.pauses.close();
    this.#services.clock.clearTimeout(this.#tidying);
    this.#services.watchers.release();
    this.abandon();
    await Promise.all(this.#runs);
  }

  /** A node that drains starts no callbacks, so it leaves their events to another one, if there is one. */
  #passOn(id: string): void {
    const activation = this.#activations.get(id);
    const other = this.#parts.lease.ownerOf(id, partsOf(id)[0]);
    if (other === undefined || activation?.hasPromise) return;
    throw activation?.isHeld
      ? new TryAgain("The actor is being handed over")
      : new Elsewhere(other, false);
  }

  #enter(phase: ActivationHost["phase"]): void {
    if (this.#phase !== "closed") this.#phase = phase;
    this.#wakeups.close();
  }

  /** The process that should run an actor without a holder. */
  #ownerOf(id: string, version?: string): Address | undefined {
    const { lease, links } = this.#parts;
    const [type] = partsOf(id);
    if (this.#services.access.isCoordinated) {
      return lease.ownerOf(id, type, version);
    }
    return ownerOf(id, links.hostsOf(type, version));
  }

  #isOwner(id: string): boolean {
    const owner = this.#ownerOf(id);
    return owner === this.#parts.lease.id || owner === this.#services.node;
  }

  /** A holder may be so new that this process doesn't know its lease yet. */
  #isReachable({ address, isHolder }: Elsewhere): boolean {
    return isHolder || this.#parts.lease.isFresh(address);
  }

  #isBroken(id: string): boolean {
    const broken = this.#broken.get(id);
    return broken !== undefined &&
      broken.untilMs > this.#services.clock.nowMs() &&
      (broken.version === undefined ||
        this.#ownerOf(id, broken.version) === undefined);
  }

  /** Returns a process with the version of an actor that doesn't fit this node's machine. */
  #fitting(id: string, error: unknown): Address | undefined {
    const version = this.#otherVersion(id, error);
    return version === undefined ? undefined : this.#ownerOf(id, version);
  }

  #otherVersion(id: string, error: unknown): string | undefined {
    const isOther = error instanceof Misfit &&
      error.version !== this.#activationHost.typeOf(id).version;
    return isOther ? error.version : undefined;
  }

  /** Lets the recipients of stored events know. That only saves time: polls find them too. */
  #sent(letters: readonly Letter[]): void {
    const { router } = this.#parts;
    for (const { to } of letters) {
      const owner = this.hasMail(to) ? undefined : this.#ownerOf(to);
      const node = owner && router.connected(owner);
      if (!node || this.#hinted.has(node)) continue;
      this.#hinted.add(node);
      const done = (): boolean => this.#hinted.delete(node);
      router.deliver(node, { to, from: "", messages: [] }).then(done, done);
    }
  }

  #activate(id: string): Activation {
    const known = this.#activations.get(id);
    if (known && !known.hasEnded) return known;
    const activation = new Activation(id, this.#activationHost);
    this.#activations.set(id, activation);
    const run = this.#run(id, activation);
    this.#runs.add(run);
    void run.then(() => this.#runs.delete(run));
    this.#tidyLater();
    return activation;
  }

  #tidyLater(): void {
    this.#tidying ??= this.#services.clock.setTimeout(() => {
      this.#tidying = undefined;
      for (const activation of this.#activations.values()) activation.tidy();
      if (this.#activations.size > 0) this.#tidyLater();
    }, TIDY_MS);
  }

  async #run(id: string, activation: Activation): Promise<void> {
    let dueAtMs = Infinity;
    try {
      dueAtMs = await activation.run();
      this.#broken.delete(id);
    } catch (error) {
      if (!(error instanceof TryAgain)) this.#failed(id, error);
      else if (error.cause !== undefined && this.isTaking) {
        this.#broken.set(id, {
          untilMs: this.#services.clock.nowMs() + FAILED_MS,
        });
      }
    }
    if (this.#activations.get(id) === activation) this.#activations.delete(id);
    this.#wakeups.at(id, dueAtMs);
  }

  /** Lets a process whose machine fits do what is due, or else reports the actor. */
  #failed(id: string, error: unknown): void {
    const { clock, report } = this.#services;
    const other = this.#fitting(id, error);
    if (other === undefined) {
      this.#broken.set(id, {
        untilMs: clock.nowMs() + BROKEN_MS,
        version: this.#otherVersion(id, error),
      });
      return report(id, { type: "unreadable", error });
    }
    const messages = [{ n: 0, control: "snapshot" }] as const;
    // If it doesn't arrive, the next search or poll finds the actor again.
    this.#parts.router.deliver(other, {
      to: id,
      from: "",
      messages,
      isFinal: true,
    }).catch(() => {});
  }
}
