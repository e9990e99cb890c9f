/**
 * Runs one durable actor on this node: takes waiting messages as a batch, stores the new state, and only then performs
 * effects and answers.
 *
 * Other nodes may run the same actor at the same time. The store accepts only one of them, and the others stop.
 *
 * @module
 */
import type { Run } from "../machine/run.ts";
import type { ActivationHost } from "./activation_host.ts";
import { Inbox, type Item, OpenBatch } from "./inbox.ts";
import { LoadedActor } from "./loaded_actor.ts";
import { type Batch, type Outcome, TryAgain } from "../record/message.ts";
import type { Append, StoredActor } from "../../ports/store.ts";
import { Watchers } from "./watchers.ts";

export class Activation {
  readonly #id: string;
  readonly #host: ActivationHost;
  readonly #inbox = new Inbox();
  #actor!: LoadedActor;
  #stored: StoredActor | undefined;
  #running = new Map<string, Run>();
  readonly #watchers: Watchers;
  /** Number of the last message from the outbox that was posted. */
  #posted = 0;
  readonly #loaded = Promise.withResolvers<void>();
  #hasEnded = false;
  /** Whether it has worked since the last `tidy`. */
  #isInUse = true;
  #wake = () => {};

  constructor(id: string, host: ActivationHost) {
    this.#id = id;
    this.#host = host;
    this.#watchers = new Watchers(host.clock, () => this.nudge());
  }

  /**
   * Processes messages.
   *
   * @throws {TryAgain} If they must be sent again.
   * @throws {Error} If the stored state can't be restored.
   */
  receive(
    { from, messages }: Pick<Batch, "from" | "messages">,
  ): Promise<readonly Outcome[]> {
    const batch = new OpenBatch({ from, messages });
    messages.forEach((message, at) => {
      if ("seq" in message) {
        void this.#watch(message.seq)
          .then((outcome) => batch.settle(at, outcome));
      } else if (this.#inbox.isFull || this.#hasEnded) {
        batch.fail(new TryAgain("Too many messages wait"));
      } else this.#add({ message, batch, at, slot: undefined });
    });
    return batch.outcomes;
  }

  /** Ends it if it has nothing to do. */
  nudge(): void {
    this.#wake();
  }

  /** Ends it if it hasn't worked since the last call. */
  tidy(): void {
    if (!this.#isInUse) this.nudge();
    this.#isInUse = false;
  }

  /** Stops if its work is for a state that another process has replaced. */
  check(): void {
    if (!this.#actor?.isBusy) return;
    const messages = [{ n: 0, control: "snapshot" }] as const;
    this.receive({ from: "", messages }).catch(() => {});
  }

  /**
   * Runs the actor until it has nothing to do, or another node does. Returns when it must continue by itself, by the wall
   * clock.
   *
   * @throws {TryAgain} If another node has written to the actor, or the store failed.
   * @throws {Error} If the stored state can't be restored.
   */
  async run(): Promise<number> {
    let reason: unknown = new TryAgain("The actor is not in memory any more");
    try {
      this.#stored = await again(this.#host.load(this.#id));
      this.#restore();
      this.#release();
      this.#loaded.resolve();
      do await this.#turn(); while (
        !this.#host.isClosing && (this.#hasWork || await this.#rest())
      );
      return this.#actor.nextDueAtMs;
    } catch (error) {
      throw reason = error;
    } finally {
      this.#end(reason);
    }
  }

  get #isDue(): boolean {
    const { nextDueAtMs } = this.#actor;
    return nextDueAtMs < Infinity &&
      nextDueAtMs <= this.#host.clock.wallMs();
  }

