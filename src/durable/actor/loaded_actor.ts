/**
 * A durable actor in memory: processes messages, and says what to store.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import {
  listened,
  trimmed,
  withEvent,
} from "../../protocol/messaging/emitted.ts";
import { possibleIn } from "../../protocol/messaging/possible.ts";
import { viewOf } from "../../protocol/messaging/incoming_request.ts";
import { decodeValue } from "../../wire/values/decode.ts";
import { encodeValue } from "../../wire/values/encode.ts";
import type { HostedType } from "./hosted_type.ts";
import type { Input } from "../xstate/held_actor.ts";
import type { LoadedActorHost } from "../activation/activation_host.ts";
import { remember as rememberHandle } from "../../processes/typed/own_handles.ts";
import type { ActorReference } from "../../processes/typed/actor_reference.ts";
import { uuidOf } from "../../protocol/uuid.ts";
import { Agenda, type Setback } from "./agenda.ts";
import type { Changes } from "../xstate/machine_changes.ts";
import { machineText } from "./machine_text.ts";
import { tombstoneOf, withoutAnswers } from "../format/deletion.ts";
import {
  HeldActor,
  type HeldActorHost,
  type MayStart,
} from "../xstate/held_actor.ts";
import type { AnyEvent } from "../xstate/xstate_internals.ts";
import { onClock } from "../xstate/now.ts";
import { stateText } from "../xstate/machine_nodes.ts";
import {
  decodeEvent,
  isRead,
  type Message,
  type Observed,
  OCCURRENCE,
  type Outcome,
  partsOf,
  type ScheduleMessage,
  type SentEvent,
} from "../format/message.ts";
import { failure, Request, type Slot, snapshotOutcome } from "./replies.ts";
import {
  type Bookkeeping,
  decodeRecord,
  encodeRecord,
  fenced,
  historyText,
  isActor,
  newBookkeeping,
  type Outgoing,
  remember,
  removeOutgoing,
  repeated,
  type Sent,
} from "../format/record.ts";
import { Outgoings } from "./outgoing.ts";
import { moveOut } from "../format/receipts.ts";
import type { Commit } from "../../ports/coordination.ts";
import type {
  Append,
  Step,
  StoredActor,
  StoredStatus,
} from "../../ports/store.ts";
import { changed, fitState } from "./stored_fit.ts";
import { changedTerms } from "./terms.ts";
import {
  nextOccurrenceMs,
  removeSchedule,
  setSchedule,
  takeOccurrences,
} from "./schedules.ts";
import { Tickets } from "./tickets.ts";
import { failureNote, noteStarts } from "./notes.ts";
import { keyOf } from "../xstate/timers.ts";

/** A new state, and the rows that are written with it. */
export interface Written {
  readonly append: Append;
  readonly messages?: Omit<Commit, "lease" | "stamp" | "claims">;
}

interface Started {
  readonly held: HeldActor;
  readonly agenda: Agenda;
}

/** Kept as the answer to the message that has created the actor. */
const created: Outcome = { type: "reply", value: "true" };

export class LoadedActor {
  readonly #id: string;
  readonly #host: LoadedActorHost;
  #seq: number;
  readonly #type: HostedType;
  readonly #heldHost: HeldActorHost;
  /** That of an actor that doesn't exist starts when it is needed, since `create` may bring its input. */
  #machine: Started | undefined;
  /** The last number that a deleted actor with this id has used. */
  readonly #formerNumber: number = 0;
  /** How its machine differs from the one that stored it. */
  readonly changes: Changes | undefined;
  /** Whether it has yet to start what was added to its machine. */
  #isBehind = false;
  /** From the latest `release`. Nothing can fail before the first one. */
  #onError!: (error: unknown) => void;
  #books: Bookkeeping;
  /** What is stored instead as long as the actor doesn't exist: its first event creates it, and not a reader. */
  #former: Bookkeeping | undefined;
  readonly #outgoings: Outgoings;
  readonly #steps: Step[] = [];
  /** Only if its type has policies, or had limits. */
  readonly tickets: Tickets | undefined;
  /** What to report once the state is stored. */
  readonly setbacks: Setback[] = [];
  /** Whether there is something to store. */
  isChanged = false;

