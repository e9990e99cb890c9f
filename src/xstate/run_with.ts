/**
 * Connects a machine and all its later descendants with their runner.
 *
 * @module
 */
import { hookChild, hookRoot } from "./actor_hooks.ts";
import { hostContexts } from "./host_context.ts";
import type { AnyRef } from "./logic.ts";
import { ownIds } from "./own_ids.ts";
import type { PostponedEvents } from "./postpone/queue.ts";
import { postpones } from "./postpone/selection.ts";
import { watchPostponed } from "./postpone/steps.ts";
import "./refusals.ts";
import type { Runner } from "./runner.ts";
import { logicOf, parentOf } from "./system.ts";
import { hookRunner } from "./system_hooks.ts";

/** `runner.ts` can't name the queue, because trees outside a node use that file, and load no code for postponed events. */
export interface MachineRunner<Ref = AnyRef> extends Runner<Ref> {
  /** Returns the actor's postponed events, and creates that object at the first call. */
  postponed(): PostponedEvents;
}

/** Call it before `self` computes its first snapshot. If it has a parent, it gets a view of that one's system. */
export function runWith<Ref>(self: Ref, given: MachineRunner<Ref>): void {
  const root = self as AnyRef, runner = given as MachineRunner;
  hookRunner(root, runner, prepareChild, parentOf(root) && ownIds(root));
  if (runner.asyncContext) hostContexts.set(root.system, runner.asyncContext);
  runner.created?.(root);
  hookRoot(root, runner.effects);
  allowPostponing(root, runner);
}

function prepareChild(ref: AnyRef, runner: Runner): void {
  runner.created?.(ref);
  hookChild(ref, runner.effects);
  allowPostponing(ref, runner as MachineRunner);
}

function allowPostponing(ref: AnyRef, runner: MachineRunner): void {
  if (postpones(logicOf(ref))) watchPostponed(ref, runner.postponed());
}
