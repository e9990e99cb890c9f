/**
 * Runs one durable actor on this node: takes what waits as a batch, stores the new state, and only then performs effects and
 * answers.
 *
 * Several nodes may run an actor without work at the same time: the store accepts one append for each state, and the others
 * load the result. Work starts only after an append has made this process the holder, and nobody else can append then.
 *
 * @module
 */
import type { Address } from "../cluster/links.ts";
import type { Run } from "../xstate/run.ts";
import {
  type Batch,
  type Outcome,
  partsOf,
  TryAgain,
} from "../format/message.ts";
import { failure } from "../actor/replies.ts";
import { DataRefused } from "../store/append_rows.ts";
import { type Committed, INBOX_PAGE } from "../store/store_access.ts";
import { Permits } from "./grants.ts";
import { limitTime } from "../actor/policy.ts";
import type { ActivationHost, Problem } from "./activation_host.ts";
import { ActorRow, type RowUser } from "./actor_row.ts";
import { Claim } from "./claim.ts";
import { LoadedActor } from "../actor/loaded_actor.ts";
import { Outbox } from "./outbox.ts";
import {
  consumedBy,
  isAsked,
  isDeletion,
  type Item,
  letterOf,
  OpenBatch,
  Queue,
  type Received,
  wantedBy,
} from "./mailbox.ts";
import { tracing } from "../../protocol/tracing.ts";
import { ActorSpans } from "./actor_spans.ts";
import { recoveryNote } from "../actor/notes.ts";

/** Lost races in a row after which messages go to the process that keeps winning. */
const CONFLICTS_MAX = 2;

/** Longest sleep, in ms. Timers of runtimes overflow after 24 days. */
const SLEEP_MS_MAX = 24 * 3_600_000;

/** Another process runs the actor. */
export class Elsewhere extends TryAgain {
  readonly address: Address;
  readonly isHolder: boolean;

  constructor(address: Address, isHolder: boolean) {
    super("Another process runs the actor");
    this.address = address;
    this.isHolder = isHolder;
  }
}

/** What to store, and what to report once that is done. */
interface Step {
  readonly next: Committed | undefined;
  readonly problem?: Problem | undefined;
}

export class Activation implements RowUser {
  readonly #id: string;
  readonly #host: ActivationHost;
  readonly #queue = new Queue();
  readonly #row: ActorRow;
  readonly #claim: Claim;
  readonly #outbox: Outbox;
  readonly #spans: ActorSpans | undefined;
  #actor!: LoadedActor;
  #permits: Permits | undefined;
  #running = new Map<string, Run>();
  /** The items of the current turn. */
  #taken: readonly Item[] = [];
  /** Whether its inbox in the store may have events. */
  #hasMail = false;
  /** Whether someone else may have written to it. */
  #isDoubted = false;
  /** Whether the state was read after everything that waits had arrived. */
  #isFresh = false;
  /** Whether the previous turn was for timers, so that the next one is for messages. */
  #wasDue = false;
  #conflicts = 0;
  /** Whether the first attempt of an append is under way. */
  #isAppending = false;
  /** Whether the next append is the first since its work was interrupted. */
  #isRecovery = false;
  /** Why the next append parks it. */
  #verdict: Error | undefined;
  /** Calls of `tidy` until it leaves the memory. Only callers keep it there. */
  #credit = 0;
  #resting: { readonly untilMs: number; wake(): void } | undefined;
  /** Resolves at the end of a turn. */
  #turned: PromiseWithResolvers<void> | undefined;
  #handedOver: PromiseWithResolvers<void> | undefined;
  isAbandoned = false;
  hasEnded = false;

