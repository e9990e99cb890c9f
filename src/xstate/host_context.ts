/**
 * An actor's code always runs in the async context of its host: that of `host` if the actor has a key, and otherwise that of
 * `startNode`. So it never sees the `AsyncLocalStorage` of a caller.
 *
 * The context is entered anew for each step, effect and piece of work, so what one of them sets with `enterWith` doesn't reach
 * the next. Code that only queues or routes events needs to keep no context.
 *
 * @module
 */
import { Attached } from "./attached.ts";
import type { AnyRef } from "./logic.ts";

export interface HostContext {
  /** Calls `task` in this context. Only the active span comes along. */
  run<Result, This = void, Given = void>(
    task: (this: This, given: Given) => Result,
    self?: This,
    given?: Given,
  ): Result;
  /** Calls `task` in this context, outside any trace. */
  runUntraced<Result>(task: () => Result): Result;
}

/** By system. A tree outside a node has none. */
export const hostContexts: Attached<HostContext | undefined> = new Attached(
  "context",
);

/** Runs code of an actor outside its steps. */
export function asHost<Result>(ref: object, task: () => Result): Result {
  const context = hostContexts.get((ref as { system: object }).system);
  return context ? context.run(task) : task();
}

/** Runs a restart by the supervisor or pool `ref`. Otherwise the new actor's callbacks would stay in the trace of the crash. */
export function asRestart(ref: AnyRef, restart: () => void): void {
  const context = hostContexts.get(ref.system);
  if (context) context.runUntraced(restart);
  else restart();
}
