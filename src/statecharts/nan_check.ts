/**
 * Fails the step of a machine that makes a `NaN` from a field which its event or context lacks.
 *
 * An ordinary step pays for a copy that `copy_limits.ts` keeps small, and for a comparison of what it has replaced.
 * Only one with a new `NaN` is repeated, in `watched_run.ts`.
 * The check is the first of the effects that XState defers to the end of a step, so no child starts and no event leaves.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import { isFromHandlers } from "../xstate/accessors.ts";
import { hasFrozenContexts } from "../xstate/frozen_contexts.ts";
import { withLimit } from "../xstate/microsteps.ts";
import type { Action, AnyEvent, Ref } from "../xstate/private_types.ts";
import { noteRefusal } from "../xstate/reply_hooks.ts";
import { stepping } from "../xstate/stray_promises.ts";
import type { CopyLimit } from "./copy_limits.ts";
import { lackingPaths, restoredMachines } from "./missing_fields.ts";
import {
  findNaN,
  findSentNaN,
  type Found,
  missingFieldError,
  type Pair,
} from "./nan_fields.ts";
import { muted, type Repeatable, type WatchedRun } from "./watched_run.ts";

/**
 * For an actor in memory, which any other error would end. A refusal undoes the step instead.
 *
 * It looks only for the fields of a newer version. Nothing would repeat a refused timer, and the context may hold a service
 * that a repeated `assign` would call again.
 */
export function refuseNaN(self: Ref, event: AnyEvent): void {
  const before = self._snapshot;
  if (!isStatechart(self)) return;
  self._deferred.push(() => {
    const found = findNaN([{
      was: before.context,
      is: self._snapshot.context,
    }]);
    if (!found) return;
    const step = repeatable(self, before, event);
    const error = (found.was === "missing" || step.lacking?.length) &&
      missingFieldError(step, found);
    if (!error) return;
    noteRefusal({ error, self, before, to: undefined });
    throw error;
  });
}

/** For a saved or durable actor. It also finds a `NaN` in a change in place, or in what a step passes on. */
export class NaNCheck {
  readonly #fail: (error: TypeError) => never;
  readonly #limit: CopyLimit | undefined;
  #sent: Found | undefined;

  /** Without a `limit`, it copies nothing. */
  constructor(limit: CopyLimit | undefined, fail: (error: TypeError) => never) {
    this.#limit = limit;
    this.#fail = fail;
  }

  beforeStep(self: Ref, event: AnyEvent): void {
    if (!isStatechart(self)) return;
    const before = self._snapshot;
    const kind = self._parent ? `${self.id} ${event.type}` : event.type;
    const notes = hasFrozenContexts(self)
      ? undefined
      : this.#limit?.copy(before.context, kind);
    this.#sent = undefined;
    self._deferred.push(() => {
      const error = errorOf(self, before, event, this.#sent, notes?.pairs);
      if (!error) return notes && this.#limit!.stepped?.(notes, kind);
      notes?.undo();
      this.#fail(error);
    });
  }

  /** Takes each of XState's own actions. */
  executing(action: Action): void {
    this.#sent ??= findSentNaN(sentBy(action));
  }

  stored(): void {
    this.#limit?.stored?.();
  }
}

/** Handlers check their own results. */
function isStatechart({ logic }: Ref): boolean {
  return "root" in logic && !isFromHandlers(logic);
}

function sentBy({ params }: Action): unknown {
  const { event, input, value } = Object(params);
  return event ?? input ?? value;
}

function errorOf(
  self: Ref,
  before: Ref["_snapshot"],
  event: AnyEvent,
  sent: Found | undefined,
  copies: readonly Pair[] = [],
): TypeError | undefined {
  const was = copies[0]?.was ?? before.context;
  const pairs: Pair[] = [{ was, is: self._snapshot.context }];
  const found = findNaN(pairs.concat(copies)) ?? sent;
  return found &&
    missingFieldError(repeatable(self, before, event, copies), found);
}

function repeatable(
  self: Ref,
  before: Ref["_snapshot"],
  event: AnyEvent,
  copies: readonly Pair[] = [],
): Repeatable {
  const { machine, context } = before as unknown as AnyMachineSnapshot;
  const former = new Map(copies.map(({ was, is }) => [is, was as object]));
  return {
    context,
    event,
    former,
    lacking: restoredMachines.has(self)
      ? lackingPaths(machine, former.get(context) ?? context)
      : [],
    take: (context, event, run) =>
      rehearse(self, { ...before, context }, event as AnyEvent, run),
  };
}

function ignore(): void {}

/** Takes a step without its custom actions, in a system that nothing leaves. Returns the next context. */
function rehearse(
  actor: Ref,
  snapshot: Ref["_snapshot"],
  event: AnyEvent,
  run: WatchedRun,
): unknown {
  const system = Object.create(actor.system, {
    _relay: { value: ignore },
    _sendInspectionEvent: { value: ignore },
    _set: { value: ignore },
    _unregister: { value: ignore },
  });
  const self = Object.create(muted(actor), {
    system: { value: system },
    _snapshot: { value: snapshot },
  });
  const scope = {
    ...actor._actorScope,
    self,
    system,
    defer: ignore,
    emit: ignore,
    actionExecutor: (action: Action) => void run.sent.push(sentBy(action)),
  };
  const limited = withLimit(snapshot as unknown as AnyMachineSnapshot);
  stepping.assigned = (next) => next.context = run.watch(next.context);
  try {
    return limited.machine.transition(limited, event, scope as never).context;
  } finally {
    stepping.assigned = undefined;
  }
}