  /**
   * Restores an actor, or stands for one that doesn't exist.
   *
   * @throws If the machine throws, or no longer fits the stored state.
   */
  constructor(
    id: string,
    type: HostedType,
    host: LoadedActorHost,
    stored: StoredActor | undefined,
  ) {
    const { machine, version } = type;
    this.#id = id;
    this.#host = host;
    this.#type = type;
    this.#seq = stored?.seq ?? 0;
    this.#outgoings = new Outgoings(host.sharesStore);
    const { references } = host;
    const heldHost = this.#heldHost = {
      ...host,
      newEffectId: () => uuidOf(host.random.bytes(16)),
      created: (self: object) =>
        rememberHandle(self, this.#reference().handle as never),
      input: (input: Input) =>
        host.input(input) || this.sendOn(input, this.#onError),
      emitted: (event: object) => {
        const books = this.#books;
        books.emitted &&= withEvent(
          books.emitted,
          event,
          host.wallMs(),
          references,
        );
      },
      report: (error: unknown) => this.#onError(error),
      outgoing: (target: object, event: AnyEvent) => {
        const to = host.durableIdOf(target);
        if (to === undefined) return false;
        this.#outgoings.add(
          this.#books,
          to,
          encodeValue(event, { references }),
        );
        return true;
      },
    };
    const record = stored && decodeRecord(stored.state, references);
    const tickets = record?.bookkeeping.tickets;
    if (type.work || tickets) {
      this.tickets = new Tickets(partsOf(id)[0], type.work, host, tickets);
      this.isChanged = this.tickets.wasInterrupted;
    }
    if (record?.machine) {
      this.#books = record.bookkeeping;
      const { state, ...changes } = fitState(
        id,
        type,
        record.machine,
        this.#books.version,
      );
      this.#books.version = version;
      const held = new HeldActor(id, machine, heldHost, state);
      const agenda = new Agenda(
        held,
        this.#agendaHost(),
        state.failures,
        this.#books.failures,
      );
      this.#machine = { held, agenda };
      if (this.tickets?.restore(held.work)) this.isChanged = true;
      this.changes = changes;
      this.#isBehind = changes.additions.length > 0;
      return;
    }
    const former = record?.bookkeeping ?? newBookkeeping(version);
    this.#books = { ...former, version };
    this.#former = former;
    this.#formerNumber = record?.lastNumber ?? 0;
  }

