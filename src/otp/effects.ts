/**
 * Actions whose effects happen only when XState executes them. XState's own `enqueueActions` calls its callback while it
 * still decides, so `transition()` would change whatever the callback changes.
 *
 * @module
 */
import type { EventObject } from "xstate";
import { childOf } from "./children.ts";
import type { AnyRef } from "../xstate/logic.ts";
import { parentOf, relay } from "../xstate/system.ts";
import type { Ref, Scope } from "../xstate/private_types.ts";

/** The argument of the function that you pass to {@linkcode effect}. */
export interface EffectArgs<TContext, TEvent> {
  readonly context: TContext;
  readonly event: TEvent;
  readonly self: AnyRef;
  readonly outbox: Outbox;
}

/**
 * Lets an action made by {@linkcode effect} send events. The events are held back until the actor has its new state, and
 * are then sent in order.
 */
export interface Outbox {
  /** Sends an event to an actor, or to the child with this id. */
  sendTo<E extends EventObject>(target: AnyRef | string, event: E): void;
  /** Sends an event to the actor whose system id is `path`. If no such actor is running, the event is dropped. */
  sendToPath<E extends EventObject>(path: string, event: E): void;
  sendParent<E extends EventObject>(event: E): void;
  emit<E extends EventObject>(event: E): void;
}

/**
 * Creates an action that can safely mutate objects, such as a `Map` in the context. Mutation isn't safe in `assign`, in
 * guards, or in the callbacks of XState's other built-in actions.
 *
 * For example, XState calls the callback of `enqueueActions` while it is still computing the next state. So the callback
 * also runs when you only preview a state with `transition()`. An action made by `effect` runs only when a running actor
 * really takes the transition.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { getInitialSnapshot, setup, transition } from "xstate";
 * import { effect, startTree } from "rookery/otp";
 *
 * const orders = new Map<string, number>();
 * const shop = setup({
 *   types: { events: {} as { type: "order"; item: string } },
 *   actions: {
 *     take: effect(({ event: { item }, outbox }) => {
 *       orders.set(item, (orders.get(item) ?? 0) + 1);
 *       outbox.emit({ type: "ordered", item });
 *     }),
 *   },
 * }).createMachine({ on: { order: { actions: "take" } } });
 *
 * transition(shop, getInitialSnapshot(shop), { type: "order", item: "tea" });
 * assert.equal(orders.size, 0);
 *
 * const tree = startTree(shop);
 * tree.root.send({ type: "order", item: "tea" });
 * assert.equal(orders.get("tea"), 1);
 * tree.stop();
 * ```
 */
export function effect<TContext, TEvent extends EventObject>(
  run: (args: EffectArgs<TContext, TEvent>) => void,
): (args: { context: TContext; event: TEvent; self: AnyRef }) => void {
  return ({ context, event, self }) =>
    run({ context, event, self, outbox: new DeferredOutbox(self) });
}

/**
 * Makes an action run right after its step, before observers see its state. While a custom action runs, XState's
 * development build warns about each `assign()` and `sendTo()`, also about those of the actors that it starts.
 */
export function afterStep<TContext, TEvent>(
  run: (args: { context: TContext; event: TEvent; self: AnyRef }) => void,
): typeof run {
  return (args) => scopeOf(args.self).defer(() => run(args));
}

class DeferredOutbox implements Outbox {
  readonly #self: AnyRef;

  constructor(self: AnyRef) {
    this.#self = self;
  }

  sendTo(target: AnyRef | string, event: EventObject): void {
    const self = this.#self;
    if (typeof target !== "string") {
      return scopeOf(self).defer(() => relay(self, target, event));
    }
    // The child may start or end in this step.
    const before = childOf(self, target);
    scopeOf(self).defer(() => {
      const child = childOf(self, target) ?? before;
      if (!child) throw new Error(`${self.id} has no child "${target}"`);
      relay(self, child, event);
    });
  }

  sendToPath(path: string, event: EventObject): void {
    const target = this.#self.system.get(path);
    if (target) this.sendTo(target, event);
  }

  sendParent(event: EventObject): void {
    const parent = parentOf(this.#self);
    if (parent) this.sendTo(parent, event);
  }

  emit(event: EventObject): void {
    const scope = scopeOf(this.#self);
    scope.defer(() => scope.emit(event));
  }
}

function scopeOf(self: AnyRef): Scope {
  return (self as Ref)._actorScope;
}
