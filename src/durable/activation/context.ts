/**
 * What the states of an activation share, and the transitions that need no decision.
 *
 * @module
 */
import type { AbortCause } from "../../statecharts/abortable.ts";
import { Actor } from "../actor/actor.ts";
import type { GrantItem, Item, Turn } from "../actor/turn.ts";
import type { ActivationHost } from "./activation_host.ts";
import { checkFlags, checkState } from "./invariants.ts";
import { Mailbox } from "./mailbox.ts";
import type { Outbox } from "./outbox.ts";
import type { PutOff } from "./put_off.ts";
import type { SharedShedding } from "./shared_shedding.ts";
import type { Shedding } from "./shedding.ts";
import type { Call, Read, State, Trust, Write } from "./states.ts";
import { TimeOrder } from "./time_order.ts";
import { TurnLimit } from "./turn_limit.ts";

/** An idle actor stays for at least 2 calls of `tidy`, and for up to 16 if the memory allows. */
export const IDLE_TICKS = 2, IDLE_TICKS_MAX = 16;

export class Context {
  readonly id: string;
  readonly host: ActivationHost;
  readonly #entered: (state: State) => void;
  readonly actor: Actor;
  readonly mailbox: Mailbox = new Mailbox();
  readonly order: TimeOrder = new TimeOrder(this.mailbox);
  readonly turnLimit: TurnLimit = new TurnLimit();
  /** How long the effects of the present turn have taken so far, in ms. */
  effectsMs = 0;
  /** Only once a turn has left items behind. */
  shedding: Shedding | undefined;
  readonly sharedShedding: SharedShedding | undefined;
  outbox: Outbox | undefined;
  state: State = { type: "starting" };
  /**
   * Invariants, which `checkFlags` checks like those of `hasInbox` and `isAbandoned`: the trust is `fresh` when a read of
   * the row begins, never `fresh` while a turn is written or verified, `suspect` in `backing_off`, and never `suspect` in
   * `resting`.
   */
  trust: Trust = "known";
  /**
   * Whether the inbox in the store may have events that the mailbox lacks.
   *
   * The race: an event is stored while the inbox is being read, and its wake-up comes before the result, which lacks it. So
   * the flag is cleared when the read begins, and not when it ends, and that wake-up sets it again.
   *
   * It is also set where no wake-up would come soon: after a full page, when inbox events are dropped from the mailbox, and
   * when the actor stops being parked or comes from a replica that lacks its version, since polls skip a postponed inbox.
   *
   * Invariants: the flag is clear in `resting`, and when the first attempt to read the inbox begins.
   */
  hasInbox = false;
  /** Where their times don't decide, items and what is due take turns. `retry` has applied a retry that the command stored. */
  lastTurn: "items" | "due" | "retry" = "items";
  /** Whether the store has refused the latest step, for which no caller waited. Nothing waits for that step in the next turn. */
  wasRefused = false;
  /** Whether retried promises wait for one page of the inbox, which may cancel them. They start before the next is read. */
  defersRetry = false;
  /** Whether its type has a new machine that hasn't taken over yet. A turn that is under way must end with the old one. */
  isReplaced = false;
  /** The life of the database when the latest read of the row began. */
  lifeOfRead: number | undefined;
  /** Set after a wrong guess, until the turn is done. The same guess would be rejected again and again. */
  mustRead = false;
  /**
   * Set once the lease is lost or the replica closes. The activation ends only after the call that is under way: if that
   * stores a turn, nobody else would run its custom actions. But no work starts, since another replica may run it by then.
   *
   * Invariants: the flag is never cleared. Once it is set, the activation enters no state that waits for time, and doesn't
   * enter `giving_up`.
   */
  isAbandoned = false;
  /** Lost races in a row, and pauses of `backing_off` since the actor last rested. */
  conflicts = 0;
  refusals = 0;
  /** Only once its outbox has been full. */
  putOff: PutOff | undefined;
  /** Calls of `tidy` since a message came. Only messages keep an actor without work in memory. */
  idleTicks = Infinity;
  /** The same for messages from a program, and not from the outbox of an actor. It stands still while one waits. */
  callerTicks = Infinity;
  /**
   * Turns that were refused after an attempt without an answer. That attempt may be stored, now or later, while their items
   * wait for another turn. If a row then has the stamp of one, its work events are dropped, or they would count twice.
   */
  unanswered: Write["turn"][] | undefined;
  /** The grants of earlier turns whose work waits for missed timers. */
  openGrants: GrantItem[] | undefined;
  afterTurn: (() => void)[] | undefined;
  afterHandOver: (() => void) | undefined;

