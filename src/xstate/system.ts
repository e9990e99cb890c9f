/**
 * Adds supervision to an XState actor system: tracks each actor's parent, and keeps a history.
 *
 * XState marks an actor that throws as `error` and notifies its parent, but leaves the actor's own children running,
 * and an unhandled error empties `children` before anything could find them. In OTP, links would end them. Here, an
 * actor that ends for any reason takes its whole subtree with it, in reverse start order, before its parent is
 * notified.
 *
 * @module
 */
import type { Attached } from "./attached.ts";
import { reporters } from "./per_process.ts";
import { Lifecycle, type LifecycleNotification } from "./lifecycle.ts";
import type { AnyRef, AnyState, Logic } from "./logic.ts";
import { isInCrash, isInStep, mute, noteCleared } from "./mailbox.ts";
import { asPartOfStep } from "./step_ends.ts";
import { indexTimers, type TimerSystem } from "./timer_index.ts";
import { requirePrivateMembers } from "./private_members.ts";
import { asHost } from "./host_context.ts";
import { findState, stateOf } from "./actor_state.ts";
import {
  hookTree,
  runnerOf,
  sharedSystemOf,
  type TreeHooks,
  treeHooksOf,
} from "./system_hooks.ts";
import {
  type AnyEvent,
  ended,
  notStarted,
  type Ref,
  running,
  type Snapshot,
  type System,
} from "./private_types.ts";

export { sharedSystemOf };

interface EndEvent {
  readonly type: string;
  readonly error?: unknown;
}

/** The state of a system that is tracked. */
class Tree implements TreeHooks {
  readonly lifecycle: Lifecycle;
  /** Has the root while it runs. Each other actor is among the `children` of its parent. */
  readonly roots = new Set<AnyRef>();
  readonly isLost = isLost;

  constructor({ _clock: clock }: System) {
    this.lifecycle = new Lifecycle(
      () => clock.nowMs?.() ?? performance.now(),
      () => clock.wallMs?.() ?? Date.now(),
    );
  }

  track(ref: AnyRef): void {
    const parent = parentOf(ref);
    (parent ? stateOf(parent).children ??= new Set() : this.roots).add(ref);
  }

  started(ref: AnyRef): void {
    this.track(ref);
    const path = stateOf(ref).path = pathOf(ref);
    this.lifecycle.record({ type: "started", path }, ref);
  }

  ended(ref: AnyRef): void {
    // An actor that ends in the middle of a step gets here more than once.
    if (this.#untrack(ref)) this.lifecycle.record(endEventOf(ref), ref);
    dispose(ref);
    if (!findState(ref)?.children) return;
    if (!hasEndedInOrder(ref)) return reap(ref);
    for (const child of childrenOf(ref).toReversed()) {
      (child as Ref)._stop();
      freeSystemIds(child);
    }
  }

  /** Returns whether the actor was tracked. */
  #untrack(ref: AnyRef): boolean {
    const parent = parentOf(ref);
    if (!parent) return this.roots.delete(ref);
    const state = findState(parent);
    if (!state?.children?.has(ref)) return false;
    // A set that lasts would keep its former members alive; see `protocol/general/brief_map.ts`.
    if (state.children.size === 1) state.children = undefined;
    else state.children.delete(ref);
    return true;
  }
}

function findTree(ref: AnyRef): Tree | undefined {
  return treeHooksOf(ref) as Tree | undefined;
}

/**
 * Starts to track the system of an actor. Of the running actors, it includes those in the `children` of machines, as
 * well as `ref` and its ancestors.
 */
export function adopt(ref: AnyRef): Lifecycle {
  const known = findTree(ref);
  if (known) return known.lifecycle;
  const system = sharedSystemOf(ref) as System & TimerSystem;
  requirePrivateMembers({ actor: ref, system });
  const tree = new Tree(system);
  hookTree(ref, tree);
  indexTimers(system);
  for (const each of [...heldBelow(rootOf(ref)), ...aboveOf(ref)]) {
    if (isRunning(each)) tree.track(each);
  }
  return tree.lifecycle;
}

/** The hooks of the actor's system, which is tracked from now on. */
export function treeOf(ref: AnyRef): TreeHooks {
  adopt(ref);
  return findTree(ref)!;
}

