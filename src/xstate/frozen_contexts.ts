/**
 * Applies the option `freeze` to an actor and its descendants, and explains the errors that it causes.
 *
 * This replaces the actors' `update`, which gets each new snapshot before observers do.
 *
 * @module
 */
import { type ActorState, findState, stateOf } from "./actor_state.ts";
import type { Ref, Snapshot } from "./private_types.ts";

type Freeze = NonNullable<ActorState["freeze"]>;

/** Passes each context of an actor and its child machines to `freeze`. Call it before the actor starts or has children. */
export function freezeAfterSteps(ref: object, freeze: Freeze): void {
  stateOf(ref).freeze = freeze;
  (ref as Ref).update = update;
}

/** Call it for each new child. Only machines are frozen: the context of other logic may belong to a library. */
export function inheritFreezing(ref: object): void {
  const child = ref as Ref, freeze = freezeOf(child._parent);
  if (freeze && "root" in child.logic) freezeAfterSteps(ref, freeze);
}

/** Whether the option applies to this actor's contexts. */
export function hasFrozenContexts(ref: object): boolean {
  return freezeOf(ref) !== undefined;
}

/** Call it after giving an actor a context without a step. */
export function contextRestored(ref: object): void {
  freezeOf(ref)?.((ref as Ref)._snapshot.context);
}

function update(this: Ref, next: Snapshot, event: unknown): void {
  freezeOf(this)!(next.context, this._snapshot.context);
  this.constructor.prototype.update.call(this, next, event);
}

function freezeOf(ref: object | undefined): Freeze | undefined {
  return ref && findState(ref)?.freeze;
}

/** How V8 and JavaScriptCore describe a write to a frozen object. */
const frozenWrite =
  /(read ?only|delete|redefine) property|is not extensible|length is not writable/;

export const FREEZE_ADVICE =
  " (the actor has the option freeze, so change a copy of its context's data)";

/**
 * Adds `FREEZE_ADVICE` to the message of an error that the code of `ref` has thrown, if the option may be its cause. The error
 * keeps its class and identity, so it is handled like any other.
 */
export function explainFrozenWrite(ref: unknown, error: unknown): void {
  const actor = ref as Ref | undefined;
  // Work, such as a promise, gets frozen data from its parent.
  if (freezeOf(actor) || freezeOf(actor?._parent)) {
    explainWrite(error, FREEZE_ADVICE);
  }
}

/** Adds `advice` to the message of an error, if that is about a write to a frozen object. */
export function explainWrite(error: unknown, advice: string): void {
  // Reading the descriptor runs no getter of the program.
  const message = error instanceof Error &&
    Object.getOwnPropertyDescriptor(error, "message")?.value;
  if (typeof message !== "string" || !frozenWrite.test(message)) return;
  if (message.includes(advice)) return;
  const explained = message + advice, thrown = error as Error;
  // Consoles print the stack, which starts with the message.
  Reflect.set(thrown, "stack", thrown.stack?.replace(message, () => explained));
  Reflect.set(thrown, "message", explained);
}
