/**
 * A keyed actor on this node: running, or packed for another node. `actors/keyed/copy.ts` draws its states.
 *
 * @module
 */
import type { EventObject } from "xstate";
import { type Fit, fitState } from "../durable/actor/stored_fit.ts";
import type { StoredMachine } from "../durable/format/stored_machine.ts";
import type { AnyRef } from "../otp/mod.ts";
import type { Clock } from "../ports/world.ts";
import type { ProcessAccess } from "../processes/access.ts";
import { eventText, traced } from "../processes/typed/actor_handle.ts";
import { ActorReference } from "../processes/typed/actor_reference.ts";
import { remember } from "../processes/typed/own_handles.ts";
import { ActorRecipient } from "../processes/typed/recipient.ts";
import type { KeyedRecipient } from "../protocol/messaging/keyed.ts";
import {
  type PackedReceipts,
  Receipts,
} from "../protocol/messaging/keyed_receipts.ts";
import type { MessagingHost } from "../protocol/messaging/messaging_host.ts";
import type { Observed } from "../protocol/messaging/observers.ts";
import { PendingRequest } from "../protocol/messaging/pending_request.ts";
import { outsideTraces, tracing } from "../protocol/tracing.ts";
import { decodeValue } from "../wire/values/decode.ts";
import { encodeValue } from "../wire/values/encode.ts";
import type { KeyedHandle } from "./handle.ts";
import type { KeyedType } from "./hosted_type.ts";
import { LiveActor, type Surroundings } from "./live_actor.ts";
import type { Author, KeyedRouter, Message } from "./router.ts";
import type { Routes } from "./routes.ts";

/** Where a copy comes from. Of two copies, the older one stays, or else the one that has come further. */
export interface Origin {
  /** When it started from its input, in ms since the Unix epoch. */
  readonly bornMs: number;
  readonly moves: number;
}

type Unsent = readonly [to: string, eventType: string, event: string];

/** All that moves with a key. */
export interface Parcel extends Origin {
  readonly id: string;
  /** Of the machine that has run it. */
  readonly version: string;
  /** A `StoredMachine`, as `encodeValue` writes it. Its timers are due by the sender's wall clock. */
  readonly state: string;
  readonly receipts: PackedReceipts | undefined;
  readonly observed: Observed | undefined;
  readonly unsent: readonly Unsent[];
  /** False after a handover without an answer: another copy may have continued from this state. */
  readonly isSure: boolean;
}

interface Live {
  readonly actor: LiveActor;
  readonly recipient: CopyRecipient;
}

export type CopyState =
  | { readonly type: "starting" | "ended" }
  | { readonly type: "running" } & Live
  | { readonly type: "frozen"; readonly sinceMs: number } & Live
  | { readonly type: "packed" | "offered"; readonly parcel: Parcel };

/** Shared by the copies that run the same machine with the same options. */
export interface CopyParts {
  readonly type: KeyedType;
  readonly access: ProcessAccess;
  readonly clock: Clock;
  readonly router: KeyedRouter;
  readonly routes: Routes;
  readonly dropped: MessagingHost["dropped"];
  /** Types of events whose `reply` the machine reads. */
  readonly requestTypes: Set<string>;
  handleOf(key: string): KeyedHandle;
  crashed(copy: Copy, error: unknown): void;
  failedLate(copy: Copy, error: unknown): void;
}

const starting: CopyState = { type: "starting" };
const ended: CopyState = { type: "ended" };
const noSender = (): undefined => undefined;

class CopyRecipient extends ActorRecipient implements KeyedRecipient {
  override readonly requestTypes: Set<string>;
  receipts: Receipts | undefined;
  isFrozen = false;

  constructor(ref: AnyRef, { type, requestTypes }: CopyParts) {
    super(ref, noSender, type.accepts);
    this.requestTypes = requestTypes;
  }
}

export class Copy implements Author, Origin, Surroundings {
  readonly id: string;
  readonly bornMs: number;
  readonly moves: number;
  readonly parts: CopyParts;
  state: CopyState = starting;
  /** When a check first found it unused. A call resets this, which is cheaper than reading the clock. */
  idleSinceMs: number | undefined;
  sending: Set<Message> | undefined;

  constructor(id: string, { bornMs, moves }: Origin, parts: CopyParts) {
    this.id = id;
    this.bornMs = bornMs;
    this.moves = moves;
    this.parts = parts;
  }

  get key(): string {
    return this.id.slice(this.parts.type.name.length + 1);
  }

  get clock(): Clock {
    return this.parts.clock;
  }

  /** Undefined unless its actor runs. */
  get recipient(): CopyRecipient | undefined {
    return "recipient" in this.state ? this.state.recipient : undefined;
  }

  get isFrozen(): boolean {
    return this.state.type === "frozen";
  }

  /** Whether it owes a reply, a promise runs in it, or an event of it is on its way. */
  get isWorking(): boolean {
    const { state, sending } = this;
    return "actor" in state &&
      (state.recipient.isWorking || state.actor.runsPromise ||
        (sending?.values().some(({ n }) => n > 0) ?? false));
  }

  /** Every change of state passes through here. */
  enter(state: CopyState): void {
    this.state = state;
  }

  /**
   * Starts the actor from its input. If an action throws, `crashed` is called.
   *
   * @throws What `input` or the machine throws before that.
   */
  start(): void {
    const input = this.parts.type.input?.(this.key);
    this.#run(this.#create({ input }));
  }