  /** Takes the first step of an actor that doesn't exist, in place of one that was taken for a reader. */
  #start(input: unknown): Started {
    const former = this.#former!, { isChanged } = this;
    const { machine, version } = this.#type;
    this.#books = { ...former, version };
    this.#outgoings.take();
    this.#steps.length = 0;
    const held = new HeldActor(this.#id, machine, this.#heldHost, {
      input,
      lastNumber: this.#formerNumber,
    });
    const agenda = new Agenda(held, this.#agendaHost(), undefined, undefined);
    this.#machine = { held, agenda };
    this.#record({ type: "xstate.init" });
    this.#former = former;
    this.isChanged = isChanged;
    return this.#machine;
  }

  #agendaHost(): ConstructorParameters<typeof Agenda>[1] {
    const { references, stateBytesMax, wallMs, running, random } = this.#host;
    const admits = (id: string, name: string): boolean =>
      this.tickets?.admits(id, name) ?? true;
    return {
      references,
      stateBytesMax,
      wallMs,
      running,
      random,
      admits,
      policies: this.#type.work,
      firing: this.#host.firing,
      counted: (failures) => this.note(failureNote(failures)),
    };
  }

  #started(): Started {
    return this.#machine ??
      this.#start(this.#type.input?.(partsOf(this.#id)[1]));
  }

  get #held(): HeldActor {
    return this.#started().held;
  }

  get #agenda(): Agenda {
    return this.#started().agenda;
  }

  /** Whether only `create` can start it. */
  get #isMissing(): boolean {
    return !this.exists && this.#type.requireCreate === true;
  }

  get exists(): boolean {
    return this.#former === undefined;
  }

  get books(): Bookkeeping {
    return this.#books;
  }

  get isParked(): boolean {
    return this.#books.failures?.retryAtMs === null;
  }

  /** Whether work runs or should run. */
  get isWorking(): boolean {
    return this.exists && this.#agenda.isBusy;
  }

  /** The effect ids of its work, and the keys of its timers. */
  *pending(): Generator<string, void> {
    if (!this.exists) return;
    yield* this.#held.work.keys();
    for (const timer of this.#held.timers) yield keyOf(timer);
  }

  get outbox(): readonly Outgoing[] {
    return (this.#former ?? this.#books).outbox;
  }

  /** Whether it needs a node even without messages. */
  get isBusy(): boolean {
    return this.outbox.length > 0 || this.isWorking;
  }

  /** When it must continue by itself, by the wall clock; `Infinity` for never. */
  get nextDueAtMs(): number {
    if (!this.exists) return Infinity;
    const isDue = this.#isRetried || (this.#isBehind && !this.#agenda.isParked);
    return isDue
      ? this.#host.wallMs()
      : Math.min(this.#agenda.nextDueAtMs, this.#nextOccurrenceMs);
  }

  get #nextOccurrenceMs(): number {
    return this.isParked ? Infinity : nextOccurrenceMs(this.#books);
  }

  /** Whether `retry` was called, here or on the store. */
  get #isRetried(): boolean {
    return this.#books.failures?.count === 0;
  }

  /**
   * Continues with what is due: timers, or another attempt after a failure.
   *
   * @throws What the machine throws.
   */
  continue(): void {
    this.isChanged = true;
    // Each is stored alone, so that a failure is blamed on its cause.
    if (this.#isBehind || this.#isRetried) return this.#catchUp();
    if (this.#nextOccurrenceMs < this.#agenda.nextDueAtMs) {
      return this.#sendOccurrences();
    }
    this.#agenda.continue((event) => this.#record(event));
  }

  /** It sends them to itself, so that they fare like any other event. */
  #sendOccurrences(): void {
    const mark = this.#outgoings.usesInbox(this.#books, partsOf(this.#id)[0])
      ? OCCURRENCE
      : "";
    for (const event of takeOccurrences(this.#books, this.#host.wallMs())) {
      this.#outgoings.add(this.#books, this.#id, mark + event);
    }
  }

  /** Applies a call of `retry`, and starts what was added to the machine. */
  #catchUp(): void {
    if (this.#isRetried) {
      this.#agenda.retry();
      this.note({ type: "rookery.retried" });
      delete this.#books.failures;
    }
    if (!this.#isBehind) return;
    this.#isBehind = false;
    this.#held.catchUp(this.changes!.additions, changed);
    this.#record(changed);
  }

  /**
   * Processes an event from its own effects and actions.
   *
   * @throws What the machine throws.
   */
  receiveInput(input: Input): void {
    if (!this.#machine) return;
    this.isChanged = true;
    const setback = this.#agenda.attemptAgain(input);
    if (setback) return void this.setbacks.push(setback);
    if (!this.#held.deliver(input)) return;
    this.#record(input.event);
    if (input.run) this.#agenda.succeeded(input.run);
  }

  /** A custom action may send or fail after the actor has left the memory. */
  sendOn(
    { to, event, run, change }: Input,
    onError: (error: unknown) => void,
  ): void {
    if (run) return;
    if (change) return onError(change.error);
    try {
      if (to === 0) return this.#reference().send(event);
      throw new Error(
        `Cannot send "${event.type}" to a child so late. Use sendTo with a delay, or invoke the work`,
      );
    } catch (error) {
      onError(error);
    }
  }

  /** The reference that others have for this actor. */
  #reference(): ActorReference {
    const [type, key] = partsOf(this.#id);
    return this.#host.references.read([type, null, key]) as ActorReference;
  }

  /** Removes a message from the outbox, since its recipient has processed it. */
  confirmed(n: number): void {
    if (removeOutgoing(this.#books, n)) this.isChanged = true;
    if (this.#former) removeOutgoing(this.#former, n);
  }

  /**
   * Processes a message.
   *
   * @throws What the machine throws. Discard this object then, and call `refuse` on a new one.
   */
  receive(batch: Sent, message: Message): Slot {
    const { references } = this.#host;
    const { failures } = this.#books;
    if ("control" in message) {
      if (message.control === "create") return this.#create(batch, message);
      if (message.control === "schedules") {
        return this.#schedule(batch, message);
      }
      if (message.control === "index") {
        this.isChanged ||= this.exists &&
          this.#changedTerms({ ...this.#books }, []) !== undefined;
        return { outcome: { type: "done" } };
      }
      if (message.control === "delete") return this.#delete(batch, message.n);
      if (message.control === "retry" && failures) {
        const retryAtMs = this.#host.wallMs();
        this.#books.failures = { ...failures, count: 0, retryAtMs };
        this.isChanged = true;
      }
      if (message.control === "listen") return this.#listen(batch, message.n);
      if ("isObserver" in message) return { outcome: this.observed() };
      return { outcome: this.view() };
    }
    const { n, event: sent, isRequest, id } = message;
    let event: AnyEvent;
    try {
      event = decodeEvent(sent, references, this.#type.accepts);
    } catch (error) {
      // It is refused again if it is repeated, so there is nothing to store.
      return { outcome: failure("error", references, error) };
    }
    const known = repeated(this.#books, batch.from, n, id);
    if (known) {
      const answer = known === "processed" ? this.view() : known;
      return { outcome: isRequest ? answer : { type: "done" } };
    }
    if (this.#isMissing || message.isOccurrence && !this.exists) {
      return this.#turnDown(batch, n, failure("noproc", references));
    }
    const before = this.#held.snapshot as AnyMachineSnapshot;
    if (failures?.retryAtMs === null) {
      return this.#turnDown(
        batch,
        n,
        failure("parked", references, failures.reason),
      );
    }
    if (before.status !== "active") {
      // A machine that finishes in its first step is created too.
      this.isChanged ||= !this.exists;
      this.#former = undefined;
      return this.#turnDown(batch, n, failure("completed", references));
    }
    const request = isRequest ? new Request(event, this.#host) : undefined;
    this.#catchUp();
    this.#held.send(event);
    if (request) request.isOver = true;
    if (request?.outcome.type === "done") {
      const isIgnored = this.#held.snapshot === before &&
        !onClock(this.#host, () => before.can(event));
      request.outcome = this.view();
      if (isIgnored) request.outcome = failure("unhandled", references);
    }
    const slot = request ?? { outcome: { type: "done" } };
    remember(this.#books, batch, { n, id }, slot.outcome);
    this.#record(event, sent);
    return slot;
  }

  /** Answers without a step. Another delivery may arrive when the actor could take the message, and must fare the same. */
  #turnDown(batch: Sent, n: number, outcome: Outcome): Slot {
    if (batch.isRepeated && !isActor(batch.from)) {
      remember(this.#books, batch, { n }, outcome);
      this.isChanged = true;
    }
    return { outcome };
  }

  /** Parks the actor instead of starting its work. */
  park(error: unknown): void {
    this.#agenda.park(error);
    this.#books.failures = this.#agenda.summary!;
    this.isChanged = true;
  }

  /** Refuses a message with which the machine threw `error`. */
  refuse(batch: Sent, message: Message, error: unknown): Slot {
    const outcome = failure("error", this.#host.references, error);
    if ("event" in message) {
      if (!this.#isMissing) this.#started();
      remember(this.#books, batch, message, outcome);
      if (!this.#isMissing) this.#former = undefined;
      this.isChanged = true;
    } else if (!isRead(message)) {
      return this.#turnDown(batch, message.n, outcome);
    }
    return { outcome };
  }

  #create(
    batch: Sent,
    { n, input }: Extract<Message, { control: "create" }>,
  ): Slot {
    const { references } = this.#host;
    const known = repeated(this.#books, batch.from, n, undefined);
    if (typeof known === "object" && known.type === "failure") {
      return { outcome: known };
    }
    if (known && !this.exists) {
      return { outcome: failure("deleted", references) };
    }
    const existed = known ? known === "processed" : this.exists;
    if (!this.exists) {
      this.#start(decodeValue(input, references));
      remember(this.#books, batch, { n }, created);
      this.#former = undefined;
      this.isChanged = true;
    } else if (!known) this.#turnDown(batch, n, { type: "done" });
    return {
      outcome: this.#reply({ existed, view: viewOf(this.#held.snapshot) }),
    };
  }

  #schedule(batch: Sent, { n, set, remove }: ScheduleMessage): Slot {
    const { references } = this.#host;
    if (!set && remove === undefined) {
      return {
        outcome: this.#isMissing
          ? this.view()
          : this.#reply(this.#books.schedules ?? []),
      };
    }
    const known = repeated(this.#books, batch.from, n, undefined);
    if (known) {
      return { outcome: known === "processed" ? this.#reply(false) : known };
    }
    if (this.#isMissing) return this.#turnDown(batch, n, this.view());
    if (set && this.#status === "done") {
      return this.#turnDown(batch, n, failure("completed", references));
    }
    if (set) decodeEvent(set.event, references, this.#type.accepts);
    const changes = set
      ? setSchedule(this.#books, set, this.#host.wallMs())
      : removeSchedule(this.#books, remove!);
    const outcome = this.#reply(changes);
    if (!changes) return this.#turnDown(batch, n, outcome);
    remember(this.#books, batch, { n }, outcome);
    this.#former = undefined;
    this.isChanged = true;
    return { outcome };
  }

  get #status(): StoredStatus {
    const { status } = this.#held.snapshot as AnyMachineSnapshot;
    return this.isParked ? "parked" : status === "active" ? "active" : "done";
  }

  #changedTerms(books: Bookkeeping, setbacks: Setback[]): Commit["terms"] {
    const snapshot = this.#held.snapshot as AnyMachineSnapshot;
    return changedTerms(
      books,
      this.#type.index,
      snapshot,
      this.#status,
      setbacks,
      this.#agenda.isFailing,
    );
  }

  #reply(answer: unknown): Outcome {
    const { references } = this.#host;
    return {
      type: "reply",
      value: encodeValue(answer, { references, lenient: true }),
    };
  }

  #delete(batch: Sent, n: number): Slot {
    const outcome: Outcome = { type: "done" };
    // Another delivery of the message must not delete the next actor.
    if (!repeated(this.#books, batch.from, n, undefined)) {
      if (!this.exists) return this.#turnDown(batch, n, outcome);
      remember(this.#books, batch, { n }, outcome);
      this.#former = withoutAnswers(this.#books);
      this.isChanged = true;
    }
    return { outcome };
  }

  /** Plans another attempt after `receiveInput`, or else `continue`, has failed. Returns what to report. */
  failed(error: unknown, input: Input | undefined): Setback | undefined {
    this.isChanged = true;
    return this.#agenda.failed(error, input);
  }

  /** Returns the text of the machine's state, and updates the summary of its failures. */
  #machineText(): string {
    this.#catchUp();
    this.#agenda.prune();
    const { failures, summary } = this.#agenda;
    if (summary) this.#books.failures = summary;
    else delete this.#books.failures;
    return machineText(this.#held, failures, this.#host);
  }

  /**
   * Returns the new state for the store. With `claims`, its work runs here afterwards.
   *
   * @throws {TypeError | RangeError} If it can't be stored.
   */
  toAppend(claims = false): Written {
    const { stateBytesMax, node, sharesStore } = this.#host;
    const row = { id: this.#id, seq: this.#seq, writer: node };
    if (this.#former) {
      const lastNumber = this.#machine?.held.lastNumber ?? this.#formerNumber;
      return { append: tombstoneOf(row, this.#former, lastNumber) };
    }
    const machine = this.#machineText();
    this.#books.emitted &&= trimmed(this.#books.emitted, this.#host.wallMs());
    const status = this.#status;
    if (status === "done" && this.#books.schedules) {
      delete this.#books.schedules;
    }
    const terms = this.#changedTerms(this.#books, this.setbacks);
    const { value, context } = this.#held
      .snapshot as AnyMachineSnapshot;
    const tickets = this.tickets?.write(
      this.#books,
      this.#agenda.ready,
      context,
      this.setbacks,
    );
    if (claims || this.#books.started) {
      const runs = this.#agenda.ready.filter(([id, work]) =>
        claims && this.#agenda.mayStart(id, work)
      );
      noteStarts(
        this.#books,
        runs.map(([id]) => id),
        this.#host.running,
        this.#host.wallMs,
      );
    }
    const dueAtMs = this.isBusy ? 0 : this.nextDueAtMs;
    const receipts = sharesStore &&
      moveOut(this.#books, {
        machineLength: machine.length,
        seq: this.#seq,
        wallMs: this.#host.wallMs(),
      });
    const text = sharesStore && this.#held.work.size > 0
      ? fenced(machine)
      : machine;
    const append: Append = {
      ...row,
      state: encodeRecord(text, this.#books, stateBytesMax),
      dueAtMs: dueAtMs < Infinity ? dueAtMs : null,
      status,
      value: stateText(value),
      steps: this.#steps.splice(0),
    };
    return {
      append,
      messages: {
        sent: this.#outgoings.take(),
        ...receipts,
        ...tickets,
        terms,
      },
    };
  }

  /**
   * Performs the effects of the stored state. Call it when that was loaded or accepted. With `startsWork`, it also starts
   * all work that should run and doesn't yet.
   */
  release(onError: (error: unknown) => void, startsWork = true): void {
    this.#onError = onError;
    if (!this.exists || this.#isBehind) return;
    const starts = startsWork && !this.#agenda.isParked;
    const mayStart: MayStart = (id, work) =>
      starts && this.#agenda.mayStart(id, work);
    this.#held.release(mayStart);
    this.#held.resume(mayStart);
    if (!this.isParked) return;
    // Its callbacks have given up their places.
    for (const [id, { name }] of this.#held.work) {
      if (this.tickets?.admits(id, name) === false) this.#held.stopRun(id);
    }
  }

  /** The store has accepted the latest state. */
  accepted(): void {
    this.#seq++;
    this.isChanged = false;
  }

  /** The snapshot as other actors see it. */
  view(): Outcome {
    const { references } = this.#host;
    if (this.#isMissing) return failure("noproc", references);
    return snapshotOutcome(this.#held.snapshot, this.#seq, references);
  }

  /** The snapshot for subscribers and listeners. */
  observed(isLate = false): Observed {
    const { emitted } = this.#former ?? this.#books;
    const possible = this.#isMissing || this.isParked
      ? []
      : onClock(this.#host, () => possibleIn(this.#held.snapshot));
    const outcome: Outcome = this.#isMissing ? { type: "done" } : this.view();
    return {
      ...outcome,
      seq: this.#seq,
      details: { possible, isLate, ...(emitted && { emitted }) },
    };
  }

  #listen({ from }: Sent, n: number): Slot {
    const books = this.#former ?? this.#books;
    const log = listened(books.emitted, this.#host.wallMs());
    const isDone = this.exists &&
      (this.#held.snapshot as AnyMachineSnapshot).status !== "active";
    if (log !== books.emitted && !isDone) {
      books.emitted = log;
      // What the first step emits wasn't kept when it was taken for a reader.
      if (!this.exists) this.#machine = undefined;
      this.isChanged = true;
    }
    return {
      outcome: this.observed(repeated(books, from, n, undefined) !== undefined),
    };
  }

  /** Adds to the history what the machine hasn't seen. */
  note(note: AnyEvent | undefined): void {
    if (!note || !this.exists) return;
    this.#record(note);
    this.#steps.push({ ...this.#steps.pop()!, isNote: true });
  }

  /** Adds an event to the history. */
  #record(event: AnyEvent, sent?: SentEvent): void {
    const { references } = this.#host;
    const { value } = this.#held.snapshot as AnyMachineSnapshot;
    this.#steps.push({
      // Steps that are stored together have the same time.
      atMs: this.#steps[0]?.atMs ?? this.#host.wallMs(),
      event: historyText(event, sent, references),
      value: stateText(value),
    });
    this.#former = undefined;
    this.isChanged = true;
  }
}
