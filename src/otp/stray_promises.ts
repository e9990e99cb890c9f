/**
 * Finds the promises that a machine's guards, assigners and other synchronous functions return. XState awaits none of them, so
 * a rejection would end the process.
 *
 * XState has no hook for these calls. So each function is wrapped once, in the objects that XState has built from the program's
 * definition. Its results stay the same.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { Attached } from "./attached.ts";
import { perProcess } from "./copies.ts";
import type { AnyRef } from "./logic.ts";
import { reportSurvived } from "./system.ts";

/** Has the actor whose step is under way. Guards get no `self`. */
export const stepping: { ref?: AnyRef | undefined } = perProcess("stepOf", {});

const latestNode: { report?: (error: Error) => void } = perProcess(
  "latestNode",
  {},
);

/** The program's functions, by their wrappers. */
export const originals: Attached<object> = new Attached("original");

const isWatched = new Attached<true>("watched");
const reported = new WeakSet<object>();

/** The fields of XState's own actions that may hold a function of the program. */
const fields: Readonly<Record<string, readonly string[]>> = {
  "xstate.raise": ["event", "delay"],
  "xstate.sendTo": ["to", "event", "delay"],
  "xstate.emit": ["event"],
  "xstate.log": ["value"],
  "xstate.cancel": ["sendId"],
  "xstate.spawnChild": ["id"],
  "xstate.stopChild": ["actorRef"],
};

/** Outside a step, as in `snapshot.can`, no actor is known. The latest node gets those rejections, until it has `closed`. */
export function reportStrays(
  report: (error: Error) => void,
  closed: Promise<void>,
): void {
  latestNode.report = report;
  const end = (): void => {
    if (latestNode.report === report) delete latestNode.report;
  };
  closed.then(end, end);
}

/** If `value` is a promise, reports its rejection. That is no crash, since the program may await the promise elsewhere. */
export function watchValue(value: unknown, source: string): void {
  if (value instanceof Promise) reportRejection(value, source);
}

function reportRejection(promise: Promise<unknown>, source: string): void {
  if (reported.has(promise)) return;
  reported.add(promise);
  const { ref } = stepping, place = ref ? ` of ${ref.id}` : "";
  promise.catch((cause) => {
    const error = new Error(
      `XState doesn't await the promise from ${source}${place}, which has rejected. Invoke fromPromise instead`,
      { cause },
    );
    if (ref && reportSurvived(ref, error)) return;
    if (!latestNode.report) throw cause;
    latestNode.report(error);
  });
}

function watchFields(value: any, source: string): void {
  watchValue(value, source);
  for (const key in value) watchValue(value[key], source);
}

/** Does nothing for other logic than a machine. */
export function watchMachine(logic: any): void {
  const machine = logic.root?.machine;
  if (!machine || isWatched.has(machine) || Object.isFrozen(machine)) return;
  isWatched.set(machine, true);
  const { config, implementations: named } = machine;
  if (typeof config.context === "function") {
    const context = wrap(config.context, "context", watchFields);
    machine.config = { ...config, context };
  }
  Object.values(named.actions).forEach(watchedAction);
  named.guards = mapValues(named.guards, watchedGuard);
  named.delays = mapValues(named.delays, (delay) => wrap(delay, "a delay"));
  watchState(machine.root);
}

function watchState(node: any): void {
  node.entry = node.entry.map(watchedAction);
  node.exit = node.exit.map(watchedAction);
  node.output = wrap(node.output, "output");
  const transitions = [...node.transitions.values(), node.always ?? []].flat();
  // XState's getter throws for a state that doesn't exist.
  if (node.states[node.config.initial?.target]) transitions.push(node.initial);
  for (const transition of transitions) {
    transition.actions = transition.actions.map(watchedAction);
    transition.guard &&= watchedGuard(transition.guard);
  }
  Object.values(node.states).forEach(watchState);
}

function watchedGuard(guard: any): unknown {
  if (typeof guard !== "function") return withWatchedParams(guard);
  if (guard.guards) guard.guards = guard.guards.map(watchedGuard);
  if ("check" in guard) return guard;
  const name = { value: guard.name };
  return Object.defineProperty(wrap(guard, "a guard"), "name", name);
}

/** Custom actions may be `async`, and are watched when they run. */
function watchedAction(action: any): unknown {
  if (typeof action !== "function") return withWatchedParams(action);
  if (!action.resolve || isWatched.has(action)) return action;
  if (!Object.isExtensible(action)) return action;
  isWatched.set(action, true);
  const { type, assignment } = action;
  if (assignment) {
    action.assignment = typeof assignment === "function"
      ? wrap(assignment, "assign", watchFields)
      : mapValues(assignment, (each) => wrap(each, "assign"));
  } else if (action.collect) watchEnqueued(action);
  for (const key of fields[type] ?? []) action[key] = wrap(action[key], type);
  return action;
}

function watchEnqueued(action: any): void {
  const { collect, resolve } = action;
  action.collect = (args: any, params: unknown): void => {
    const { check } = args;
    args.check = (guard: unknown): boolean => check(watchedGuard(guard));
    watchValue(collect(args, params), "enqueueActions");
  };
  action.resolve = (...given: unknown[]): unknown => {
    const [snapshot, params, actions] = resolve(...given);
    return [snapshot, params, actions?.map(watchedAction)];
  };
}

function withWatchedParams(use: any): unknown {
  return typeof use?.params === "function"
    ? { ...use, params: wrap(use.params, "params") }
    : use;
}

function wrap(given: any, source: string, watch = watchValue): unknown {
  if (typeof given !== "function" || originals.has(given)) return given;
  const wrapper = (args: unknown, params: unknown): unknown => {
    const result = given(args, params);
    watch(result, source);
    return result;
  };
  originals.set(wrapper, given);
  return wrapper;
}

function mapValues(record: any, map: (value: unknown) => unknown): object {
  const copy = Object.create(Object.getPrototypeOf(record));
  for (const key of Object.keys(record)) copy[key] = map(record[key]);
  return copy;
}
