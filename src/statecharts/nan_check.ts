/**
 * Fails the step of a machine that makes a `NaN` from a field which its event or context lacks.
 *
 * An ordinary step pays for a comparison of what it has replaced. Only one with a new `NaN` is repeated, in `watched_run.ts`.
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
import { ContextNotes, NOTED_MAX } from "./context_notes.ts";
import { lackingPaths, restoredMachines } from "./missing_fields.ts";
import {
  findNaN,
  findSentNaN,
  type Found,
  missingFieldError,
} from "./nan_fields.ts";
import { muted, type Repeatable, type WatchedRun } from "./watched_run.ts";

/** How many values of large contexts an actor copies between two saves or commits, which encode all values anyway. */
const CREDIT = 100_000;

/** After so many untouched values, the steps for a type of event count as pure. Only the outer values are copied for those. */
const PURE_AFTER = 2_000;

/** Limit of the types that an actor keeps that count for, since callers can make up types. */
const TYPES_MAX = 256;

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
  #credit = CREDIT;
  /** By machine and type of event: how many values its steps have had, and left as they were. */
  #untouched: Map<string, number> | undefined;
  #sent: Found | undefined;

  constructor(fail: (error: TypeError) => never) {
    this.#fail = fail;
  }

  beforeStep(self: Ref, event: AnyEvent): void {
    if (!isStatechart(self)) return;
    const before = self._snapshot;
    const kind = self._parent ? `${self.id} ${event.type}` : event.type;
    const untouched = this.#untouched?.get(kind) ?? 0;
    const room = untouched >= PURE_AFTER ? 0 : this.#credit;
    const notes = hasFrozenContexts(self)
      ? undefined
      : new ContextNotes(before.context, Math.max(room, NOTED_MAX));
    this.#sent = undefined;
    self._deferred.push(() => {
      const error = errorOf(self, before, event, notes, this.#sent);
      if (error) {
        notes?.undo();
        this.#fail(error);
      }
      if (!notes || notes.size <= NOTED_MAX) return;
      this.#credit -= notes.size;
      // An event that the machine has ignored shows nothing.
      if (self._snapshot === before) return;
      const counts = this.#untouched ??= new Map();
      const count = notes.hasChanges ? -Infinity : untouched + notes.size;
      if (counts.size < TYPES_MAX) counts.set(kind, count);
    });
  }

  /** Takes each of XState's own actions. */
  executing(action: Action): void {
    this.#sent ??= findSentNaN(sentBy(action));
  }

  stored(): void {
    this.#credit = CREDIT;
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
  notes: ContextNotes | undefined,
  sent: Found | undefined,
): TypeError | undefined {
  const was = notes?.pairs.get(before.context)?.was ?? before.context;
  const pairs = [{ was, is: self._snapshot.context }];
  if (notes) { for (const pair of notes.pairs.values()) pairs.push(pair); }
  const found = findNaN(pairs) ?? sent;
  return found &&
    missingFieldError(repeatable(self, before, event, notes), found);
}

function repeatable(
  self: Ref,
  before: Ref["_snapshot"],
  event: AnyEvent,
  notes?: ContextNotes,
): Repeatable {
  const { machine, context } = before as unknown as AnyMachineSnapshot;
  const former = (part: unknown): object | undefined =>
    notes?.pairs.get(part)?.was as object | undefined;
  return {
    context,
    event,
    former,
    lacking: restoredMachines.has(self)
      ? lackingPaths(machine, former(context) ?? context)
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
