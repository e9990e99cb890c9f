/**
 * How an activation continues from a row that it has read: another replica may hold the actor, or the database may have gone back.
 *
 * @module
 */
import { receive } from "../actor/messages.ts";
import type { ActorRow } from "../actor/turn.ts";
import type { Address } from "../cluster/links.ts";
import { isDeleted } from "../format/deletion.ts";
import { isRead, TryAgain } from "../format/message.ts";
import { isActor } from "../format/record.ts";
import { contradicts } from "../store/rewinds.ts";
import { release } from "./answers.ts";
import type { Context } from "./context.ts";
import { fail, unload } from "./pauses.ts";

/** Another replica runs the actor. */
export class Elsewhere extends TryAgain {
  readonly address: Address;
  readonly isHolder: boolean;

  constructor(address: Address, isHolder: boolean) {
    super("Another process runs the actor");
    this.address = address;
    this.isHolder = isHolder;
  }
}

/** Messages from an outbox belong to another life of the database than their recipient. */
export class OtherLife extends TryAgain {
  constructor() {
    super(
      "The database was restarted or replaced, and one of the two nodes has yet to notice",
    );
  }
}

/** Continues from a row that was read from the store. */
export function adopt(context: Context, row: ActorRow | undefined): void {
  const actor = context.actor, { lease } = context.host;
  if (endIfRewound(context, row)) return;
  if (actor.life !== context.lifeOfRead) leaveLife(context);
  actor.life = context.lifeOfRead;
  const holder = row?.head.holder ?? undefined;
  // Our work belongs to a state that someone else has replaced.
  if (context.actor.claim.isHeld && holder !== actor.claim.lease) {
    context.forgetWork(!row || isDeleted(row) ? "deleted" : "handover");
  }
  // Work events have no receipts, so those of a turn that was stored after all would count twice.
  const stored = context.unanswered?.find(({ append }) =>
    append.commit.stamp === row?.head.stamp
  );
  context.mailbox.remove(
    "work_event",
    (item) => !!stored?.items.includes(item),
  );
  actor.setRow(row);
  // The database may have gone back, and use the numbers of inbox events again.
  if (context.putOff) context.putOff.search = undefined;
  actor.claim.set(holder === lease ? lease : undefined);
  if (holder !== undefined && holder !== lease) {
    answerReads(context);
    return fail(context, new Elsewhere(holder, true));
  }
  // The replica that wrote the row may have consumed the inbox events that wait here.
  if (context.order.dropInbox()) context.hasInbox = true;
  actor.restore();
  // Another process has retried a parked actor. Polls still leave its inbox out, since that was postponed.
  if (actor.loaded.isRetrying) {
    context.hasInbox = true;
    context.lastTurn = "items";
  }
  context.defersRetry = false;
  release(context, undefined);
}

/** Drops what other actors have sent or answered in an earlier life of the database, which may have lost their steps. */
function leaveLife(context: Context): void {
  const mailbox = context.mailbox;
  context.outbox?.cancel();
  context.outbox = undefined;
  mailbox.remove("confirmation");
  mailbox.remove("delivery_error");
  for (
    const { batch } of mailbox.remove(
      "message",
      ({ batch }) => isActor(batch.from),
    )
  ) {
    batch.fail(new OtherLife());
  }
}

/** Ends if this row shows that the store has gone back in time. Returns whether it has. */
export function endIfRewound(
  context: Context,
  row: ActorRow | undefined,
): boolean {
  if (!row || !isContradictedBy(context, row.head)) return false;
  // An abandoned activation may be left over from a rewind that the replica has handled.
  if (!context.isAbandoned) context.host.wentBack();
  unload(context);
  return true;
}

export function isContradictedBy(
  context: Context,
  found: { readonly seq: number; readonly stamp?: string },
): boolean {
  const known = context.actor.row?.head;
  return known !== undefined &&
    contradicts({ seq: found.seq, stamp: found.stamp ?? known.stamp }, known);
}

/** Answers from the row of an actor that another replica holds, if nothing else waits. That saves the way there. */
function answerReads(context: Context): void {
  const { waiting } = context.mailbox, actor = context.actor;
  const isReading = waiting.length > 0 && context.trust === "fresh" &&
    waiting.every((item) =>
      item.type === "message" && isRead(item.message) && !item.followsMs
    );
  if (!isReading) return;
  actor.restore();
  for (const { batch, at, message } of context.mailbox.remove("message")) {
    batch.settle(at, receive(actor.loaded, batch, message).outcome);
  }
}