  /** `entered` gets each state after `starting`. */
  constructor(
    id: string,
    host: ActivationHost,
    entered: (state: State) => void,
    sharedShedding?: SharedShedding,
  ) {
    this.sharedShedding = sharedShedding;
    this.id = id;
    this.host = host;
    this.#entered = entered;
    this.actor = new Actor(id, host, (event) => {
      if (this.state.type === "ended") return false;
      const atMs = host.clock.wallMs();
      this.add({ type: "work_event", event, atMs });
      return true;
    }, (timer) => this.order.timerWaits(timer));
  }

  write(turn: Turn, basis: Write["basis"]): void {
    this.actor.spans?.appending();
    const write = turn as Write["turn"];
    this.call({ type: "writing", turn: write, basis, failures: 0 });
  }

  /** Processes the items of this turn again, from the row as it is now. */
  reload(): void {
    this.mailbox.putBack();
    void this.host.watchers.check(this.id);
    this.load({ type: "row" });
  }

  load(read: Read): void {
    this.call({ type: "loading", read, failures: 0 });
  }

  call(call: Call): void {
    if (call.type === "loading" && call.read.type === "row") {
      this.trust = "fresh";
      this.lifeOfRead = this.host.life;
    } else if (call.type === "comparing") this.lifeOfRead = this.host.life;
    this.enter(call);
  }

  forgetWork(cause: AbortCause): void {
    this.actor.forgetWork(cause);
    this.mailbox.remove("work_event");
  }

  add(item: Item, goesFirst = false): void {
    if (goesFirst) this.mailbox.addFirst({ ...item, atMs: undefined });
    else this.mailbox.add(item);
    this.stopResting();
  }

  wake(reason: "inbox" | "row"): void {
    if (reason === "row") this.trust = "suspect";
    else if (this.putOff?.holdsInbox) return;
    else this.hasInbox = true;
    this.outdate();
    this.stopResting();
  }

  /** Something has arrived that is newer than the latest read. */
  outdate(): void {
    if (this.trust === "fresh") this.trust = "known";
  }

  stopResting(): void {
    if (this.state.type === "resting") this.enter({ type: "ready" });
  }

  endTurn(): void {
    this.openGrants?.splice(0).forEach((grant) => this.answerGrant(grant));
    const waiting = this.afterTurn;
    this.afterTurn = undefined;
    waiting?.forEach((done) => done());
  }

  /** A rate counts work from the answer to its grant, so that answer waits while the work may still start. */
  answerGrant(grant: GrantItem): void {
    const { work, resolve } = grant, actor = this.actor;
    const run = actor.running.get(work);
    const mayStart = this.host.phase === "running" &&
      this.state.type !== "ended";
    if (run?.whenUnderWay) run.whenUnderWay(() => resolve(true));
    else if (run) resolve(true);
    else if (mayStart && actor.loaded.tickets?.isGrantedByRate(work)) {
      (this.openGrants ??= []).push(grant);
    } else resolve(actor.isPaused(work) ? "paused" : false);
  }

  enter(state: State): void {
    checkState(state, this.actor, this.mailbox);
    // Only tests set `invariantBroken`, so the flags cost a production node no check.
    if (this.host.invariantBroken) {
      checkFlags(state, {
        trust: this.trust,
        hasInbox: this.hasInbox,
        isAbandoned: this.isAbandoned,
      });
    }
    this.host.transitioned?.(this.state.type, state.type);
    this.state = state;
    this.#entered(state);
  }

  /** A replica that stops leaves the timers of free actors to others. */
  get dueAtMs(): number {
    const isLeft = this.host.phase !== "running" && !this.actor.claim.isHeld;
    return isLeft ? Infinity : this.actor.dueAtMs;
  }

  /** Whether it stays in memory although it has nothing to do. */
  get isNeeded(): boolean {
    const { claim, loaded } = this.actor;
    const isWaiting = claim.isWaiting || this.putOff?.holdsInbox === true;
    return claim.isHeld ||
      (this.idleTicks < IDLE_TICKS_MAX || isWaiting) && loaded.exists &&
        this.host.phase === "running";
  }

  isPast(atMs: number): boolean {
    return atMs < Infinity && atMs <= this.host.clock.wallMs();
  }
}