  /**
   * Continues the actor of a parcel. `aheadMs` is how far this node's wall clock is ahead of the sender's.
   *
   * @throws If its state doesn't fit the machine.
   */
  resume(parcel: Parcel, aheadMs: number): void {
    const { type, access: { messaging, handles } } = this.parts;
    const { receipts, observed, unsent, version, isSure } = parcel;
    let live: Live;
    try {
      const stored = decodeValue(parcel.state, handles.references);
      const state = shifted(stored as StoredMachine, aheadMs);
      live = this.#create(fitState(this.id, type, state, version));
    } finally {
      // The steps that sent them have happened, whatever becomes of the state.
      for (const event of unsent) this.#send(...event);
    }
    live.recipient.receipts = receipts && new Receipts(receipts);
    if (observed) messaging.resume(live.recipient, observed, isSure);
    this.#run(live);
  }

  /** Makes it take no more messages. */
  freeze(nowMs: number): void {
    const { state } = this;
    if (state.type !== "running") return;
    state.recipient.isFrozen = true;
    this.enter({ ...state, type: "frozen", sinceMs: nowMs });
  }

  /**
   * Stops the actor, and keeps all that is needed to continue it.
   *
   * @throws If its state can't be sent. It still runs then.
   */
  pack(): Parcel {
    const { type, router, access: { messaging, handles } } = this.parts;
    const { actor, recipient } = this.state as Live, { references } = handles;
    const stored = actor.stored(
      type.machine,
      (value) => isSendable(value, references),
    );
    const state = encodeValue(stored, { references });
    const { id, bornMs, moves } = this;
    const parcel: Parcel = {
      id,
      bornMs,
      moves,
      version: type.version,
      state,
      receipts: recipient.receipts?.packed(),
      observed: messaging.observed(recipient),
      unsent: router.reclaim(this).map(unsentOf),
      isSure: true,
    };
    this.enter({ type: "packed", parcel });
    this.#stop({ actor, recipient });
    return parcel;
  }

  /** Marks a packed copy as sent to its owner. */
  offer(): Parcel {
    const { parcel } = this.state as { parcel: Parcel };
    this.enter({ type: "offered", parcel });
    return parcel;
  }

  /** Handles an offer that wasn't accepted. Without an answer, the other host may have continued it, and sent its events. */
  takeBack(isAnswered: boolean): void {
    if (this.state.type !== "offered") return;
    const { parcel } = this.state;
    if (isAnswered) return this.enter({ type: "packed", parcel });
    for (const [to, eventType] of parcel.unsent) {
      this.parts.dropped(to, eventType, "noconnection");
    }
    const doubted = { ...parcel, unsent: [], isSure: false };
    this.enter({ type: "packed", parcel: doubted });
  }

  /** Ends it in any state. Unless it continues elsewhere, the events that it has held back leave now. */
  end(isContinued = false): void {
    const { state, parts: { router } } = this;
    if (state.type === "ended") return;
    const held = "parcel" in state
      ? state.parcel.unsent
      : router.reclaim(this).map(unsentOf);
    this.enter(ended);
    if ("actor" in state) this.#stop(state);
    if (!isContinued) { for (const event of held) this.#send(...event); }
  }

  created(self: AnyRef): void {
    remember(self, this.parts.handleOf(this.key) as never);
  }

  /** Gives `refTo` a node, and notes which events for other keys are this actor's. */
  targetOf(target: object): object {
    if (!(target instanceof ActorReference)) return target;
    const { access: { handles: { references } }, routes } = this.parts;
    const reference = target.hasNode
      ? target
      : references.read(references.write(target)) as ActorReference;
    const { name, target: address } = reference.handle;
    if (!("key" in address)) return reference;
    const _send = (event: EventObject): void => {
      if (!routes.isInMemory(address.type)) return reference.send(event);
      const text = eventText(event, references);
      this.#send(name, event.type, traced(text, tracing.tracer?.current()));
    };
    return { _send };
  }

  failedLate(error: unknown): void {
    this.parts.failedLate(this, error);
  }

  #create(from: Fit | { readonly input: unknown }): Live {
    const actor = outsideTraces(() =>
      new LiveActor(this.parts.type.machine, from, this)
    );
    return { actor, recipient: new CopyRecipient(actor.ref, this.parts) };
  }

  #run({ actor, recipient }: Live): void {
    const { messaging } = this.parts.access;
    this.enter({ type: "running", actor, recipient });
    actor.ref.subscribe({
      error: (error: unknown) => {
        if (this.recipient !== recipient) return this.failedLate(error);
        this.parts.crashed(this, error);
        messaging.ended(recipient, { type: "crashed", error });
      },
      complete: () => {
        if (this.recipient) messaging.ended(recipient, { type: "completed" });
      },
    });
    outsideTraces(() => actor.start());
  }

  #stop({ actor, recipient }: Live): void {
    if (actor.ref.getSnapshot().status === "error") return;
    // Those who only watch look for the key again.
    for (const request of recipient.requests) {
      if (request.release && request instanceof PendingRequest) {
        request.fail("noproc");
      }
    }
    this.parts.access.messaging.ended(recipient, { type: "stopped" });
    actor.stop();
  }

  #send(to: string, eventType: string, event: string): void {
    const { routes, router } = this.parts;
    const route = routes.of(to.slice(0, to.indexOf("/")));
    const hasEnded = this.state.type === "ended" || "parcel" in this.state;
    router.send(route, to, eventType, event, hasEnded ? undefined : this);
  }
}

function unsentOf({ to, eventType, content }: Message): Unsent {
  return [to, eventType!, String(content)];
}

function shifted(stored: StoredMachine, ms: number): StoredMachine {
  const timers = stored.timers.map((timer) => ({
    ...timer,
    dueAtMs: timer.dueAtMs + ms,
  }));
  return { ...stored, timers };
}

function isSendable(
  value: unknown,
  references: ProcessAccess["handles"]["references"],
): boolean {
  try {
    encodeValue(value, { references });
    return true;
  } catch {
    return false;
  }
}
