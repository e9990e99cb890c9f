/**
 * The steps of a machine with `postpone`. No other machine runs any of this.
 *
 * This replaces the actor's `_stopProcedure` (XState 5.33.5).
 *
 * @module
 */
import { crashEventType } from "../crash.ts";
import type { Machine, PostponedEvents, Release } from "./queue.ts";
import { isAsking } from "./transition.ts";
import {
  type Event,
  type MachineSnapshot,
  postponesByName,
} from "./selection.ts";
import { requestFor, withoutReply } from "../requests.ts";
import { expectOwnEvent } from "../unhandled_timers.ts";
import { stepping } from "../stray_promises.ts";
import { recorderOf } from "../witness.ts";
import { stateOf } from "../actor_state.ts";
import { selectingWith, taking } from "../machine_hooks.ts";
import { limitedStep } from "../steps.ts";
import type { Ref } from "../private_types.ts";

/** The actor of a machine. */
type Actor = Ref & Machine & {
  readonly logic: {
    readonly root: { readonly machine: MachineSnapshot["machine"] };
  };
};

/** The type and the id of the timer that ends a pause between redirects, and the length of that pause in ms. */
const RESUME = "rookery.postponed", RESUME_MS = 100;

/** Makes a machine put its postponed events into `events`. Further calls do nothing. */
export function watchPostponed(ref: object, events: PostponedEvents): void {
  const actor = ref as Actor, { isStepwise } = events.host;
  const state = stateOf(ref);
  if (state.postponing) return;
  watchRaised(actor.logic.root.machine);
  const { _stopProcedure: stop } = actor;
  const step = (event: Event, isRedirect = false): void => {
    limitedStep(ref as never, event);
    events.stepped(actor, isRedirect);
  };
  const stepped = (event: Event): void => {
    if (!isStepwise && actor === events.root) events.host.stepped?.(event);
  };
  const run = ({ postponed, redirects }: Release): void => {
    const { event, sent, answer } = postponed;
    if (redirects.length > 0) {
      // The target must not answer, since the event has its own step later.
      const redirect = (): void => step(withoutReply(event), true);
      taking(redirects, actor._snapshot, redirect);
      if (events.pausesRedirects(actor)) resumeLater(actor);
      return;
    }
    if (!sent && !answer && !requestFor(event)) {
      expectOwnEvent(ref as never, event);
    }
    step(event);
    stepped(event);
  };
  state.postponing = (event) => {
    const { due } = events;
    if (due?.postponed.machine === actor) {
      events.due = undefined;
      run(due);
    } else if (event.type === RESUME) events.resumeRedirects(actor);
    else if (!events.hold(actor, event)) {
      step(event);
      if (!isStepwise && events.ready(actor)) stepped(event);
    } else recorderOf(actor)?.untaken(actor, event, "postponed");
    if (!isStepwise) runReady(actor, events, run);
  };
  actor._stopProcedure = () => {
    // A host that goes step by step may still undo this end.
    if (!isStepwise) events.dropAt(actor);
    return stop.call(actor);
  };
}

/** Gives a raised event no transitions if a state postpones it, even if an outer state has one. `holdRaised` then takes it. */
function watchRaised(machine: MachineSnapshot["machine"]): void {
  selectingWith(machine, (snapshot, event, select) => {
    const actor = stepping.ref as Actor | undefined;
    const isRaised = !isAsking() && actor?.logic.root?.machine === machine &&
      (snapshot !== actor._snapshot || event !== actor.mailbox._current?.value);
    return isRaised && postponesByName(snapshot as MachineSnapshot, event)
      ? []
      : select(snapshot, event);
  });
}

/** As one of the machine's own timers, this moves and is stored with the actor. */
function resumeLater(actor: Actor): void {
  const { scheduler } = actor.system;
  scheduler.cancel(actor, RESUME);
  scheduler.schedule(actor, actor, { type: RESUME }, RESUME_MS, RESUME);
}

/** Takes the steps of the events that are ready, ahead of those in the mailbox. */
function runReady(
  actor: Actor,
  events: PostponedEvents,
  run: (release: Release) => void,
): void {
  for (let next = events.ready(actor); next; next = events.ready(actor)) {
    const current = actor.mailbox._current!, release = next;
    const type = current.next?.value.type;
    // An actor that was told to end during its step takes no further one.
    if (type === "xstate.stop" || type === crashEventType) return;
    if (!events.take(release)) continue;
    // The report of a crash names the event that the mailbox has.
    current.value = release.postponed.event;
    events.host.inTrace!(release.postponed.trace, () => run(release));
  }
}
