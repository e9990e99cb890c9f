/**
 * Connects a machine and all its later descendants with their runner.
 *
 * @module
 */
import { hookChild, hookRoot } from "./actor_hooks.ts";
import { hostContexts } from "./host_context.ts";
import { ownIds } from "./own_ids.ts";
import type { PostponedEvents } from "./postpone/queue.ts";
import { postpones } from "./postpone/selection.ts";
import { watchPostponed } from "./postpone/steps.ts";
import "./plans/mod.ts";
import "./refusals.ts";
import type { Runner } from "./runner.ts";
import { hookRunner } from "./system_hooks.ts";
import type { Ref } from "./private_types.ts";
import { LazyActor } from "./first_snapshot.ts";

/** `runner.ts` can't name the queue, because trees outside a node use that file, and load no code for postponed events. */
export interface MachineRunner extends Runner {
  /** Returns the actor's postponed events, and creates that object at the first call. */
  postponed(): PostponedEvents;
}

/** Like `createActor`, for the root of a system of its own. */
export function createWith(
  machine: object,
  options: object,
  runner: MachineRunner,
): Ref {
  const root = new LazyActor(machine, options);
  runWith(root, runner);
  root.getSnapshot();
  return root;
}

/** Call it before `root` computes its first snapshot. If it has a parent, it gets a view of that one's system. */
export function runWith(root: Ref, runner: MachineRunner): void {
  hookRunner(root, runner, prepareChild, root._parent && ownIds(root));
  if (runner.asyncContext) hostContexts.set(root.system, runner.asyncContext);
  runner.created?.(root);
  hookRoot(root, runner.effects);
  allowPostponing(root, runner);
}

function prepareChild(ref: Ref, runner: Runner): void {
  runner.created?.(ref);
  hookChild(ref, runner.effects);
  allowPostponing(ref, runner as MachineRunner);
}

function allowPostponing(ref: Ref, runner: MachineRunner): void {
  if (postpones(ref.logic)) watchPostponed(ref, runner.postponed());
}