  get #hasWork(): boolean {
    return !this.#inbox.isEmpty || this.#isDue;
  }

  async #watch(seq: number): Promise<Outcome> {
    await this.#loaded.promise;
    if (this.#hasEnded) return { type: "done" };
    const isNew = this.#stored !== undefined && this.#stored.seq > seq;
    if (isNew && !this.#actor.isChanged) return this.#actor.view();
    return await this.#watchers.wait();
  }

  #add(item: Item): void {
    this.#inbox.add(item);
    this.#wake();
  }

  /** Processes what is due, or else a batch of messages. */
  async #turn(): Promise<void> {
    const isDue = this.#isDue;
    const items = isDue ? [] : this.#inbox.take();
    try {
      const step = this.#process(items, isDue);
      if (!step) return this.#inbox.separate(items);
      if (step.next) await this.#append(step.next);
      else if (items.length > 0) await this.#checkSeq();
      for (const item of items) {
        if ("message" in item) item.batch.settle(item.at, item.slot!.outcome);
      }
    } catch (error) {
      for (const item of items) if ("message" in item) item.batch.fail(error);
      throw error;
    }
  }

  /** Returns what to store, or undefined if one of several items made the machine throw. */
  #process(
    items: readonly Item[],
    isDue: boolean,
  ): { readonly next: Append | undefined } | undefined {
    try {
      if (isDue) this.#actor.continue();
      for (const item of items) this.#processItem(item);
      return { next: this.#next() };
    } catch (error) {
      this.#restore();
      if (items.length > 1) return undefined;
      const [item] = items;
      if (item && "message" in item) {
        item.slot = this.#actor.refuse(item.batch, item.message, error);
        // Nobody can be refused a timer or the result of work.
      } else this.#retryLater(item, error);
      return { next: this.#next() };
    }
  }

  #retryLater(item: Item | undefined, error: unknown): void {
    const input = item && "input" in item ? item.input : undefined;
    const problem = this.#actor.failed(error, input);
    if (problem) this.#host.report(this.#id, problem);
  }

  /** The new state, if it has changed. Throws if it can't be stored. */
  #next(): Append | undefined {
    return this.#actor.isChanged ? this.#actor.toAppend() : undefined;
  }

  #processItem(item: Item): void {
    if ("message" in item) {
      item.slot = this.#actor.receive(item.batch, item.message);
    } else if ("input" in item) this.#actor.receiveInput(item.input);
    else this.#actor.confirmed(item.confirmed);
  }

  async #append(next: Append): Promise<void> {
    const isAccepted = await again(this.#host.append(next));
    if (!isAccepted) throw new TryAgain("Another node has written to it");
    const { seq, state, dueAtMs, writer } = next;
    this.#stored = { seq: seq + 1, state, dueAtMs, writer };
    this.#actor.accepted();
    if (next.status === "deleted") this.#startOver();
    this.#release();
    if (this.#watchers.size > 0) {
      this.#watchers.settle(() => this.#actor.view());
    }
  }

  /** Makes sure that a snapshot is the latest one. */
  async #checkSeq(): Promise<void> {
    const latest = await again(this.#host.load(this.#id));
    if ((latest?.seq ?? 0) === (this.#stored?.seq ?? 0)) return;
    throw new TryAgain("Another node has written to it");
  }

  /** Performs effects and delivers messages of the stored state. */
  #release(): void {
    const { report, post } = this.#host;
    this.#actor.release((error) => {
      report(this.#id, { type: "action", error });
    });
    for (const outgoing of this.#actor.outbox) {
      const { n } = outgoing;
      if (n <= this.#posted) continue;
      this.#posted = n;
      post(this.#id, outgoing, () => this.#add({ confirmed: n }));
    }
  }

  /** After a deletion, the next event creates a new actor. Nothing of the deleted one may reach it. */
  #startOver(): void {
    this.#stopWork();
    this.#running = new Map();
    this.#inbox.dropInputs();
    this.#restore();
  }

  #stopWork(): void {
    for (const run of this.#running.values()) run.stop();
  }

  #restore(): void {
    const host = this.#host;
    const running = this.#running;
    this.#actor = new LoadedActor(this.#id, host.typeOf(this.#id), {
      node: host.node,
      random: host.random,
      references: host.references,
      stateBytesMax: host.stateBytesMax,
      wallMs: () => host.clock.wallMs(),
      durableIdOf: (target) => host.durableIdOf(target),
      input: (input) => {
        if (running !== this.#running) return true;
        if (!this.#hasEnded) this.#add({ input });
        return !this.#hasEnded;
      },
      running,
    }, this.#stored);
  }

  /** Waits for something to do. Returns false if the actor can leave the memory. */
  async #rest(): Promise<boolean> {
    const { clock } = this.#host;
    const { exists, isBusy, nextDueAtMs } = this.#actor;
    const isNeeded = isBusy || this.#watchers.size > 0;
    if (!exists && !isNeeded) return false;
    this.#isInUse = true;
    const woken = Promise.withResolvers<void>();
    this.#wake = woken.resolve;
    const timer = nextDueAtMs < Infinity
      ? clock.setTimeout(woken.resolve, nextDueAtMs - clock.wallMs())
      : undefined;
    await woken.promise;
    clock.clearTimeout(timer);
    this.#wake = () => {};
    // Its first event creates it, not the first reader.
    if (!exists) this.#restore();
    return this.#hasWork || isNeeded;
  }

  #end(reason: unknown): void {
    this.#hasEnded = true;
    this.#loaded.resolve();
    this.#stopWork();
    this.#watchers.settle(() => ({ type: "done" }));
    for (const item of this.#inbox.clear()) {
      if ("message" in item) item.batch.fail(reason);
    }
  }
}

/** Turns a failure of the store into a reason to try again: nobody knows whether it did its work. */
function again<Value>(work: Promise<Value>): Promise<Value> {
  return work.catch((cause) => {
    throw new TryAgain("The store failed", { cause });
  });
}