/** Returns the history of starts, stops, crashes and restarts in the actor system to which `ref` belongs. */
export function lifecycle(ref: AnyRef): Lifecycle {
  return adopt(ref);
}

/** Advanced. Whether the actor has started and not ended. */
export function isRunning(ref: AnyRef): boolean {
  return statusOf(ref) === running;
}

/** Whether the actor exists but has not started. */
export function isNew(ref: AnyRef): boolean {
  return statusOf(ref) === notStarted;
}

/** Advanced. Whether the actor was stopped, completed or crashed. */
export function hasEnded(ref: AnyRef): boolean {
  return statusOf(ref) === ended;
}

/** The actor's snapshot. During its construction it has none, and XState's development build throws in `getSnapshot()`. */
export function snapshotOf(ref: AnyRef): Snapshot | undefined {
  return (ref as Ref)._snapshot;
}

/**
 * Advanced. Returns the actor's XState session id, such as `x:12`. The id is unique within the process, and a restarted
 * actor gets a new one.
 */
export function sessionIdOf(ref: AnyRef): string {
  return (ref as Ref).sessionId;
}

/** Advanced. Returns the id by which `system.get` finds the actor, or undefined if the actor has none. */
export function systemIdOf(ref: AnyRef): string | undefined {
  return (ref as Ref).systemId;
}

/** Advanced. Returns the logic of an actor. */
export function logicOf(ref: AnyRef): Logic {
  return (ref as Ref).logic as Logic;
}

/** Advanced. The root of the actor's system. */
export function rootOf<Given extends AnyRef>(ref: Given): Given {
  const parent = parentOf(ref);
  return parent ? rootOf(parent as Given) : ref;
}

/** Advanced. The actor's parent; undefined for the root. */
export function parentOf(ref: AnyRef): AnyRef | undefined {
  return (ref as Ref)._parent;
}

/** Advanced. Returns the input of an actor. */
export function inputOf(ref: AnyRef): unknown {
  return (ref as Ref).options.input;
}

/**
 * Advanced. Returns the actor's path in its tree, such as `topologies/gossip/socket`: the ids of its ancestors below
 * the root, and then its own id. For the root itself, the function returns the root's name, such as `root`.
 */
export function pathOf(ref: AnyRef): string {
  const parent = parentOf(ref);
  return findState(ref)?.path ??
    (parent ? childPath(parent, ref.id) : rootName(ref));
}

/** XState 5.33.5's name for a machine without an id. */
const unnamed = "(machine)";

/** The root's id. If it was generated, the system id or the machine's id instead. */
function rootName(ref: AnyRef): string {
  if (ref.id !== sessionIdOf(ref)) return ref.id;
  const { id = unnamed } = logicOf(ref) as { readonly id?: string };
  return systemIdOf(ref) ?? (id === unnamed ? ref.id : id);
}

/** The path of a child of `parent`. */
export function childPath(parent: AnyRef, id: string): string {
  return parentOf(parent) ? `${pathOf(parent)}/${id}` : id;
}

/** Advanced. The actor's running children, in start order. */
export function childrenOf(ref: AnyRef): readonly AnyRef[] {
  return [...findState(ref)?.children ?? []];
}

/** Whether XState's event about an ended actor refers to this one, and not to an earlier one with the same name. */
export function isAbout(ref: AnyRef, { type, error }: EndEvent): boolean {
  const state = ref.getSnapshot() as AnyState;
  return type.startsWith("xstate.error.")
    ? state.status === "error" && Object.is(state.error, error)
    : state.status === "done";
}

/** Advanced. Sends `event` to `target`. XState's inspection events show `source` as the sender. */
export function relay(source: AnyRef, target: AnyRef, event: unknown): void {
  (source as Ref).system._relay(
    source as Ref,
    target as Ref,
    event as AnyEvent,
  );
}

/** Calls `dispose` once, as soon as `ref` ends, even in the middle of one of its steps. */
export function onTermination(ref: AnyRef, dispose: () => void): void {
  stateOf(ref).disposer = dispose;
}

/**
 * Calls the function passed to `onTermination`. Records an error in it as a crash and does not throw, so that the
 * siblings can still be stopped.
 */
export function dispose(ref: AnyRef): void {
  const state = findState(ref), disposer = state?.disposer;
  if (!disposer) return;
  state.disposer = undefined;
  try {
    asHost(ref, disposer);
  } catch (error) {
    reportLate(ref, error);
  }
}

