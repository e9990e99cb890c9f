/**
 * Notices when a child ends with the last copy of a `reply` in its state, so that its caller needn't wait for the timeout.
 *
 * A durable actor finds each dropped `reply` when it stores its state. The other kinds may also answer from a closure, so
 * nothing is concluded from a step that only overwrites one.
 *
 * @module
 */
import { isHandlerWork } from "./logic.ts";
import { postponedOf } from "./postpone/queue.ts";
import { REQUEST, requestFor, storeReply } from "./requests.ts";
import { hooks } from "./step_hooks.ts";
import type { Ref } from "./private_types.ts";

/** How many values of an ended child are searched. Its context may refer to a large table. */
const VALUES_MAX = 500;

interface Undone {
  readonly error: unknown;
}

/** Fails the requests whose `reply` is in a state that a child has lost, and nowhere else. `undone` has the error of its step. */
function reviewReplies(child: object, state: unknown, undone?: Undone): void {
  const replies = repliesIn(state, VALUES_MAX);
  if (replies.size === 0) return;
  // What it has returned can go anywhere.
  const { output } = (child as Ref)._snapshot;
  let root = child as Ref;
  while (root._parent?.system === root.system) root = root._parent;
  const review = (): void => {
    const { _snapshot: snapshot, system } = root;
    if (snapshot.status !== "active" || system.actionsRunning) return;
    const events = postponedOf(root)?.all().map(({ event }) => event);
    const kept = repliesIn([root, events, output], Infinity);
    for (const reply of replies) {
      if (kept.has(reply)) continue;
      const request = requestFor(reply)!;
      // The parent's step has counted, so the id stays used.
      if (undone) request.fail!("undone", undone.error, false);
      else request.dropped!();
    }
  };
  // The parent may still answer, or keep the function, in the step that the child's end causes.
  if (undone) review();
  else queueMicrotask(review);
}

/** Call it for an event that has waited at a child, if that has ended, or if its step for the event was undone. */
export function reviewWaiting(
  child: object,
  event: object,
  undone?: Undone,
): void {
  reviewReplies(child, [leave(child, event), event], undone);
}

/** Notes that a child will never answer an event. Returns the `reply` if that has waited at a child, or was taken. */
function leave(child: object, event: unknown): object | undefined {
  const request = requestFor(event);
  request?.waitsAt?.delete(child);
  // A sibling has the same object, whose `reply` the failed step has turned into a getter.
  if (request?.waitsAt?.size) storeReply(event as object, request.reply);
  return request?.waitsAt || request?.isOwed ? request.reply : undefined;
}

/** Call it after the step in which a child has ended. Pass its `event` only if it has crashed, and no other actor had taken the `reply`. */
function reviewEnd(child: Ref, event: unknown): void {
  const { logic, _snapshot: { status, context } } = child;
  // A promise that was only stopped runs on, and may still answer. For a handler, only its machine does that.
  const isOver = status !== "stopped" || isHandlerWork(logic);
  const input = isOver && !("root" in logic) ? child.options.input : undefined;
  // A step that has crashed leaves neither its answer, nor the context that it has assigned.
  const reply = leave(child, event);
  if (context || input || event) {
    reviewReplies(child, [reply, event, context, input]);
  }
}

hooks.reviewEnd = reviewEnd;

function repliesIn(state: unknown, valuesMax: number): ReadonlySet<object> {
  const all = functionsIn(state, valuesMax, true);
  return new Set(
    all.filter((each) => REQUEST in each && requestFor(each)!.dropped),
  );
}

/** Searches so many values. With `entersActors`, also the states of the XState actors that still run. */
export function functionsIn(
  state: unknown,
  valuesMax: number,
  entersActors: boolean,
): readonly object[] {
  const functions: object[] = [], values = new Set([state]);
  for (const value of values) {
    if (typeof value === "function") functions.push(value);
    if (typeof value !== "object" || value === null) continue;
    try {
      if (!entersActors && "_processingStatus" in value) continue;
      for (const part of partsOf(value)) {
        if (--valuesMax < 0) break;
        if (part === Object(part)) values.add(part);
      }
    } catch {
      // A proxy can throw on any access. Then the program can't reach a reply through it either.
    }
  }
  return functions;
}

/** Runs no getter of the program. Of an XState actor, only the state counts, and only while it runs. */
function* partsOf(value: object): Iterable<unknown> {
  if (value instanceof Map || value instanceof Set || Array.isArray(value)) {
    yield* value.values();
  } else if ("_processingStatus" in value) {
    const { status, context, children, input } = Object(
      Object(value)._snapshot,
    );
    if (status === "active") yield* [context, children, input];
  } else if (!ArrayBuffer.isView(value)) {
    for (const key in value) {
      yield Object.getOwnPropertyDescriptor(value, key)?.value;
    }
  }
}
