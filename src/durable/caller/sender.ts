/**
 * Delivers messages to durable actors, on whichever node they run: repeats them until they are answered, and keeps the
 * order of each sender.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import type { Message, Outcome } from "../format/message.ts";
import { Pauses } from "./pauses.ts";
import { ATTEMPT_MS, ATTEMPT_MS_MAX, type Router } from "./router.ts";
import { Turns } from "./turns.ts";
import { isTooLarge } from "../../protocol/distribution/too_large.ts";
import { encodeValue } from "../../wire/values/encode.ts";
import { outsideTraces } from "../../protocol/tracing.ts";

/** Messages of one sender that wait for one actor. */
const WAITING_MAX = 1_024;

/** Messages sent at once. */
const BATCH_MAX = 256;

/** Time between two attempts, in ms. It doubles each time, up to the maximum. */
const RETRY_MS = 10, RETRY_MS_MAX = 250, OUTBOX_MS_MAX = 1_000;

/** Time between two searches for messages that have waited too long, in ms. A time limit is up to twice as much late. */
const SWEEP_MS = 100;

/** Time until a message from an outbox is sent to a parked actor again, in ms. */
const PARKED_MS = 30_000;

/**
 * An attempt gives up its turn once one that began so much later has been answered, or else after the longer time, in ms. So
 * actors that don't answer hold up no others, while a slow store gets no more to do.
 */
const OVERTAKEN_MS = 200, TURN_MS_MAX = 3_000;

/** The part of its time that a message may expect to wait for a turn. */
const WAIT_SHARE = 0.5;

/** Actors with waiting messages from which on an overloaded node also refuses events for which nobody waits. */
const LANES_MAX = 100_000;

/** Why a message has no outcome. */
export type MailFailure = "timeout" | "busy" | "noproc" | "closed";

export interface Mail {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
  /** How long to try, in ms; `Infinity` for messages from an outbox. */
  readonly timeoutMs: number;
  /** Receives the outcome, once. `cause` is why the store failed in an earlier attempt. */
  readonly done: (outcome: Outcome | MailFailure, cause?: unknown) => void;
  /** Receives how long it took, before `done`. The outcome is undefined if the sender stopped waiting. */
  readonly timed?:
    | ((tookMs: number, outcome: Outcome | MailFailure | undefined) => void)
    | undefined;
}

interface Waiting {
  readonly mail: Mail;
  /** Set when its lane is next looked at, because reading the clock for each message takes time. */
  untilMs: number | undefined;
  /** When it was sent. Messages that begin a lane together share one reading of the clock. */
  sinceMs: number | undefined;
  isSettled: boolean;
  /** Whether it may have reached the actor. */
  wasSent: boolean;
  cause?: unknown;
  onSettled?: () => void;
}

/** Messages of one sender that wait for one actor. */
interface Lane {
  /** Lower than `BATCH_MAX` after a batch or its answer was too large for a node. */
  batchMax?: number;
  waiting: Waiting[];
  /** Since when it waits for a turn, if it does. */
  queuedSinceMs: number | undefined;
  hasBegun: boolean;
  /** When its turn began; undefined without one. */
  turnSinceMs: number | undefined;
  /** The attempt to send the first of them. */
  attempt:
    | { readonly untilMs: number; readonly giveUp: () => void }
    | undefined;
}

function isAwaited({ message }: Mail): boolean {
  return !("event" in message) || message.isRequest;
}

export class Mailer {
  readonly #clock: Clock;
  readonly #router: Router;
  /** By sender and recipient. */
  readonly #lanes = new Map<string, Lane>();
  readonly #pauses: Pauses;
  readonly #turns: Turns;
  /** When the latest attempt began that has been answered. */
  #answeredSinceMs = -Infinity;
  #sweeping: unknown;
  #isClosed = false;

  constructor(clock: Clock, router: Router) {
    this.#clock = clock;
    this.#router = router;
    this.#pauses = new Pauses(clock);
    this.#turns = new Turns(clock);
  }

  get isIdle(): boolean {
    return this.#lanes.size === 0;
  }

  /** Resolves after a pause between attempts, or earlier if there is a reason to try again. */
  pause(ms: number): Promise<void> {
    return this.#pauses.start(ms).over;
  }

