/**
 * How an activation begins a turn: it chooses between timers and items, makes or skips the reads that they need, and takes the steps.
 *
 * @module
 */
import type { InboxEntry } from "../../ports/coordination.ts";
import type { Intake } from "../actor/actor.ts";
import { inboxItem, isDeletion, isShed, type Turn } from "../actor/turn.ts";
import { isCreation, UNSEEN_CREATION } from "../format/creations.ts";
import { creates } from "../format/message.ts";
import { isTag } from "../format/owed.ts";
import { isFullPage } from "../store/store_access.ts";
import { answer } from "./answers.ts";
import { retract } from "./commits.ts";
import type { Context } from "./context.ts";
import { afterFailedRead, proceed, restIfIdle, unload } from "./pauses.ts";
import { adopt } from "./rows.ts";
import type { Call, Input, Read } from "./states.ts";

/** A step that takes no longer is always worth running again, in ms. Shorter times are too noisy to compare. */
const CHEAP_STEP_MS = 1;

interface StepOptions extends Partial<Pick<Intake, "isDue" | "unseen">> {
  /** Whether a read was skipped: that of the row, or that of the `unseen` receipts. */
  readonly isGuess?: boolean;
}

/** Loads the row, unless the actor is probably new: then the store checks that with the first append. */
export function start(context: Context): void {
  if (context.isAbandoned) return unload(context);
  const { mayClaim, guesses } = context.host;
  if (
    !mayClaim || !isCreating(context) ||
    !guesses.isNew(context.id)
  ) return context.load({ type: "row" });
  context.actor.restore();
  context.mailbox.take();
  const unseen = mayBeCreated(context) ? [UNSEEN_CREATION] : undefined;
  step(context, { isGuess: true, unseen });
}

/** Whether only messages wait, of which the first would create the actor. */
function isCreating(context: Context): boolean {
  const [first] = context.mailbox.waiting;
  return first?.type === "message" && !context.hasInbox &&
    context.trust !== "suspect" &&
    creates(first.message);
}

export function afterRead(
  context: Context,
  state: Call & { readonly read: Read },
  input: Input,
): void {
  if (input.type === "failed") return afterFailedRead(context, state, input);
  if (context.isAbandoned) return unload(context);
  const { read } = state;
  if (input.type === "row") {
    if (!context.actor.loaded && isCreating(context)) {
      context.host.guesses.learn(context.id, input.row === undefined);
    }
    return adopt(context, input.row);
  }
  if (input.type === "receipts" && read.type === "receipts") {
    context.actor.addReceipts(read.missing, input.found);
    // The receipts may belong to a newer state than ours, whose snapshot a repeated message must get.
    context.outdate();
    // A client's lane may refer to the receipt of a tag.
    const more = context.actor.missingReceipts(context.mailbox.taken);
    if (more?.keys().some((key) => !read.missing.has(key))) {
      const missing = new Map([...read.missing, ...more]);
      return context.load({ ...read, missing });
    }
    return stepWithout(context, read.unseen);
  }
  if (input.type === "head" && input.seq !== context.actor.seq) {
    // The actor may no longer be parked.
    context.hasInbox = true;
    return context.reload();
  }
  if (input.type === "inbox" && read.type === "creations") {
    return putCreationsFirst(context, input.entries);
  }
  if (input.type === "inbox" && "after" in read) {
    afterSearch(context, input.entries);
  } else if (input.type === "inbox") {
    context.defersRetry = context.actor.loaded.isRetrying;
    const { entries } = input, isFull = isFullPage(entries);
    context.hasInbox ||= isFull && context.host.phase === "running";
    const page = entries.map(({ number, body }) => inboxItem(number, body));
    context.order.endRead(page, isFull, context.host.clock.wallMs());
    if (input.signals) context.mailbox.merge(input.signals.flat());
  }
  takeItems(context);
}

function afterSearch(context: Context, entries: readonly InboxEntry[]): void {
  const actor = context.actor;
  const found = context.putOff!.search!.take(actor.loaded, entries);
  if (found === "end") return context.order.endSearch();
  context.hasInbox ||= context.host.phase === "running";
  if (found === "more") return;
  const { number, body } = found.entry;
  const mayPass = (): boolean => found.mayPass(actor.loaded);
  context.mailbox.add({ ...inboxItem(number, body), mayPass });
}

export function beginTurn(context: Context): void {
  if (restIfIdle(context)) return;
  if (context.isReplaced) {
    context.isReplaced = false;
    context.actor.dropCallbacks();
    return context.reload();
  }
  // A reader may have taken the first step of an absent actor long ago. An event must take it anew, at its own time.
  if (!context.actor.loaded.exists) context.actor.restore();
  const { loaded, seq } = context.actor, wallMs = context.host.clock.wallMs();
  const reads = !context.mailbox.has("inbox_event") && !context.defersRetry &&
    (context.hasInbox ||
      takesInbox(context) && context.order.needsInbox(loaded, wallMs));
  if (!reads) return takeItems(context);
  context.hasInbox = false;
  if (loaded.isParked) return context.load({ type: "parked_inbox", seq });
  const search = context.putOff?.search;
  if (search?.round === "ended") search.start(loaded);
  const after = search?.after;
  const children = !search && context.order.hasMissed(loaded, wallMs) &&
    loaded.bookkeeping.children?.map(({ id }) => id);
  context.order.beginRead(wallMs);
  if (children) return context.load({ type: "inbox", children });
  context.load({ type: "inbox", ...after !== undefined && { after } });
}

/** Nothing waits for the inbox of an actor that is parked, or that has no room for the next event and doesn't search. */
function takesInbox(context: Context): boolean {
  const { holdsInbox, search } = context.putOff ?? {};
  return !context.actor.loaded.isParked &&
    (!holdsInbox || search !== undefined && search.round !== "stopped");
}

