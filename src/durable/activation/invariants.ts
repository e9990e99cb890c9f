/**
 * What each state of an activation implies. If one of these rules is broken, the activation has a bug. It then gives the actor
 * up, which loses nothing that was stored, instead of going on with items that it might drop or process twice.
 *
 * @module
 */
import type { Actor } from "../actor/actor.ts";
import type { Turn } from "../actor/turn.ts";
import type { Mailbox } from "./mailbox.ts";
import type { Input, State, Trust } from "./states.ts";

export class BrokenInvariant extends Error {
  override readonly name = "BrokenInvariant";

  constructor(state: State["type"], rule: string) {
    super(`This is a bug in Rookery: in the state ${state}, ${rule}`);
  }
}

/** @throws {BrokenInvariant} Unless the state waits for this input. */
export function checkInput(state: State, { type }: Input): void {
  check(state, takes(state, type), "no other input than the awaited one comes");
}

function takes(state: State, input: Input["type"]): boolean {
  switch (state.type) {
    case "starting":
    case "ready":
      return input === "turn";
    case "loading":
      return input === answers[state.read.type] || input === "failed";
    case "comparing":
      return input === "row" || input === "failed";
    case "verifying":
      return input === "head" || input === "failed";
    case "writing":
    case "giving_up":
      return input === "accepted" || input === "rejected" ||
        input === "refused" || input === "failed";
    case "doubting":
    case "releasing":
    case "resting":
    case "stalled":
    case "backing_off":
      return input === "time";
    case "ended":
      return true;
  }
}

/** The input that each kind of read results in. */
const answers = {
  row: "row",
  inbox: "inbox",
  creations: "inbox",
  receipts: "receipts",
  parked_inbox: "head",
} as const;

/** @throws {BrokenInvariant} Unless an activation with this actor and this mailbox may enter the state. */
export function checkState(state: State, actor: Actor, mailbox: Mailbox): void {
  const hasTaken = mailbox.taken.length > 0;
  switch (state.type) {
    case "resting":
      check(state, mailbox.isEmpty, "no item waits");
      check(state, !actor.loaded.isChanged, "all steps are stored");
      // Another replica may start the work of an actor without a holder at any time.
      check(
        state,
        actor.claim.isHeld || actor.running.size === 0 || !actor.hasPromise,
        "work has a claim",
      );
      return check(state, !hasTaken, NO_TURN);
    case "ready":
    case "backing_off":
      return check(state, !hasTaken, NO_TURN);
    case "loading": {
      const { type } = state.read;
      return type === "receipts" || type === "creations"
        ? check(state, hasTaken, "a read for a turn has its items")
        : check(state, !hasTaken, NO_TURN);
    }
    case "writing":
    case "comparing":
      // Only then does the store's answer show whether another replica has written since.
      check(
        state,
        state.turn.append.seq === actor.seq,
        "the append is based on the row in memory",
      );
      return check(state, isTaken(state.turn, mailbox), OWN_ITEMS);
    case "verifying":
      check(state, !actor.loaded.isChanged, "the turn has changed nothing");
      return check(state, isTaken(state.turn, mailbox), OWN_ITEMS);
    case "doubting":
    case "releasing":
      return state.turn
        ? check(state, isTaken(state.turn, mailbox), OWN_ITEMS)
        : check(state, !hasTaken, NO_TURN);
    default:
      // These must be possible whatever has gone wrong, and `stalled` only wraps a state that was checked.
      state.type satisfies "starting" | "stalled" | "giving_up" | "ended";
  }
}

/** The fields of an activation that all its phases share. `Context` explains each. */
export interface Flags {
  readonly trust: Trust;
  readonly hasInbox: boolean;
  readonly isAbandoned: boolean;
}

/** @throws {BrokenInvariant} Unless an activation with these flags may enter the state. */
export function checkFlags(state: State, flags: Flags): void {
  const { trust, hasInbox, isAbandoned } = flags;
  // An abandoned activation must end without a pause, and the end of its lease frees the actor without an append.
  const waits = state.type !== "ended" && takes(state, "time");
  if (waits || state.type === "giving_up") {
    check(state, !isAbandoned, "the activation isn't abandoned");
  }
  switch (state.type) {
    case "resting":
      // Nothing would wake the activation to make these reads.
      check(state, !hasInbox, "the inbox has been read");
      return check(state, trust !== "suspect", "the row isn't suspect");
    case "loading": {
      const { type } = state.read;
      if (type === "row") {
        check(state, trust === "fresh", "the row will be fresh");
      }
      // A wake-up may set the flag again between two attempts.
      if (type.endsWith("inbox") && state.failures === 0) {
        check(state, !hasInbox, "only a later wake-up asks for the inbox");
      }
      return;
    }
    case "writing":
    case "comparing":
    case "verifying":
      // Otherwise the next turn could answer from this row without asking the store.
      return check(state, trust !== "fresh", "the turn has used the read up");
    case "backing_off":
      // An earlier attempt of the refused append may still be stored.
      return check(state, trust === "suspect", "the row is suspect");
  }
}

/** The next turn would overwrite taken items, and their senders would get no answer. */
const NO_TURN = "no items are taken";

/** The end of the turn removes the taken items, or puts them back. */
const OWN_ITEMS = "the taken items are those of the turn";

function isTaken({ items }: Turn, { taken }: Mailbox): boolean {
  return items.length === taken.length && items[0] === taken[0];
}

function check(state: State, holds: boolean, rule: string): void {
  if (!holds) throw new BrokenInvariant(state.type, rule);
}
