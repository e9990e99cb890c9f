/**
 * Determines the kind of an actor: one of Rookery's, which are marked on creation, or one of XState's.
 *
 * @module
 */
import {
  fromCallback,
  fromEventObservable,
  fromObservable,
  fromPromise,
  fromTransition,
} from "xstate";
import { Attached } from "./attached.ts";
import type { AnyRef, Logic } from "./logic.ts";
import { logicOf } from "./system.ts";

/** Advanced. The kinds of actor logic that `rookery/otp` adds to those of XState. */
export type OwnKind = "supervisor" | "pool" | "port";

/** Advanced. The kind of logic that an actor runs, such as `machine` or `supervisor`. Custom logic has the kind `other`. */
export type LogicKind =
  | OwnKind
  | "machine"
  | "promise"
  | "callback"
  | "observable"
  | "transition"
  | "other";

/** Logic that inherits from marked logic has its mark. */
const marks = new Attached<OwnKind>();

/** XState doesn't mark its logic, but each of its functions always returns the same code. */
const codes = new Map<string, LogicKind>([
  [codeOf(fromPromise(() => Promise.resolve())), "promise"],
  [codeOf(fromCallback(() => {})), "callback"],
  [codeOf(fromObservable(never)), "observable"],
  [codeOf(fromEventObservable(never)), "observable"],
  [codeOf(fromTransition((state) => state, {})), "transition"],
]);

/** Marks `logic` with a kind, and returns it. */
export function marked<T extends object>(kind: OwnKind, logic: T): T {
  marks.set(logic, kind);
  return logic;
}

/** Advanced. Returns the kind of logic that an actor runs, such as `machine`, `promise` or `supervisor`. */
export function kindOf(ref: AnyRef): LogicKind {
  return kindOfLogic(logicOf(ref));
}

/** Advanced. Returns what kind of actor logic `logic` is, such as `machine`, `promise` or `supervisor`. */
export function kindOfLogic(logic: Logic): LogicKind {
  const kind = marks.get(logic) ?? ("root" in logic && "machine");
  if (kind) return kind;
  for (
    let made: object | null = logic;
    made;
    made = Object.getPrototypeOf(made)
  ) {
    // Derived logic has the kind of its original.
    const kind = Object.hasOwn(made, "transition") &&
      codes.get(codeOf(made as Logic));
    if (kind) return kind;
  }
  return "other";
}

function codeOf({ transition }: Pick<Logic, "transition">): string {
  return Function.prototype.toString.call(transition);
}

function never() {
  return { subscribe: () => ({ unsubscribe: () => {} }) };
}