/** Chooses between what is due and the waiting items. */
function takeItems(context: Context): void {
  const { loaded, claim, row } = context.actor, mailbox = context.mailbox;
  const order = context.order, wallMs = context.host.clock.wallMs();
  context.defersRetry &&= mailbox.has("inbox_event");
  // The store would refuse the hand-over together with the step that it has refused, so that step is left to the next holder.
  const isLeaving = claim.isLeaving && context.refusals > 0;
  const basis = takesInbox(context) ? "inbox" : "memory";
  if (basis === "memory") order.skipInbox(wallMs);
  const isFree = isLeaving || context.wasRefused;
  const fill = (row?.state.length ?? 0) / context.host.stateBytesMax;
  order.plan(loaded, isFree ? "none" : basis, wallMs, fill);
  context.wasRefused = false;
  // What a retry has made due goes before the items, unless the store has refused that retry.
  const wasDue = context.lastTurn === "due" ||
    context.lastTurn === "retry" && loaded.isRetried;
  const { items } = order;
  if (!isLeaving && loaded.isDue && (!wasDue || items.length === 0)) {
    context.lastTurn = loaded.isRetried ? "retry" : "due";
    return step(context, { isDue: true });
  }
  context.lastTurn = "items";
  context.shedding?.shed(wallMs);
  mailbox.take(items);
  if (!mayBeCreated(context)) return findReceipts(context, []);
  // If the turn is going to write, the store can check with the append that no creation waits.
  const first = mailbox.taken[0]!;
  const writes = first.type !== "message" || creates(first.message) ||
    isDeletion(first);
  if (writes && !context.mustRead) findReceipts(context, [UNSEEN_CREATION]);
  else context.load({ type: "creations" });
}

/** Whether a `create` from a transaction may wait that must go before the items of this turn. */
function mayBeCreated(context: Context): boolean {
  const [first] = context.mailbox.taken;
  if (!context.host.takesCreations || !first) return false;
  if (first.type === "inbox_event" && isCreation(first.number)) return false;
  // After a deletion, a creation that should have found the actor there would bring it back.
  return !context.actor.loaded.exists || isDeletion(first);
}

function putCreationsFirst(
  context: Context,
  entries: readonly InboxEntry[],
): void {
  const mailbox = context.mailbox;
  // Another replica may have consumed a creation since our row was read.
  context.outdate();
  if (entries.length > 0) {
    mailbox.putBack();
    mailbox.remove("inbox_event", ({ number }) => isCreation(number));
    mailbox.putBack(
      entries.map(({ number, body }) => inboxItem(number, body)),
    );
    mailbox.take(context.order.items);
  }
  findReceipts(context, []);
}

/** Gets the receipts that show which messages are repeats. `unseen` has what the append must check anyway. */
function findReceipts(context: Context, unseen: readonly string[]): void {
  const missing = context.actor.missingReceipts(context.mailbox.taken);
  if (missing) {
    // Most ids of requests are new, and the store can check that with the append.
    const mayGuess = context.host.checksUnseen && !context.mustRead &&
      !isOverloaded(context) &&
      missing.values().every((wanted) => "id" in wanted && !isTag(wanted.id));
    if (!mayGuess) return context.load({ type: "receipts", missing, unseen });
    unseen = [...unseen, ...missing.keys()];
  }
  stepWithout(context, unseen);
}

/** A wrong guess would then waste a whole turn, and a turn of refusals has no append that could check one. */
function isOverloaded({ actor, mailbox }: Context): boolean {
  return actor.isOutOfTime || mailbox.taken.some(isShed) ||
    actor.loaded.postponed?.isFlooded === true;
}

function stepWithout(context: Context, unseen: readonly string[]): void {
  step(context, unseen.length > 0 ? { isGuess: true, unseen } : {});
}

function step(
  context: Context,
  { isDue = false, isGuess = false, unseen }: StepOptions,
): void {
  // The row or the inbox events may be from a past that a promotion has lost.
  if (context.actor.life !== context.host.life) return context.reload();
  const items = context.mailbox.taken, trust = context.trust;
  context.trust = "known";
  const wasParked = context.actor.loaded.isParked;
  let turn: Turn | undefined;
  try {
    const { defersRetry, turnLimit: { ms: limitMs } } = context;
    const intake = { items, isDue, defersRetry, unseen, isGuess, limitMs };
    turn = context.actor.step(intake);
  } catch (error) {
    if (!isGuess) throw error;
  }
  // A step that throws makes those before it run again. That pays only if they cost less than their own commits.
  const cheapMs = Math.max(CHEAP_STEP_MS, context.turnLimit.commitMs);
  if (context.actor.undoneStepMs > cheapMs) context.mailbox.narrow();
  if (turn) {
    context.mailbox.shorten(turn.items, context.actor.isOutOfTime);
    context.sharedShedding?.stepped(context.id, turn.items);
  }
  // Polls leave the inbox of a parked actor out for a while.
  if (wasParked && !context.actor.loaded.isParked) context.hasInbox = true;
  if (turn?.append) {
    // Work in a reserved place rests on the guess that no other work waits.
    const basis = isGuess || turn.append.commit.unqueued ? "guess" : "read";
    return context.write(turn, basis);
  }
  // No append will check the guess, and the outcome may be wrong for the actor as it is stored.
  if (isGuess) return retract(context);
  if (!turn) {
    context.mailbox.separate();
    return proceed(context);
  }
  const isTrusted = trust === "fresh" ||
    trust === "known" && items.length === 0;
  if (isTrusted) answer(context, turn);
  else context.call({ type: "verifying", turn, failures: 0 });
}