/** Records an error of an actor that has ended as a crash. */
export function reportLate(ref: AnyRef, error: unknown): void {
  const runner = runnerOf(ref);
  if (runner?.failedLate) return runner.failedLate(error);
  adopt(ref).record({ type: "crashed", path: pathOf(ref), error }, ref);
}

/** Reports an error that doesn't end its actor. Returns false outside Rookery. */
export function reportSurvived(ref: AnyRef, error: Error): boolean {
  const runner = runnerOf(ref),
    tree = findTree(ref);
  if (runner?.failedLate) runner.failedLate(error);
  else tree?.lifecycle.listenerFailed(error);
  return !!(runner?.failedLate ?? tree);
}

reporters.push(reportSurvived);

/** Looks at an actor's system, and then at its clock, which all actors in a node's memory share. An owner without a system stands for one. */
export function attachedToNode<Value>(
  values: Attached<Value>,
  owner: object,
): Value | undefined {
  const { system = Object(owner) } = Object(owner);
  return values.get(system) ?? values.get(system._clock ?? {});
}

/** Advanced. Ends `ref` and its descendants: newest first, children before their parents. Safe to call twice. */
export function terminate(ref: AnyRef): void {
  // A supervisor may end this actor because a sibling has crashed. Its waiting events are then lost to that crash too.
  const parent = parentOf(ref);
  if (parent && isInStep(ref) && isInCrash(parent)) noteCleared(ref);
  dispose(ref);
  if (!hasEndedInOrder(ref)) reapMuted(ref);
  (ref as Ref)._stop();
  // XState keeps the actor registered if it is in the middle of a step or never started. Its successor needs the system
  // id.
  (ref as Ref).system._unregister(ref as Ref);
  findTree(ref)?.ended(ref);
}

/** Advanced. Ends the descendants of `ref`, newest first, but not `ref` itself. */
export function reap(ref: AnyRef): void {
  for (const child of childrenOf(ref).toReversed()) terminate(child);
}

/** Like `reap`. As in XState, a spawned actor or its descendant ignores what its children send meanwhile. */
function reapMuted(ref: AnyRef): void {
  if (ref.system === sharedSystemOf(ref)) return reap(ref);
  const unmute = mute(ref);
  try {
    // Otherwise a cleanup that sends would work off the local queue, whose events for this actor would then be ignored.
    asPartOfStep(() => reap(ref));
  } finally {
    unmute();
  }
}

/** The actor and its ancestors, up to the root. */
function* aboveOf(ref: AnyRef): Generator<AnyRef, void, void> {
  for (let each: AnyRef | undefined = ref; each; each = parentOf(each)) {
    yield each;
  }
}

/** All descendants of `ref` in the `children` of machines, parents before their children. */
function* heldBelow(ref: AnyRef): Generator<AnyRef, void, void> {
  for (const child of Object.values(snapshotOf(ref)?.children ?? {})) {
    if (!child || parentOf(child) !== ref) continue;
    yield child;
    yield* heldBelow(child);
  }
}

/**
 * Whether a spawned actor, or one below it, has ended without a crash. As in XState, a child that is in the middle of a
 * step then finishes that before its own children stop.
 */
function hasEndedInOrder(ref: AnyRef): boolean {
  return ref.system !== sharedSystemOf(ref) && hasEnded(ref) &&
    snapshotOf(ref)?.status !== "error";
}

function freeSystemIds(ref: AnyRef): void {
  (ref as Ref).system._unregister(ref as Ref);
  childrenOf(ref).forEach(freeSystemIds);
}

function endEventOf(ref: AnyRef): LifecycleNotification {
  const path = pathOf(ref);
  const { status, error } = ref.getSnapshot() as AnyState;
  if (status === "error") return { type: "crashed", path, error };
  return { type: status === "done" ? "completed" : "stopped", path };
}

/** Whether the actor was created in a step that threw, so that it will never start. */
export function isLost(ref: AnyRef): boolean {
  if (statusOf(ref) !== notStarted) return false;
  for (let above = parentOf(ref); above; above = parentOf(above)) {
    if (statusOf(above) === ended) return true;
  }
  return false;
}

function statusOf(ref: AnyRef): number {
  return (ref as Ref)._processingStatus;
}