  constructor(id: string, host: ActivationHost) {
    this.#id = id;
    this.#host = host;
    this.#row = new ActorRow(id, host, this);
    this.#claim = new Claim(host);
    this.#spans = tracing.tracer &&
      new ActorSpans(tracing.tracer, id, host.node);
    this.#outbox = new Outbox(
      id,
      host,
      (confirmed) => this.#add({ confirmed }),
    );
  }

  get isHeld(): boolean {
    return this.#claim.isHeld;
  }

  /** The number of pieces of work that run. */
  get runs(): number {
    return [...this.#running.values()].filter(({ isActive }) => isActive)
      .length;
  }

  /** Why the store fails for it, if it does. */
  get storeError(): unknown {
    return this.#row.failure?.cause;
  }

  /** Whether a promise runs, or its result is not stored yet. */
  get hasPromise(): boolean {
    return this.#running.values().some(({ isPromise }) => isPromise);
  }

  /**
   * Processes messages.
   *
   * @throws {TryAgain} If they must be sent again.
   * @throws {Error} If the stored state can't be restored.
   */
  receive(given: Batch): Promise<readonly Outcome[]> {
    this.#row.endBackOff();
    if (this.#row.failure) return Promise.reject(this.#row.failure);
    if (this.#queue.isFull) {
      return Promise.reject(new TryAgain("Too many messages wait"));
    }
    const batch = new OpenBatch(given);
    this.#credit = 2;
    this.#isFresh = false;
    // The process that passed it on can't take the events in the inbox either.
    if (given.isFinal) this.#hasMail = true;
    given.messages.forEach((message, at) =>
      this.#add({ message, batch, at, slot: undefined })
    );
    return batch.outcomes;
  }

  /** Looks at the store: at the inbox, or else for a newer state. Resolves after the next turn. */
  wake(hasMail: boolean): Promise<void> | undefined {
    if (hasMail) this.#hasMail = true;
    else this.#isDoubted = true;
    this.#isFresh = false;
    this.#resting?.wake();
    return this.#row.failure
      ? undefined
      : (this.#turned ??= Promise.withResolvers()).promise;
  }

  /** Resolves once it is loaded, and keeps it in memory for a moment. */
  prepare(): Promise<void> | undefined {
    this.#credit = 2;
    return this.#resting ? undefined : this.wake(false);
  }

  /** Lets work start that waits for a limit. Resolves to whether it has. */
  permit(work: string, lease: string, queue: string): Promise<boolean> {
    if (this.#row.failure) return Promise.reject(this.#row.failure);
    void this.wake(false);
    return (this.#permits ??= new Permits()).add(work, lease, queue);
  }

  /** Whether it continues by itself at this time. */
  knowsOf(dueAtMs: number): boolean {
    return !this.#resting || this.#resting.untilMs <= dueAtMs;
  }

  /** The stored snapshot, if that is at hand and newer. */
  viewAfter(seq: number): Outcome | undefined {
    return this.#resting && this.#row.seq > seq
      ? this.#actor.observed()
      : undefined;
  }

  /** Whether a watcher of this state need not ask the store: a newer one is being stored here, or there is none. */
  notifiesAfter(seq: number): boolean {
    return this.isHeld && (this.#row.seq === seq || this.#isAppending);
  }

  /** Ends it if nobody has called it for a while. Wakes it if the date has run ahead of its timer. */
  tidy(): void {
    const isIdle = --this.#credit <= 0 && !this.isHeld;
    if (isIdle || this.#isPast(this.#resting?.untilMs ?? Infinity)) {
      this.#resting?.wake();
    }
  }

  /** Resolves once it holds nothing any more. The host must be draining. */
  drain(): Promise<void> | undefined {
    this.#resting?.wake();
    return this.hasEnded
      ? undefined
      : (this.#handedOver ??= Promise.withResolvers()).promise;
  }

  /** Stops its work at once, and ends after the call of the store that is under way. */
  abandon(): void {
    this.isAbandoned = true;
    this.#stopWork();
    this.#resting?.wake();
  }

  stalled(error: TryAgain): void {
    if (this.#isAppending) void this.#host.watchers.check(this.#id);
    this.#isAppending = false;
    for (const item of [...this.#taken, ...this.#queue.remove(isAsked)]) {
      if (isAsked(item)) item.batch.fail(error);
    }
    this.#endTurn();
  }

  /**
   * Runs the actor until it has nothing to do, or another process does. Returns when it must continue by itself, by the wall
   * clock.
   *
   * @throws {TryAgain} If another process runs the actor, or the store failed.
   * @throws {Error} If the stored state can't be restored.
   */
  async run(): Promise<number> {
    try {
      // The cause of the activation arrives first.
      await Promise.resolve();
      this.#isFresh = true;
      await this.#row.load();
      this.#adopt();
      while (!this.isAbandoned) {
        this.#leaveIfDrained();
        if (this.#hasWork) await this.#turn();
        else if (this.#isNeeded) await this.#rest();
        else break;
      }
      this.#end();
      return this.#dueAtMs;
    } catch (error) {
      try {
        this.#stopWork();
        if (this.isHeld && !(error instanceof TryAgain)) {
          await this.#row.release();
        }
      } finally {
        this.#end(error);
      }
      throw error;
    }
  }

  get #dueAtMs(): number {
    const isLeft = this.#host.phase !== "running" && !this.isHeld;
    return isLeft
      ? Infinity
      : Math.min(this.#actor.nextDueAtMs, this.#claim.dueAtMs(this.#actor));
  }

  get #hasWork(): boolean {
    return !this.#queue.isEmpty || this.#hasMail || this.#isDoubted ||
      this.#permits?.isEmpty === false || this.#actor.isChanged ||
      this.#isPast(this.#dueAtMs);
  }

  get #isNeeded(): boolean {
    return this.isHeld ||
      (this.#credit > 0 || this.#claim.isWaiting) && this.#actor.exists &&
        this.#host.phase === "running";
  }

  #isPast(atMs: number): boolean {
    return atMs < Infinity && atMs <= this.#host.clock.wallMs();
  }

  #add(item: Item): void {
    this.#queue.add(item);
    this.#resting?.wake();
  }

  /** While the host drains, the actor is handed over as soon as its last promise has been stored. */
  #leaveIfDrained(): void {
    if (this.#host.phase === "running") return;
    if (!this.isHeld) return this.#handedOver?.resolve();
    // Messages that wait may be for its callbacks.
    if (this.hasPromise || this.#hasMail || this.#queue.hasMessages) return;
    this.#stopWork();
    this.#claim.isLeaving = true;
  }

  /** Continues from a state that was read from the store. */
  #adopt(): void {
    const { lease, access } = this.#host;
    const { holder } = this.#row;
    if (
      this.isHeld && (holder !== this.#claim.lease || !access.isCoordinated)
    ) this.#forgetWork();
    this.#claim.set(
      holder === lease && (access.isCoordinated || this.#host.mayClaim)
        ? lease
        : undefined,
    );
    if (holder !== undefined && holder !== lease) {
      if (this.#isFresh && this.#queue.isReading) {
        this.#restore();
        for (const { batch, at, message } of this.#queue.remove(isAsked)) {
          batch.settle(at, this.#actor.receive(batch, message).outcome);
        }
      }
      throw new Elsewhere(holder, true);
    }
    // Another process may have taken them.
    if (this.#queue.remove((item) => "letter" in item).length > 0) {
      this.#hasMail = true;
    }
    this.#restore();
    // Its inbox was postponed while it was parked.
    if (this.#actor.books.failures?.count === 0) this.#hasMail = true;
    this.#release();
  }

  /** Processes what is due, or else a batch of messages. */
  async #turn(): Promise<void> {
    if (this.#hasMail && !this.#queue.hasLetters) await this.#readInbox();
    const isDue = this.#wasDue = this.#isPast(this.#actor.nextDueAtMs) &&
      (!this.#wasDue || this.#queue.isEmpty);
    const items = this.#taken = isDue ? [] : this.#queue.take();
    const { books } = this.#actor;
    const wanted = books.hasReceipts ? wantedBy(items) : [];
    if (wanted.length > 0) await this.#row.receipts(books, wanted);
    if (this.isAbandoned) return;
    const isFresh = this.#isFresh && wanted.length === 0;
    const isDoubted = !isFresh && (this.#isDoubted || items.length > 0);
    this.#isDoubted = this.#isFresh = false;
    const step = this.#process(items, isDue);
    if (!step) this.#queue.separate(items);
    else if (step.next) await this.#store(step.next, step.problem);
    else if (!isDoubted || await this.#row.isCurrent()) this.#answer();
    else {
      await this.#row.load();
      this.#startAgain();
    }
    this.#taken = [];
    this.#endTurn();
  }

  async #readInbox(): Promise<void> {
    this.#hasMail = false;
    if (this.#actor.isParked) {
      if (await this.#row.isCurrent()) await this.#row.postponeInbox();
      else this.#hasMail = this.#isDoubted = true;
      return;
    }
    const entries = await this.#row.inbox();
    this.#hasMail ||= entries.length === INBOX_PAGE &&
      this.#host.phase === "running";
    for (const entry of entries) this.#queue.add(letterOf(entry));
  }

  /** Returns undefined if one of several items made the machine throw. */
  #process(
    items: readonly Item[],
    isDue: boolean,
  ): Step | undefined {
    try {
      if (isDue) this.#actor.continue();
      for (const item of items) {
        const step = (): void => this.#processItem(item);
        if (this.#spans) this.#spans.process(this.#actor, item, step);
        else step();
      }
      return { next: this.#next(items) };
    } catch (error) {
      this.#restore();
      if (items.length > 1) return undefined;
      const [item] = items;
      if (item && "message" in item) {
        item.slot = this.#actor.refuse(item.batch, item.message, error);
        return { next: this.#next(items) };
      }
      // Nobody can be refused a timer or the result of work.
      const problem = this.#actor.failed(
        error,
        item && "input" in item ? item.input : undefined,
      );
      return { next: this.#next(items), problem };
    }
  }

  #processItem(item: Item): void {
    if ("message" in item) {
      const { isParked } = this.#actor;
      item.slot = this.#actor.receive(item.batch, item.message);
      if (isParked && !this.#actor.isParked) this.#hasMail = true;
    } else if ("input" in item) {
      this.#actor.receiveInput(item.input);
      const { run, change } = item.input;
      // Work that still runs beside it may be what ends the process.
      if (
        run?.isPromise && change &&
        !this.#running.values().some(({ isActive }) => isActive)
      ) {
        this.#claim.forgive(this.#actor);
      }
    } else this.#actor.confirmed(item.confirmed);
  }

  /** The append for the changes so far. Throws if they can't be stored. */
  #next(items: readonly Item[]): Committed | undefined {
    const actor = this.#actor;
    const consumed = consumedBy(items);
    const isPermitted = this.#permits?.apply(
      actor.tickets,
      this.#host.mayClaim ? this.#host.lease : undefined,
    );
    const claims = this.#claim.decide(actor);
    if (!claims) actor.tickets?.withdraw();
    else if (isPermitted) actor.isChanged = true;
    if (!actor.isChanged && !consumed) return undefined;
    this.#isRecovery = !this.isHeld && actor.books.started !== undefined;
    if (this.#isRecovery) {
      const { writer } = this.#row.stored!;
      actor.note(recoveryNote(writer, this.#host.node));
      this.#spans?.recover(actor, writer);
    }
    const { append, messages } = actor.toAppend(claims);
    const { lease, stamp } = this.#host;
    const keepsState = append.state === this.#row.stored?.state || undefined;
    const commit = {
      lease,
      stamp: stamp(),
      claims,
      keepsState,
      consumed,
      ...messages,
    };
    const resumeAtMs = actor.books.recoveries?.resumeAtMs ?? 0;
    const isDelayed = !claims && resumeAtMs > 0 && actor.isBusy;
    return {
      ...append,
      commit,
      dueAtMs: isDelayed
        ? Math.min(resumeAtMs, actor.nextDueAtMs)
        : append.dueAtMs,
    };
  }

  async #store(
    next: Committed,
    problem: Problem | undefined,
    isRefusal = false,
  ): Promise<void> {
    const { access } = this.#host, { failedWrites } = access;
    let isAccepted: boolean;
    this.#spans?.appending();
    this.#isAppending = true;
    try {
      isAccepted = await this.#row.append(next, this.#credit > 0);
    } catch (error) {
      if (error instanceof DataRefused) return this.#refuse(error, isRefusal);
      throw error;
    } finally {
      this.#isAppending = false;
    }
    this.#spans?.end(isAccepted ? undefined : "conflict");
    if (!isAccepted) {
      return this.#rejected(next, access.failedWrites > failedWrites);
    }
    const { breaks } = this.#host;
    while (breaks.current) await breaks.current;
    if (this.#isRecovery) {
      this.#host.counters?.repeats.add([partsOf(this.#id)[0], "recovery"]);
    }
    const { report, sent, watchers } = this.#host;
    this.#conflicts = 0;
    if (next.commit.claims && this.#row.holder === undefined) this.abandon();
    this.#claim.set(this.#row.holder);
    this.#actor.accepted();
    if (problem) report(this.#id, problem);
    for (const setback of this.#actor.setbacks.splice(0)) {
      report(this.#id, setback);
    }
    const { tickets, ticketsEnded } = next.commit;
    const movesQueue = tickets || ticketsEnded ||
      next.status === "deleted" && this.#actor.tickets;
    if (this.#verdict) {
      report(this.#id, { type: "parked", error: this.#verdict });
    }
    this.#verdict = undefined;
    // Keeping all finished actors for a while would cost more in garbage collection than loading the few that are read.
    if (next.status === "done") this.#credit = 0;
    if (next.status === "deleted") {
      // The next event creates a new actor. Nothing of the deleted one may reach it.
      this.#forgetWork();
      this.#restore();
    }
    breaks.count(() => this.#release());
    if (next.commit.sent) sent(next.commit.sent);
    watchers.stored(this.#id, this.#row.seq, () => this.#actor.observed());
    if (movesQueue) this.#host.dispatch();
    this.#answer();
  }

  /** Finds the item whose effect the store doesn't take. A message fails alone, and anything else waits. */
  async #refuse(error: DataRefused, isRefusal: boolean): Promise<void> {
    void this.#host.watchers.check(this.#id);
    const [item, other] = this.#taken;
    this.#restore();
    if (other) return this.#queue.separate(this.#taken);
    if (!item || !isAsked(item)) return await this.#setAside(item, error);
    const { batch, message, at } = item;
    // A deletion that arrives again would take its receipt for a success.
    if (!isRefusal && !isDeletion(item)) {
      // If its batch arrives again, it must not pass for processed. Its id stays free for another attempt.
      item.slot = this.#actor.refuse(
        { from: batch.from, first: batch.first, isRepeated: true },
        { ...message, id: undefined },
        error,
      );
      const next = this.#next([item]);
      if (next) return await this.#store(next, undefined, true);
    }
    // Without a stored refusal, no later message of the batch may be processed, and no other delivery may be on its way.
    const later = this.#queue.remove((each): each is Received =>
      isAsked(each) && each.batch === batch
    );
    if (later.length > 0 || batch.isRepeated) {
      batch.fail(new TryAgain("The store failed", { cause: error }));
    } else batch.settle(at, failure("error", this.#host.references, error));
  }

  /** Nobody can be refused a timer, the result of work or an event from the inbox. It waits, and lets other kinds pass. */
  async #setAside(item: Item | undefined, error: DataRefused): Promise<void> {
    this.#taken = [];
    // An earlier attempt with an unknown outcome may still get through.
    this.#isDoubted = true;
    if (item && "letter" in item) {
      this.#queue.remove((each) => "letter" in each);
      this.#hasMail = true;
    } else if (item) this.#queue.defer(item);
    this.#permits?.fail(new TryAgain("The store failed", { cause: error }));
    this.#endTurn();
    if (!this.#queue.hasAsked) await this.#row.backOff(error);
  }

  #rejected({ seq }: Committed, mayBeRepeated: boolean): void {
    const { stored, holder } = this.#row;
    if (this.#row.seq === seq && holder === undefined) {
      this.#host.doubtLease();
      this.#queue.putBack(this.#taken);
      throw new TryAgain("The store has refused the claim");
    }
    // It may have been accepted and replaced since. Inputs aren't recognised if they are processed again.
    if (
      mayBeRepeated && this.#row.seq > seq + 1 && holder !== this.#host.lease
    ) {
      this.#taken = this.#taken.filter((item) => !("input" in item));
    }
    this.#startAgain();
    if (++this.#conflicts < CONFLICTS_MAX || this.isHeld) return;
    throw new Elsewhere(stored?.head.stamp.split(" ")[0] ?? "", false);
  }

  /** Processes the items of this turn again, after the state that someone else has written. */
  #startAgain(): void {
    this.#queue.putBack(this.#taken);
    this.#taken = [];
    void this.#host.watchers.check(this.#id);
    this.#adopt();
  }

  #answer(): void {
    this.#spans?.end();
    this.#permits?.settle(this.#running);
    for (const item of this.#taken) {
      if (isAsked(item)) item.batch.settle(item.at, item.slot!.outcome);
      else if (
        "letter" in item && item.slot!.outcome.type === "failure" &&
        consumedBy([item])
      ) {
        this.#host.refused(this.#id, item.letter.body, item.slot!.outcome);
      }
    }
  }

  /** Performs the effects of the stored state. Only its holder starts work and delivers its outbox. */
  #release(): void {
    const { report, phase } = this.#host;
    // Work that the same append has started and cancelled needs no holder.
    const mayStart = (this.isHeld || !this.#actor.isBusy) &&
      !this.isAbandoned && phase === "running";
    this.#actor.release(
      (error) => report(this.#id, { type: "action", error }),
      mayStart,
    );
    if (mayStart) this.#outbox.post(this.#actor.outbox);
  }

  #stopWork(): void {
    for (const run of this.#running.values()) run.stop();
  }

  /** Stops the work, and drops what it has sent or still sends. */
  #forgetWork(): void {
    this.#stopWork();
    this.#running = new Map();
    this.#queue.remove((item) => "input" in item);
  }

  #restore(): void {
    this.#spans?.end("undone");
    const host = this.#host;
    const running = this.#running;
    const { stored } = this.#row;
    this.#actor = new LoadedActor(this.#id, host.typeOf(this.#id), {
      node: host.node,
      random: host.random,
      references: host.references,
      stateBytesMax: host.stateBytesMax,
      sharesStore: host.access.isCoordinated ? host.sharesStore : undefined,
      wallMs: () => host.clock.wallMs(),
      durableIdOf: host.durableIdOf,
      nextOrder: host.nextOrder,
      starting: (run, name) => {
        this.#spans?.work(this.#actor, run, name);
        limitTime(run, name, host.typeOf(this.#id).work, host.clock);
      },
      firing: (key, name, lateMs, step) => {
        if (lateMs !== undefined) {
          host.counters?.lateness.observe(
            [partsOf(this.#id)[0]],
            lateMs / 1_000,
          );
        }
        if (this.#spans) this.#spans.fire(this.#actor, key, name, step);
        else step();
      },
      input: (input) => {
        if (running !== this.#running) return true;
        if (!this.hasEnded) this.#add({ input });
        return !this.hasEnded;
      },
      running,
    }, stored);
    this.#row.recall(this.#actor.books);
    const isBlamed = stored?.head.isLost &&
      (this.#actor.isWorking || this.#actor.tickets?.wasInterrupted);
    this.#verdict = isBlamed ? this.#claim.blame(this.#actor) : undefined;
    // The end of a lease makes all of its actors due, also those that have nothing left to do.
    if (stored?.dueAtMs === 0 && !this.#actor.isBusy) {
      this.#actor.isChanged = true;
    }
  }

  /** Waits for something to do. */
  async #rest(): Promise<void> {
    const { clock } = this.#host;
    this.#endTurn();
    this.#row.refusals = 0;
    const untilMs = this.#dueAtMs;
    const { promise, resolve: wake } = Promise.withResolvers<void>();
    this.#resting = { untilMs, wake };
    const timer = untilMs < Infinity
      ? clock.setTimeout(wake, Math.min(untilMs - clock.wallMs(), SLEEP_MS_MAX))
      : undefined;
    await promise;
    clock.clearTimeout(timer);
    this.#resting = undefined;
    // Its first event creates it, not the first reader.
    if (!this.#actor.exists) this.#restore();
  }

  #endTurn(): void {
    this.#turned?.resolve();
    this.#turned = undefined;
  }

  #end(error?: unknown): void {
    this.hasEnded = true;
    this.#spans?.end("abandoned");
    this.#stopWork();
    this.#outbox.cancel();
    this.#permits?.fail(error ?? new TryAgain("The actor has left the memory"));
    this.#claim.set(undefined);
    for (const { input } of this.#queue.remove((item) => "input" in item)) {
      this.#actor.sendOn(
        input,
        (error) => this.#host.report(this.#id, { type: "action", error }),
      );
    }
    if (error !== undefined) void this.#host.watchers.check(this.#id);
    for (const item of [...this.#taken, ...this.#queue.remove(isAsked)]) {
      if (isAsked(item)) {
        item.batch.fail(
          error ??= new TryAgain("The actor is not in memory any more"),
        );
      }
    }
    this.#endTurn();
    this.#handedOver?.resolve();
  }
}
