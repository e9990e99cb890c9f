/**
 * Reads the mailbox of an actor, and remembers what was in it when the actor ended: the event that it was handling, and those
 * that still waited. XState 5.33.5 handles events at once, unless the actor is in the middle of a step. So events wait only
 * during a step, or before the actor starts.
 *
 * @module
 */
import type { AnyRef } from "./logic.ts";
import { textIn, thrownOn } from "./triggers.ts";
import { findState, stateOf } from "./actor_state.ts";
import type { AnyEvent, Ref } from "./private_types.ts";

/** Advanced. The highest number that `mailboxDepth` returns, since it stops counting there. */
export const mailboxDepthMax = 10_000;

/** Advanced. Returns the number of events in an actor's mailbox, including the event that the actor is handling. */
export function mailboxDepth(ref: AnyRef): number {
  let item = (ref as Ref).mailbox?._current ?? null;
  let depth = 0;
  while (item !== null && depth < mailboxDepthMax) {
    depth++;
    item = item.next;
  }
  return depth;
}

/** Whether an event would have to wait, because the actor is handling another one or is still starting. */
export function isInStep(ref: AnyRef): boolean {
  const { mailbox } = ref as Ref;
  return !!mailbox && (!mailbox._active || mailbox._current !== null);
}

/** Replaces the `_send` of an actor that ignores events while its children are stopped. */
function muted(): void {}

/** Makes an actor ignore all events. Returns a function that undoes this. */
export function mute(ref: object): () => void {
  const actor = ref as Ref, { _send: send } = actor;
  actor._send = muted;
  return () => void (actor._send = send);
}

/** Whether the actor would handle an event right now. */
export function isIdle(ref: AnyRef): boolean {
  return !isInStep(ref) && (ref as Ref)._send !== muted;
}

/** Returns, once, the events that still waited when a crash ended the actor, except XState's own. */
export function takeCleared(ref: AnyRef): readonly AnyEvent[] {
  const state = stateOf(ref), { cleared: events = [] } = state;
  state.cleared = undefined;
  return events;
}

export function hasCrashed(ref: AnyRef): boolean {
  return (ref as Ref)._snapshot?.status === "error";
}

/** Whether the actor has crashed, or is handling the crash of a child. */
export function isInCrash(ref: AnyRef): boolean {
  return hasCrashed(ref) ||
    String(currentEventOf(ref)?.type).startsWith("xstate.error.");
}

/** Keeps the waiting events for {@linkcode takeCleared}. Call it before XState clears the mailbox. */
export function noteCleared(ref: AnyRef): void {
  const { mailbox } = ref as Ref;
  const events = [];
  // Once the actor has started, the first item is the event that it was handling.
  let item = mailbox?._active ? mailbox._current?.next : mailbox?._current;
  for (; item; item = item.next) {
    const type = String(item.value?.type);
    // Programs send `xstate.route` themselves.
    if (!type.startsWith("xstate.") || type === "xstate.route") {
      events.push(item.value);
    }
  }
  if (events.length > 0) stateOf(ref).cleared = events;
}

/** Keeps the present event for {@linkcode lastEventOf}. Call it before XState clears the mailbox. */
export function noteLastEvent(ref: AnyRef): void {
  const event = currentEventOf(ref);
  if (event) stateOf(ref).lastEvent = event;
  noteTrigger(ref);
}

/** Like {@linkcode noteLastEvent}, but keeps only the type of the event, and only after a crash. */
export function noteTrigger(ref: AnyRef): void {
  const { _snapshot: snapshot } = ref as Ref;
  if (snapshot?.status !== "error") return;
  const event = currentEventOf(ref);
  thrownOn(snapshot.error, event ? textIn(event, "type") : "xstate.init");
}

function currentEventOf(ref: AnyRef): AnyEvent | undefined {
  const { mailbox } = ref as Ref;
  return mailbox?._active ? mailbox._current?.value : undefined;
}

/**
 * Advanced. Returns the event that an actor was handling when it ended. Returns undefined if the actor wasn't handling
 * an event, for example because it crashed while starting.
 */
export function lastEventOf(ref: AnyRef): AnyEvent | undefined {
  return findState(ref)?.lastEvent;
}
