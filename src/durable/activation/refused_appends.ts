/**
 * What an activation does if the database refuses the data of an append, for example by a constraint.
 *
 * @module
 */
import {
  isDeletion,
  isRelativeEvent,
  type Item,
  type MessageItem,
} from "../actor/turn.ts";
import { backoffMs } from "../backoff.ts";
import { isCreation } from "../format/creations.ts";
import { failure } from "../format/message.ts";
import type { DataRefused } from "../store/append_rows.ts";
import { MixedLog } from "../store/log_rules.ts";
import type { Context } from "./context.ts";
import { proceed, RETRY_MS, RETRY_MS_MAX, storeFailure } from "./pauses.ts";
import type { Write } from "./states.ts";

/** Finds the item whose effect the database refuses. A message fails alone, and anything else waits. */
export function afterRefusal(
  context: Context,
  { turn, basis }: Write,
  error: DataRefused,
): void {
  void context.host.watchers.check(context.id);
  context.actor.restore();
  const [item, other] = turn.items;
  if (other) context.mailbox.separate();
  else if (item?.type === "delivery_error") {
    // It is only a note, and no reason to hold up what follows.
    context.host.storeFailed(context.id, error);
    context.mailbox.finish();
  } else if (item?.type !== "message") {
    // No repair of the store helps a machine that appends to a piped log.
    const failed = error instanceof MixedLog &&
      context.actor.failure(turn.items, error);
    if (failed && failed.append) return context.write(failed, "refusal");
    return setAside(context, item, error);
  } else if (context.actor.hasProcessed(item) || isRelativeEvent(item)) {
    // The caller of a processed message must not take it for failed. Parents and children lose no events to the store.
    failMessage(context, item, error, true);
  } else if (basis !== "refusal" && !isDeletion(item)) {
    // Not for a deletion: if it arrived again, it would take the receipt of its refusal for a success.
    const refusal = context.actor.refusal(item, error);
    if (refusal.append) return context.write(refusal, "refusal");
    failMessage(context, item, error);
  } else failMessage(context, item, error);
  proceed(context);
}

/** Fails a message without a stored refusal. That is safe only if no later message and no other delivery can follow. */
function failMessage(
  context: Context,
  { batch, at, message }: MessageItem,
  error: DataRefused,
  mustRepeat: boolean = batch.isRepeated || batch.isPartial,
): void {
  context.mailbox.finish();
  const outcome = failure("error", error, context.host.references);
  // A signal is repeated for ever. Failing its whole batch each time would also fail a `stop` behind it, and tell nobody.
  const isSignal = message.control === "signal";
  if (isSignal && batch.isRepeated) {
    return batch.settle(at, { ...outcome, isRefused: true });
  }
  const later = context.mailbox.remove(
    "message",
    (item) => item.batch === batch,
  );
  if (later.length > 0 || mustRepeat || isSignal) {
    batch.fail(storeFailure(error));
  } else batch.settle(at, outcome);
}

/** A timer, a work event or an inbox event has no caller that could get an error. It is tried later, after messages. */
function setAside(
  context: Context,
  item: Item | undefined,
  cause: DataRefused,
): void {
  const mailbox = context.mailbox, error = storeFailure(cause);
  mailbox.defer();
  context.wasRefused = true;
  // Inbox events keep their order, so all of them stay in the store behind the refused one.
  if (item?.type === "inbox_event") {
    mailbox.remove("inbox_event");
    context.order.skipInbox(context.host.clock.wallMs());
    context.hasInbox = true;
  }
  for (const grant of mailbox.remove("grant")) grant.reject(error);
  // An earlier attempt, whose answer was lost, may still be stored.
  context.trust = "suspect";
  // Messages can't pass a creation, so going on for them would repeat the refused step without a pause.
  const isBlocked = item?.type === "inbox_event" && isCreation(item.number);
  if (mailbox.has("message") && !isBlocked || context.isAbandoned) {
    proceed(context);
  } else {
    if (context.refusals === 0) context.host.storeFailed(context.id, cause);
    const pauseMs = backoffMs(++context.refusals, RETRY_MS, RETRY_MS_MAX);
    context.enter({ type: "backing_off", error, pauseMs });
  }
  context.endTurn();
}
