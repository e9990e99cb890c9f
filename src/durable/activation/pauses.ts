/**
 * How an activation rests between turns, waits for a store that fails, and ends.
 *
 * @module
 */
import { sendOn } from "../actor/work.ts";
import { backoffMs } from "../backoff.ts";
import { TryAgain } from "../format/message.ts";
import type { Context } from "./context.ts";
import {
  type Call,
  type End,
  type Input,
  isWrite,
  type State,
} from "./states.ts";

/** Time between two attempts of a call or a refused step, in ms. It doubles each time, up to the maximum. */
export const RETRY_MS = 20, RETRY_MS_MAX = 5_000;

/** Decides what follows a load or a turn. */
export function proceed(context: Context): void {
  if (!restIfIdle(context)) context.enter({ type: "ready" });
}

/** Rests or ends unless a turn is needed. Returns whether it has. */
export function restIfIdle(context: Context): boolean {
  if (!context.isAbandoned && context.host.phase !== "running") {
    handOverIfIdle(context);
  }
  const untilMs = context.dueAtMs;
  const hasWork = !context.mailbox.isEmpty || context.hasInbox ||
    context.trust === "suspect" || context.isReplaced ||
    context.actor.loaded.isChanged ||
    context.isPast(untilMs);
  if (hasWork && !context.isAbandoned) return false;
  if (context.isAbandoned || !context.isNeeded) unload(context);
  else {
    context.refusals = 0;
    context.enter({ type: "resting", untilMs });
    context.endTurn();
  }
  return true;
}

/** A draining replica hands the actor over as soon as its last promise has been stored. */
function handOverIfIdle(context: Context): void {
  if (!context.actor.claim.isHeld) return context.afterHandOver?.();
  // Events that wait may be for its callbacks.
  const mailbox = context.mailbox;
  if (
    context.actor.hasPromise || context.hasInbox || mailbox.has("message") ||
    mailbox.has("inbox_event")
  ) return;
  context.actor.stopWork();
  context.actor.claim.leave();
}

/** Running work must outlast an outage of the store. Any other actor is simply loaded again later. */
export function afterFailedRead(
  context: Context,
  call: Call,
  input: Input,
): void {
  if (context.actor.claim.isHeld) return stall(context, call, input);
  context.host.storeFailed(context.id, errorIn(input));
  context.mailbox.putBack();
  fail(context, storeFailure(errorIn(input)));
}

/** Repeats the call later, and not the step that led to it. Senders repeat, and keep the cause for their timeout error. */
export function stall(context: Context, call: Call, input: Input): void {
  const failures = call.failures + 1, error = storeFailure(errorIn(input));
  if (context.isAbandoned) return fail(context, error);
  // One lost connection is not worth a warning.
  if (failures === 2) context.host.storeFailed(context.id, error.cause);
  if (isWrite(call)) void context.host.watchers.check(context.id);
  const pauseMs = backoffMs(failures, RETRY_MS, RETRY_MS_MAX);
  context.enter({
    type: "stalled",
    error,
    pauseMs,
    call: { ...call, failures },
  });
  failMessages(context, error);
  context.endTurn();
}

/** The stored state can't be restored, or can't be stored again. */
export function giveUp(context: Context, error: unknown): void {
  if (context.state.type === "ended") {
    return context.host.report(context.id, { type: "unreadable", error });
  }
  context.actor.stopWork();
  // The end of the lease frees an abandoned actor, whose state may be from a lost past.
  const append = context.isAbandoned ? undefined : context.actor.handOver();
  if (append) context.call({ type: "giving_up", append, error, failures: 0 });
  else fail(context, error);
}

export function fail(context: Context, error: unknown): void {
  context.actor.claim.set(undefined);
  void context.host.watchers.check(context.id);
  endWith(context, { type: "failed", error });
}

export function unload(context: Context): void {
  context.mailbox.putBack();
  context.actor.claim.set(undefined);
  endWith(context, { type: "unloaded", dueAtMs: context.dueAtMs });
}

function endWith(context: Context, end: End): void {
  const actor = context.actor, mailbox = context.mailbox;
  actor.spans?.end("abandoned");
  // If a write is still unanswered, nobody will learn whether it was stored.
  if (!isRejected(context.state)) actor.reportGuess();
  actor.stopWork();
  context.putOff?.cancel();
  context.outbox?.cancel();
  context.enter({ type: "ended", end });
  for (const { event } of mailbox.remove("work_event")) {
    sendOn(context.id, actor.loaded.host, event);
  }
  if (mailbox.taken.length + mailbox.waiting.length > 0) {
    const error = end.type === "failed"
      ? end.error
      : new TryAgain("The actor is not in memory any more");
    failMessages(context, error);
    for (const item of [...mailbox.taken, ...mailbox.waiting]) {
      if (item.type === "grant") item.reject(error);
    }
  }
  context.endTurn();
  context.afterHandOver?.();
}

/** Messages of the current turn may still be stored, so they stay in it. Their receipts protect the repetition. */
function failMessages(context: Context, error: unknown): void {
  const mailbox = context.mailbox;
  const waiting = mailbox.remove("message", ({ isFetched }) => !isFetched);
  for (const item of [...mailbox.taken, ...waiting]) {
    if (item.type === "message") item.batch.fail(error);
  }
}

/** Whether the store has rejected the only attempt at the current write, so that it certainly isn't stored. */
function isRejected(state: State): boolean {
  const call = state.type === "stalled" ? state.call : state;
  return call.type === "comparing" && !call.wasUnanswered;
}

function errorIn(input: Input): unknown {
  if ("error" in input) return input.error;
  throw new TypeError(`Unexpected input for an activation: ${input.type}`);
}

export function storeFailure(cause: unknown): TryAgain {
  return new TryAgain("The store failed", { cause });
}
