/**
 * What leaves an activation once a turn is stored: its effects, and then the outcomes of its items.
 *
 * @module
 */
import { loadShedderFor } from "../../api/overload_listeners.ts";
import type { Actor } from "../actor/actor.ts";
import {
  isDeletion,
  type Item,
  staysInInbox,
  type Turn,
} from "../actor/turn.ts";
import {
  type Emitted,
  type Message,
  type Outcome,
  overloaded,
} from "../format/message.ts";
import type { Context } from "./context.ts";
import { Outbox } from "./outbox.ts";
import { proceed } from "./pauses.ts";
import { PutOff } from "./put_off.ts";
import { Shedding } from "./shedding.ts";
import { EffectTime } from "./turn_limit.ts";

/** Performs the effects of the stored state, and then answers the turn that led to it. */
export function release(context: Context, turn: Turn | undefined): void {
  const host = context.host, { loaded, seq } = context.actor;
  // Only the holder starts work and delivers the outbox. Work that one turn has started and cancelled needs no holder.
  const mayStart = (context.actor.claim.isHeld || !loaded.isBusy) &&
    !context.isAbandoned &&
    host.phase === "running";
  // A missed timer would abort a promise or a child just after that has had its effect.
  const waits = context.order.isCatchingUp(loaded, host.clock.wallMs()) ||
    loaded.exists && context.order.isStoppedAtOnce(turn);
  // The effects of a single step run without a break.
  const isShared = turn && (turn.items.length > 1 || turn.hasReleased);
  const time = isShared && !context.isAbandoned
    ? new EffectTime(host.clock, context.turnLimit.ms)
    : undefined;
  const isDone = loaded.release(
    mayStart,
    () => host.isLeaseSure,
    waits,
    time?.isUp,
  );
  context.effectsMs += time?.spentMs ?? 0;
  if (!isDone && time?.wasUp) {
    return context.enter({ type: "releasing", turn: turn! });
  }
  if (!isDone) {
    // The answer of the store may be so late that another replica has taken the actor over, and has run this work.
    host.doubtLease();
    return context.enter({ type: "doubting", turn });
  }
  // After a read from an earlier life, the outbox waits for the next read.
  if (
    mayStart && loaded.outbox.length > 0 && context.actor.life === host.life &&
    !(waits && loaded.outbox.some(({ signal }) => signal === "start"))
  ) {
    context.outbox ??= new Outbox(
      context.id,
      host,
      (item) => context.add(item),
    );
    context.outbox.post(loaded.outbox);
  }
  if (!turn) return proceed(context);
  const { commit } = turn.append!, { sent, tickets, ticketsEnded } = commit;
  if (sent) host.sent(sent);
  // An occurrence of a schedule may be older than the events that were read before it was stored.
  const mayHaveOccurred = turn.items.length === 0 &&
    sent?.some(({ to }) => to === context.id);
  if (mayHaveOccurred && context.order.dropInbox()) context.hasInbox = true;
  host.watchers.stored(context.id, seq, () => loaded.announced());
  if (tickets || ticketsEnded) host.ticketsStored(context.id, commit);
  answer(context, turn);
}

/** Gives the items of a finished turn their outcomes, reports what it has dropped, and goes on with the next turn. */
export function answer(context: Context, turn: Turn): void {
  const { items, answers } = turn;
  // Other problems count only with the step that is stored.
  for (const problem of turn.append ? [] : turn.problems) {
    if (problem.type === "warning") context.host.report(context.id, problem);
  }
  context.actor.spans?.end();
  context.actor.recordDuplicates(turn);
  items.forEach((item, at) => {
    const answer = answers[at]!;
    if (item.type === "message") {
      if (answer.outcome === overloaded) item.shedBy?.refusal();
      item.batch.settle(
        item.at,
        withEmitted(context, item.message, answer.outcome),
      );
    } else if (item.type === "grant") context.answerGrant(item);
    else if (
      item.type === "inbox_event" && answer.outcome.type === "failure" &&
      !staysInInbox(answer)
    ) context.host.dropped(context.id, item.text, answer.outcome);
  });
  turn.dropped?.forEach(({ event, outcome }) =>
    context.host.dropped(context.id, event, outcome)
  );
  context.mailbox.fit(context.effectsMs / context.turnLimit.ms);
  context.effectsMs = 0;
  context.mailbox.finish();
  if (items.length > 0) keepPace(context, turn);
  context.putOff?.afterTurn(turn, hasRoom(context.actor.loaded));
  const outcome = answers[0]?.outcome;
  if (outcome && "isRefused" in outcome) holdBack(context, items[0]!, outcome);
  // A turn for what is due has no items, and may come between a wrong guess and its second try.
  if (items.length > 0) context.mustRead = false;
  context.actor.places?.endTurn();
  proceed(context);
  context.endTurn();
}

/** Adds the number of the latest emitted event to an answer, so that the listeners on its caller's node get that first. */
function withEmitted(
  context: Context,
  message: Message,
  outcome: Outcome,
): Outcome & Emitted {
  const { emitted } = context.actor.loaded.stored;
  if (!emitted?.last) return outcome;
  const isAnswer = message.control
    ? message.control === "answers"
    : message.isRequest &&
      (outcome.type !== "failure" || outcome.code === "error");
  return isAnswer ? { ...outcome, lastEmitted: emitted.last } : outcome;
}

/** If items come faster than turns take them, callers get their outcomes turn by turn, and asks may be refused. */
function keepPace(context: Context, turn: Turn): void {
  const { mailbox, host: { clock }, id, turnLimit } = context;
  if (!mailbox.isBehind && !context.shedding) return;
  const wallMs = clock.wallMs();
  context.shedding ??= new Shedding(
    loadShedderFor(clock, id),
    mailbox,
    turnLimit,
  );
  context.shedding.answered(turn, wallMs);
  // A continuation always has room, so it would keep other senders out of a full mailbox.
  if (!mailbox.isBehind || mailbox.isFull) return;
  const messages = mailbox.waiting.filter((item) => item.type === "message");
  for (const batch of new Set(messages.map(({ batch }) => batch))) {
    batch.answerInPart(wallMs);
  }
}

/** No event may pass one that is put off. They come again after a pause. */
function holdBack(context: Context, first: Item, outcome: Outcome): void {
  const mailbox = context.mailbox;
  const putOff = context.putOff ??= new PutOff(context.host.clock, () => {
    if (context.host.phase === "running") context.wake("inbox");
  });
  mailbox.reunite();
  if (first.type === "message") {
    const { batch } = first;
    const later = mailbox.remove(
      "message",
      (item) => item.batch === batch && !isDeletion(item),
    );
    for (const { at } of later) batch.settle(at, outcome);
    if ("progress" in outcome) putOff.addMessage(first, outcome);
  } else {
    context.order.dropInbox();
    putOff.search?.stop();
    // A search would only find this event again.
    const wasFound = first.type === "inbox_event" && first.mayPass;
    context.hasInbox = !wasFound && context.host.phase === "running" &&
      putOff.startSearch(context.actor.loaded);
    putOff.pauseInbox();
  }
}

/** Whether it is worth reading the events that were put off. */
function hasRoom(loaded: Actor["loaded"]): boolean {
  return loaded.outbox.length === 0 && (loaded.postponed?.fullness ?? 0) <= 0.5;
}
