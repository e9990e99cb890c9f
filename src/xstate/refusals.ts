/**
 * Undoes the step of a machine whose action `reply` has thrown. The root of a saved or durable actor undoes any step itself.
 *
 * XState replaces the snapshot only after a step, and defers what that sends, emits, starts and stops.  So its
 * `_error`, which gets what a step has thrown, can still take the step back (XState 5.33.5).
 *
 * @module
 */
import { resetMicrosteps } from "./microsteps.ts";
import { reportBug, reportUnheard, takeRefusal } from "./reply_hooks.ts";
import { requestFor } from "./requests.ts";
import { beginStep, endStep, onStepEnd } from "./step_ends.ts";
import { hooks } from "./step_hooks.ts";
import { isRunning } from "./system.ts";
import { isBug } from "./triggers.ts";
import { stateOf } from "./actor_state.ts";
import { notStarted, type Ref, type Snapshot } from "./private_types.ts";

function watchRefusals(actor: Ref): void {
  stateOf(actor).undoRefusal = undo;
  // A child takes its `systemId` before the step that would start it has succeeded.
  onStepEnd((hasSucceeded) => {
    if (hasSucceeded || actor._processingStatus !== notStarted) return;
    actor.system._unregister(actor);
  });
}

hooks.watchRefusals = watchRefusals;

function undo(actor: Ref, error: unknown): boolean {
  const refusal = takeRefusal(error);
  // The first step has no snapshot to return to.
  const isUndone = refusal?.self === actor && refusal.before !== undefined;
  if (!isUndone || !isRunning(actor)) return false;
  actor._snapshot = refusal.before as Snapshot;
  actor._deferred.length = 0;
  resetMicrosteps(actor);
  // What remains of this step counts as a new one.
  endStep(false);
  beginStep();
  restoreSystemIds(actor);
  // A raised event has no `reply`, but has undone the step of an event that may have one.
  const request = requestFor(refusal.to) ??
    requestFor(actor.mailbox._current?.value);
  const to = refusal.to ?? request?.take();
  if (request?.hasCaller) request.fail!("error", error, isBug(error));
  else if (typeof to === "function") to(Promise.reject(error));
  else if (!isBug(error)) reportUnheard(actor, error);
  reportBug(actor, error);
  return true;
}

/** A step that stops a child frees its `systemId` at once, and those below it. */
function restoreSystemIds({ _snapshot: { children = {} } }: Ref): void {
  for (const child of Object.values(children)) {
    if (!child || !isRunning(child)) continue;
    const { systemId: id } = child;
    if (id !== undefined) child.system._set(id, child);
    restoreSystemIds(child);
  }
}
