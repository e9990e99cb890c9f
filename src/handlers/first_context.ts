/**
 * Protects the context with which each actor of `fromHandlers` starts. After `Object.assign(context, initial)`, a handler has
 * the objects of that literal, and a change to one would reach other keys. So the machine takes a copy, and freezes the literal.
 *
 * @module
 */
import type { MachineContext } from "xstate";
import { isObject } from "../wire/patch.ts";
import { freezeContext } from "../wire/values/frozen.ts";
import { objectsIn } from "../wire/values/parts.ts";
import { explainWrite } from "../xstate/frozen_contexts.ts";
import { copyOf, firstContext } from "./context_copy.ts";

const ADVICE = "assign a copy, such as structuredClone(initial)";

export class FirstContext {
  readonly #given: MachineContext;
  #context: MachineContext | undefined;
  /** The literal's objects that can't be frozen, such as bytes and instances, each with a copy from before any change. */
  readonly #unfrozen: (readonly [part: object, before: object])[] = [];

  /** @throws {TypeError} If a literal has a getter or a cycle. For a function, the actor's start throws that. */
  constructor(given: MachineContext) {
    this.#given = given;
    firstContext(given);
  }

  /** What the machine gets in place of the program's `context`. Until the first read, the program may still fill that. */
  get context(): MachineContext {
    return this.#context ??= this.#take(this.#given);
  }

  /** @throws {TypeError} If a handler's context has an object of the literal that has changed. */
  check(context: MachineContext): void {
    if (this.#unfrozen.length === 0) return;
    const own = objectsIn(context);
    for (const [part, before] of this.#unfrozen) {
      if (!own.has(part) || copyOf(part, before) === before) continue;
      throw new TypeError(
        `The context has a ${part.constructor.name} of the initial context, which was changed in place. Always ${ADVICE}`,
      );
    }
  }

  /** Adds advice to an error that a write to the literal may have caused. */
  explain(error: unknown, context: MachineContext): void {
    if (!(error instanceof TypeError)) return;
    if (!objectsIn(context).values().some(Object.isFrozen)) return;
    explainWrite(error, ` (the initial context is frozen, so ${ADVICE})`);
  }

  #take(given: MachineContext): MachineContext {
    if (typeof given === "function") {
      return (options: unknown): MachineContext => {
        const context = given(options);
        firstContext(context);
        return context;
      };
    }
    if (!isObject(given)) return given;
    const context = firstContext(given);
    freezeContext(given);
    for (const part of objectsIn(given)) {
      const before = Object.isFrozen(part) ? part : firstContext(part);
      if (before !== part) this.#unfrozen.push([part, before]);
    }
    return context;
  }
}
