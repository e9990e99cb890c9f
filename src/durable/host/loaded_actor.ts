/**
 * A durable actor in memory: processes messages, and says what to store.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import { encodeValue } from "../../wire/values/encode.ts";
import type { HostedType } from "../machine/hosted_type.ts";
import type { Input } from "../machine/held_actor.ts";
import type { LoadedActorHost } from "./activation_host.ts";
import {
  afterFailure,
  isBackingOff,
  nextAttemptMs,
  TRYING,
} from "../record/failures.ts";
import { tombstoneOf, withoutAnswers } from "../record/deletion.ts";
import { HeldActor } from "../machine/held_actor.ts";
import type { AnyEvent } from "../machine/xstate_internals.ts";
import { stateText } from "../machine/machine_nodes.ts";
import {
  decodeEvent,
  type Message,
  type Outcome,
  partsOf,
  type SentEvent,
} from "../record/message.ts";
import {
  failure,
  Request,
  type Slot,
  snapshotOutcome,
} from "../record/replies.ts";
import {
  addOutgoing,
  type Bookkeeping,
  decodeRecord,
  encodeMachine,
  encodeRecord,
  historyText,
  newBookkeeping,
  type Outgoing,
  remember,
  removeOutgoing,
  repeated,
  type Sent,
} from "../record/record.ts";
import type { Append, Step, StoredActor } from "../../ports/store.ts";
import { fitState } from "../machine/stored_fit.ts";

export class LoadedActor {
  readonly #id: string;
  readonly #host: LoadedActorHost;
  #seq: number;
  readonly #accepts: HostedType["accepts"];
  readonly #held: HeldActor;
  readonly #books: Bookkeeping;
  /** What is stored instead as long as the actor doesn't exist: its first event creates it, and not a reader. */
  #former: Bookkeeping | undefined;
  readonly #steps: Step[] = [];
  /** Whether there is something to store. */
  isChanged = false;

  /**
   * Restores an actor, or creates it.
   *
   * @throws If the machine throws, or no longer fits the stored state.
   */
  constructor(
    id: string,
    type: HostedType,
    host: LoadedActorHost,
    stored: StoredActor | undefined,
  ) {
    const { machine, version, input } = type;
    this.#id = id;
    this.#host = host;
    this.#accepts = type.accepts;
    this.#seq = stored?.seq ?? 0;
    const { references } = host;
    const heldHost = {
      ...host,
      outgoing: (target: object, event: AnyEvent) => {
        const to = host.durableIdOf(target);
        if (to === undefined) return false;
        addOutgoing(this.#books, to, encodeValue(event, { references }));
        return true;
      },
    };
    const record = stored && decodeRecord(stored.state, references);
    if (record?.machine) {
      this.#books = record.bookkeeping;
      const fitting = fitState(id, type, record.machine, this.#books.version);
      this.#books.version = version;
      this.#held = new HeldActor(id, machine, heldHost, { stored: fitting });
      return;
    }
    const former = record?.bookkeeping ?? newBookkeeping(version);
    this.#books = { ...former, version };
    this.#held = new HeldActor(id, machine, heldHost, {
      input: input?.(partsOf(id)[1]),
      lastNumber: record?.lastNumber ?? 0,
    });
    this.#record({ type: "xstate.init" });
    this.#former = former;
    this.isChanged = false;
  }

  get exists(): boolean {
    return this.#former === undefined;
  }

  get outbox(): readonly Outgoing[] {
    return (this.#former ?? this.#books).outbox;
  }

  /** Whether it needs a node even without messages. */
  get isBusy(): boolean {
    if (this.outbox.length > 0) return true;
    return this.exists && this.#held.isWorking &&
      !isBackingOff(this.#books.failures, this.#host);
  }

  /** When it must continue by itself, by the wall clock; `Infinity` for never. */
  get nextDueAtMs(): number {
    if (!this.exists) return Infinity;
    const attemptMs = nextAttemptMs(this.#books.failures);
    return attemptMs === TRYING ? this.#held.nextDueAtMs : attemptMs;
  }

  /**
   * Continues with what is due: timers, or another attempt after a failure.
   *
   * @throws What the machine throws.
   */
  continue(): void {
    let hasFired = false;
    this.#held.fireTimers((event) => {
      hasFired = true;
      this.#record(event);
    });
    this.isChanged = true;
    const { failures } = this.#books;
    if (!failures) return;
    // The failed work starts again when this state is stored.
    const isTrying = this.#held.isWorking && !hasFired;
    if (isTrying) this.#books.failures = { ...failures, retryAtMs: TRYING };
    else delete this.#books.failures;
  }

  /**
   * Processes an event from its own effects and actions.
   *
   * @throws What the machine throws.
   */
  receiveInput(input: Input): void {
    this.#held.deliver(input);
    this.#record(input.event);
    if (input.effect !== undefined) delete this.#books.failures;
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
      if (message.control === "delete") return this.#delete(batch, message.n);
      if (message.control === "retry" && failures) {
        const retryAtMs = this.#host.wallMs();
        this.#books.failures = { ...failures, count: 0, retryAtMs };
        this.isChanged = true;
      }
      return { outcome: this.view() };
    }
    const { n, event: sent, isRequest, id } = message;
    let event: AnyEvent;
    try {
      event = decodeEvent(sent, references, this.#accepts);
    } catch (error) {
      // It is refused again if it is repeated, so there is nothing to store.
      return { outcome: failure("error", references, error) };
    }
    const known = repeated(this.#books, batch.from, n, id);
    if (known) {
      const answer = known === "processed" ? this.view() : known;
      return { outcome: isRequest ? answer : { type: "done" } };
    }
    const before = this.#held.snapshot as AnyMachineSnapshot;
    if (failures?.retryAtMs === null) {
      return { outcome: failure("parked", references, failures.reason) };
    }
    if (before.status !== "active") {
      return { outcome: failure("completed", references) };
    }
    const request = isRequest ? new Request(event, this.#host) : undefined;
    this.#held.deliver({ to: "", event });
    if (request) request.isOver = true;
    if (request?.outcome.type === "done") {
      const isIgnored = this.#held.snapshot === before && !before.can(event);
      request.outcome = this.view();
      if (isIgnored) request.outcome = failure("unhandled", references);
    }
    const slot = request ?? { outcome: { type: "done" } };
    remember(this.#books, batch, { n, id }, slot.outcome);
    this.#record(event, sent);
    return slot;
  }

  /** Refuses a message with which the machine threw `error`. */
  refuse(batch: Sent, message: Message, error: unknown): Slot {
    const outcome = failure("error", this.#host.references, error);
    if ("event" in message) {
      remember(this.#books, batch, message, outcome);
      this.#former = undefined;
      this.isChanged = true;
    }
    return { outcome };
  }

  #delete(batch: Sent, n: number): Slot {
    const outcome: Outcome = { type: "done" };
    // Another delivery of the message must not delete the next actor.
    if (this.exists && !repeated(this.#books, batch.from, n, undefined)) {
      remember(this.#books, batch, { n }, outcome);
      this.#former = withoutAnswers(this.#books);
      this.isChanged = true;
    }
    return { outcome };
  }

  /** Plans another attempt after a timer or invoked work has failed. Returns the delay; undefined if it is parked. */
  failed(error: unknown): number | undefined {
    const wallMs = this.#host.wallMs();
    this.#books.failures = afterFailure(this.#books.failures, error, wallMs);
    this.isChanged = true;
    const { retryAtMs } = this.#books.failures;
    return retryAtMs === null ? undefined : retryAtMs - wallMs;
  }

  /**
   * Returns the new state for the store.
   *
   * @throws {TypeError | RangeError} If it can't be stored.
   */
  toAppend(): Append {
    const { references, stateBytesMax, node } = this.#host;
    const row = { id: this.#id, seq: this.#seq, writer: node };
    const stored = this.#held.store();
    if (this.#former) return tombstoneOf(row, this.#former, stored.lastNumber);
    const machine = encodeMachine(stored, references, stateBytesMax);
    const { status, value } = this.#held.snapshot as AnyMachineSnapshot;
    const dueAtMs = this.isBusy ? 0 : this.nextDueAtMs;
    const isParked = this.#books.failures?.retryAtMs === null;
    return {
      ...row,
      state: encodeRecord(machine, this.#books, stateBytesMax),
      dueAtMs: dueAtMs < Infinity ? dueAtMs : null,
      status: isParked ? "parked" : status === "active" ? "active" : "done",
      value: stateText(value),
      steps: this.#steps.splice(0),
    };
  }

  /** Performs the effects of the stored state. Call it when that was loaded or accepted. */
  release(onError: (error: unknown) => void): void {
    if (!this.exists) return;
    this.#held.release(onError);
    if (isBackingOff(this.#books.failures, this.#host)) return;
    this.#held.resume(onError);
  }

  /** The store has accepted the latest state. */
  accepted(): void {
    this.#seq++;
    this.isChanged = false;
  }

  /** The snapshot as other actors see it. */
  view(): Outcome {
    const { references } = this.#host;
    return snapshotOutcome(this.#held.snapshot, this.#seq, references);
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