  /** Resolves once the messages that callers have sent so far are answered, as far as something hosts their actors. */
  async flush(): Promise<void> {
    const open = [...this.#lanes.values()].flatMap(({ waiting }) => waiting)
      .filter(({ isSettled, mail }) =>
        !isSettled && mail.timeoutMs < Infinity &&
        this.#router.entryOf(mail.to) !== undefined
      );
    await Promise.all(
      open.map((waiting) =>
        new Promise<void>((resolve) => waiting.onSettled = resolve)
      ),
    );
  }

  /** Sends a message. Returns a function that stops waiting for its outcome. */
  send(mail: Mail): () => void {
    const waiting: Waiting = {
      mail,
      untilMs: undefined,
      sinceMs: undefined,
      isSettled: false,
      wasSent: false,
    };
    const cancel = () => this.#settle(waiting);
    const key = `${mail.from} ${mail.to}`;
    const lane = this.#lanes.get(key);
    // Actors limit their outboxes themselves.
    const isFull = mail.timeoutMs < Infinity &&
      (lane
        ? lane.waiting.length >= WAITING_MAX
        : this.#turns.waitMs > mail.timeoutMs * WAIT_SHARE &&
          (isAwaited(mail) || this.#lanes.size >= LANES_MAX));
    if (this.#isClosed || isFull) {
      this.#settle(waiting, this.#isClosed ? "closed" : "busy");
      return cancel;
    }
    if (lane?.hasBegun && mail.timed) waiting.sinceMs = this.#clock.nowMs();
    if (lane) lane.waiting.push(waiting);
    else {
      const lane = {
        waiting: [waiting],
        queuedSinceMs: undefined,
        hasBegun: false,
        turnSinceMs: undefined,
        attempt: undefined,
      };
      this.#lanes.set(key, lane);
      void outsideTraces(() => this.#run(key, lane));
    }
    this.#sweepLater();
    return cancel;
  }

  /** Ends the pauses between attempts, since other nodes run the actors now. */
  retryNow(): void {
    this.#pauses.endAll();
  }

  close(): void {
    this.#isClosed = true;
    this.#clock.clearTimeout(this.#sweeping);
    this.#pauses.close();
    for (const { waiting } of this.#lanes.values()) {
      for (const message of waiting) this.#settle(message, "closed");
    }
  }

  #settle(
    waiting: Waiting,
    outcome?: Outcome | MailFailure,
    atMs?: number,
  ): void {
    if (waiting.isSettled) return;
    waiting.isSettled = true;
    const { mail: { timed }, sinceMs } = waiting;
    timed?.(
      sinceMs === undefined ? 0 : (atMs ?? this.#clock.nowMs()) - sinceMs,
      outcome,
    );
    if (outcome !== undefined) waiting.mail.done(outcome, waiting.cause);
    waiting.onSettled?.();
  }

  #sweepLater(): void {
    this.#sweeping ??= this.#clock.setTimeout(this.#sweep, SWEEP_MS);
  }

  /** Ends attempts and messages that take too long. Goes on as long as there are any that can. */
  readonly #sweep = () => {
    this.#sweeping = undefined;
    if (this.#isClosed) return;
    const nowMs = this.#clock.nowMs();
    const stuckMs = Math.max(
      this.#answeredSinceMs - OVERTAKEN_MS,
      nowMs - TURN_MS_MAX,
    );
    let isNeeded = false;
    for (const lane of this.#lanes.values()) {
      this.#expire(lane, nowMs);
      if (lane.attempt && lane.attempt.untilMs <= nowMs) lane.attempt.giveUp();
      if ((lane.turnSinceMs ?? Infinity) <= stuckMs) this.#endTurn(lane);
      isNeeded ||= lane.attempt !== undefined ||
        lane.waiting.some(({ mail }) => mail.timeoutMs < Infinity);
    }
    if (isNeeded) this.#sweepLater();
  };

  /** Ends the messages of a lane that have waited too long, and removes those that have ended. */
  #expire(lane: Lane, nowMs: number): void {
    for (const waiting of lane.waiting) {
      const { timeoutMs, to } = waiting.mail;
      waiting.sinceMs ??= nowMs;
      waiting.untilMs ??= nowMs + timeoutMs;
      if (waiting.untilMs > nowMs) continue;
      if (
        lane.queuedSinceMs !== undefined && this.#mayQueue(waiting.mail, nowMs)
      ) continue;
      const isHosted = waiting.wasSent ||
        this.#router.entryOf(to) !== undefined;
      this.#settle(waiting, isHosted ? "timeout" : "noproc");
    }
    if (lane.waiting.some(({ isSettled }) => isSettled)) {
      lane.waiting = lane.waiting.filter(({ isSettled }) => !isSettled);
    }
  }

  /** Whether the wait for a turn costs a message none of its time: nobody waits for it, and other messages get through. */
  #mayQueue(mail: Mail, nowMs: number): boolean {
    return !isAwaited(mail) && this.#answeredSinceMs + mail.timeoutMs > nowMs;
  }

  async #queue(lane: Lane, turn: Promise<void>): Promise<void> {
    const sinceMs = lane.queuedSinceMs = this.#clock.nowMs();
    await turn;
    lane.queuedSinceMs = undefined;
    const nowMs = this.#clock.nowMs();
    for (const waiting of lane.waiting) {
      const { untilMs, mail } = waiting;
      if (untilMs === undefined || !this.#mayQueue(mail, nowMs)) continue;
      waiting.untilMs = nowMs + Math.min(untilMs - sinceMs, mail.timeoutMs);
    }
  }

  #endTurn(lane: Lane): void {
    if (lane.turnSinceMs === undefined) return;
    lane.turnSinceMs = undefined;
    this.#turns.end();
  }

