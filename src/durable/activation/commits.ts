/**
 * What an activation does with the store's answer to an append.
 *
 * @module
 */
import type { ActorRow } from "../actor/turn.ts";
import { partsOf, TryAgain } from "../format/message.ts";
import { release } from "./answers.ts";
import type { Context } from "./context.ts";
import { fail, stall } from "./pauses.ts";
import { afterRefusal } from "./refused_appends.ts";
import { whyRejected } from "./rejection.ts";
import { adopt, Elsewhere, endIfRewound } from "./rows.ts";
import type { Call, Input, State, Write } from "./states.ts";

/** Lost races in a row after which messages go to the replica that keeps winning. */
const CONFLICTS_MAX = 2;

export function afterWrite(
  context: Context,
  state: Call & Write,
  input: Input,
): void {
  const { turn, basis, failures } = state;
  switch (input.type) {
    case "accepted":
      return afterStored(context, turn, turn.append.commit.claims);
    case "rejected": {
      const wasUnanswered = input.wasUnanswered || failures > 0;
      if (turn.append.commit.unqueued) {
        if (wasUnanswered) return forfeit(context, state);
        context.actor.places!.rejected();
      }
      const type = "comparing";
      return context.call({ type, turn, basis, wasUnanswered, failures: 0 });
    }
    case "refused":
      if (input.wasUnanswered || failures > 0) {
        (context.unanswered ??= []).push(turn);
      }
      if (turn.append.commit.unqueued) context.actor.places!.rejected();
      if (basis === "guess") return retract(context);
      return afterRefusal(context, state, input.error);
    default:
      // The same append is sent again, stamp and all. If this attempt was stored, the next one is rejected, and
      // `comparing` finds our stamp in the row.
      return stall(context, state, input);
  }
}

/**
 * An attempt without an answer could still be stored once no ticket waits any more. So the append is sent without that
 * condition, and its work gives up its places and waits.
 */
function forfeit(context: Context, { turn, basis }: Write): void {
  const { append } = turn;
  const commit = { ...append.commit, unqueued: undefined };
  context.actor.loaded.tickets!.forfeit();
  context.call({
    type: "writing",
    turn: { ...turn, append: { ...append, commit } },
    basis,
    failures: 1,
  });
}

export function compare(
  context: Context,
  { turn, basis, wasUnanswered }: State & { readonly type: "comparing" },
  row: ActorRow | undefined,
): void {
  const rejection = whyRejected(turn.append, row, {
    wasUnanswered,
    floor: context.host.floor,
  });
  if (rejection.type === "stored") {
    return afterStored(context, turn, rejection.isHeld);
  }
  context.actor.spans?.end("conflict");
  const mayBeStored = rejection.type === "conflict" && rejection.mayBeStored;
  // A repeated message is recognised by its receipt. Work events have none, and would count twice.
  context.mailbox.putBack(
    mayBeStored
      ? turn.items.filter(({ type }) => type !== "work_event")
      : turn.items,
  );
  void context.host.watchers.check(context.id);
  if (endIfRewound(context, row)) return;
  if (basis === "guess") {
    // A wrong guess explains the rejection, and is no race.
    distrustGuess(context);
    // An attempt without an answer may have been stored, so its recent events stay, as uncommitted.
    if (!wasUnanswered) context.actor.voidGuess();
    else if (mayBeStored) context.actor.reportGuess();
  } else if (rejection.type === "lease_gone") {
    context.host.doubtLease();
    return fail(context, new TryAgain("The store has rejected the claim"));
  } else if (
    rejection.type === "conflict" && ++context.conflicts >= CONFLICTS_MAX &&
    !row?.head.holder
  ) {
    return fail(context, new Elsewhere(rejection.winner, false));
  }
  adopt(context, row);
}

/** The turn is stored. `isHeld` if the store names us as the holder now. */
function afterStored(
  context: Context,
  turn: Write["turn"],
  isHeld: boolean,
): void {
  const { append, problems, isRecovery } = turn, host = context.host;
  const actor = context.actor;
  actor.spans?.end();
  actor.accepted(append, isHeld ? append.commit.lease : undefined);
  context.conflicts = 0;
  context.unanswered = undefined;
  // Our lease has ended between the append and the read that found it, so another replica may run the work already.
  if (append.commit.claims && !isHeld) {
    context.isAbandoned = true;
    actor.stopWork();
  }
  if (append.commit.logs || append.status !== "active") {
    host.logs?.access.changed(context.id);
  }
  if (isRecovery) {
    host.counters?.repeats.add([partsOf(context.id)[0], "recovery"]);
  }
  for (const problem of problems) host.report(context.id, problem);
  // Keeping all finished actors for a while would cost more in garbage collection than loading the few that are read.
  if (append.status === "done") context.idleTicks = Infinity;
  if (append.status === "deleted") {
    // Deleting an actor removes its tickets.
    if (actor.loaded.tickets) host.dispatch();
    // The next event creates a new actor. Nothing of the deleted one may reach it.
    context.forgetWork("deleted");
    actor.restore();
  }
  release(context, turn);
}

/** Takes back a turn that rests on a guess, and makes the reads that it has skipped. */
export function retract(context: Context): void {
  distrustGuess(context);
  if (context.unanswered) context.actor.reportGuess();
  else context.actor.voidGuess();
  context.reload();
}

function distrustGuess(context: Context): void {
  context.mustRead = true;
  if (!context.actor.row) context.host.guesses.learn(context.id, false);
}