  /** Sends the messages of a lane, one batch after the other. */
  async #run(key: string, lane: Lane): Promise<void> {
    // Messages that are sent at the same time go together.
    await Promise.resolve();
    lane.hasBegun = true;
    let pauseMs = 0, attemptMs = ATTEMPT_MS;
    while (
      !this.#isClosed && lane.waiting.some(({ isSettled }) => !isSettled)
    ) {
      if (pauseMs > 0) await this.#pauses.start(pauseMs).over;
      const turn = this.#turns.take();
      if (turn) {
        const sinceMs = this.#clock.nowMs();
        for (const waiting of lane.waiting) waiting.sinceMs ??= sinceMs;
        await this.#queue(lane, turn);
      }
      const nowMs = this.#clock.nowMs();
      lane.turnSinceMs = nowMs;
      this.#expire(lane, nowMs);
      if (lane.waiting.length === 0) break;
      const batch = lane.waiting.slice(0, lane.batchMax ?? BATCH_MAX);
      const untilMs = Math.max(
        nowMs + ATTEMPT_MS,
        Math.min(nowMs + attemptMs, batch[0]!.untilMs!),
      );
      const outcomes = await this.#attempt(lane, batch, untilMs);
      this.#endTurn(lane);
      if (!outcomes) {
        if (this.#clock.nowMs() >= untilMs) {
          attemptMs = Math.min(attemptMs * 2, ATTEMPT_MS_MAX);
        }
        pauseMs = Math.min(
          Math.max(RETRY_MS, pauseMs * 2),
          batch[0]!.mail.timeoutMs < Infinity ? RETRY_MS_MAX : OUTBOX_MS_MAX,
        );
        continue;
      }
      pauseMs = 0;
      attemptMs = ATTEMPT_MS;
      this.#answeredSinceMs = Math.max(this.#answeredSinceMs, nowMs);
      lane.batchMax &&= Math.min(lane.batchMax + 1, BATCH_MAX);
      const answeredAtMs = this.#clock.nowMs();
      batch.forEach((waiting, at) => {
        const outcome = outcomes[at]!;
        const isParked = outcome.type === "failure" &&
          outcome.code === "parked";
        const isKept = isParked && waiting.mail.timeoutMs === Infinity;
        if (isKept) pauseMs = PARKED_MS;
        else this.#settle(waiting, outcome, answeredAtMs);
      });
    }
    this.#endTurn(lane);
    this.#lanes.delete(key);
  }

  /** Returns undefined if the messages must be sent again. */
  async #attempt(
    lane: Lane,
    batch: readonly Waiting[],
    untilMs: number,
  ): Promise<readonly Outcome[] | undefined> {
    const { to, from } = batch[0]!.mail;
    const node = this.#router.entryOf(to);
    if (node === undefined) return undefined;
    const messages = batch.map(({ mail }) => mail.message);
    const isRepeated = batch[0]!.wasSent;
    for (const waiting of batch) waiting.wasSent = true;
    const outcomes = await new Promise<readonly Outcome[] | undefined>(
      (resolve) => {
        const giveUp = () => resolve(undefined);
        lane.attempt = { untilMs, giveUp };
        this.#sweepLater();
        this.#router.deliver(node, {
          to,
          from,
          messages,
          ...(isRepeated && { isRepeated }),
        }).then(resolve, (error: Error) => {
          if (isTooLarge(error)) {
            lane.batchMax = Math.ceil(batch.length / 2);
            // A message from an outbox waits for a higher limit.
            if (batch.length === 1 && batch[0]!.mail.timeoutMs < Infinity) {
              return resolve([{
                type: "failure",
                code: "error",
                error: encodeValue(error),
              }]);
            }
          }
          const { cause } = error;
          if (cause !== undefined) {
            for (const waiting of lane.waiting) waiting.cause = cause;
          }
          giveUp();
        });
      },
    );
    lane.attempt = undefined;
    return outcomes;
  }
}
