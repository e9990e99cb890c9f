/**
 * Runs an XState actor whose effects are held back until its new state is stored. Knows of no store, node or message.
 *
 * All use of XState's internals is in this file. An actor's inspection event `@xstate.actor` comes before its first step.
 * At that moment, `#hookSystem`, `#hookActor` and `#hookEffect` replace parts of its scope, system and logic.
 * tests/durable/xstate_contract_test.ts checks XState 5.33.4 for them.
 *
 * @module
 */
import { type AnyStateMachine, createActor } from "xstate";
import { effectIds } from "./effect_id.ts";
import type { StoredMachine, StoredTimer } from "./stored_machine.ts";
import {
  type AnyEvent,
  ended,
  type Logic,
  pathOf,
  type Ref,
  running,
  type Snapshot,
  type System,
  withoutUndefined,
} from "./xstate_internals.ts";

/** An event that arrives outside a step. `effect` is the id of the effect that sent it. */
export interface Input {
  readonly to: string;
  readonly event: AnyEvent;
  readonly effect?: string | undefined;
}

export interface HeldActorHost {
  wallMs(): number;
  /** Receives events that effects and actions send. Pass them to `deliver` in a later step. */
  input(input: Input): void;
  /** Sends an event to an actor elsewhere as part of the step. Returns false if that must wait for the store. */
  outgoing(target: object, event: AnyEvent): boolean;
  /** Running effects by id. They continue when the actor is restored from its stored state. */
  readonly running: Map<string, (event: AnyEvent) => void>;
}

interface Timer extends Omit<StoredTimer, "from" | "to"> {
  readonly source: Ref;
  readonly target: Ref;
}

/** Actions that only change the actor's own system, and the `reply` action. They are part of the step. */
const immediate = new Set([
  "xstate.raise",
  "xstate.sendTo",
  "xstate.cancel",
  "xstate.spawnChild",
  "xstate.stopChild",
  "xstate.emit",
  "reply",
]);

export class HeldActor {
  readonly #id: string;
  readonly #host: HeldActorHost;
  readonly #root: Ref;
  /** Effects of the steps since the last `release`. */
  #effects: (() => void)[] = [];
  /** Starts the work that was running when the actor was stored. */
  readonly #interrupted: (() => void)[] = [];
  readonly #timers = new Map<string, Timer>();
  readonly #running = new Map<Ref, number>();
  #lastNumber: number;
  #isStepping = true;

  /**
   * Starts or restores the actor `id`, such as `order/42`. Restoring changes `stored`.
   *
   * @throws What the machine throws.
   */
  constructor(
    id: string,
    machine: AnyStateMachine,
    host: HeldActorHost,
    from: { readonly stored: StoredMachine } | {
      readonly input: unknown;
      readonly lastNumber: number;
    },
  ) {
    this.#id = id;
    this.#host = host;
    const stored = "stored" in from ? from.stored : undefined;
    this.#lastNumber = (stored ?? from as { lastNumber: number }).lastNumber;
    const numbers = { ...stored?.running };
    this.#root = createActor(machine, {
      id,
      ...("input" in from && { input: from.input }),
      ...(stored && { snapshot: stored.snapshot as never }),
      inspect: (event) => {
        if (event.type !== "@xstate.actor") return;
        const ref = event.actorRef as unknown as Ref;
        if (!ref._parent) this.#hookSystem(ref.system);
        this.#hookActor(ref, numbers);
      },
    }) as unknown as Ref;
    const root = this.#root as unknown as ReturnType<typeof createActor>;
    root.subscribe({ error: () => {} });
    root.start();
    for (const { from, to, ...timer } of stored?.timers ?? []) {
      const source = this.#find(from);
      const target = typeof to === "string" ? this.#find(to) : to as Ref;
      if (!source || !target) continue;
      const key = timerKey(source, timer.id);
      this.#timers.set(key, { ...timer, source, target });
    }
    this.#endStep();
    if (stored) this.#interrupted = this.#effects.splice(0);
  }

  /** The snapshot of the machine itself. */
  get snapshot(): object {
    return this.#root.getSnapshot();
  }

  /**
   * Delivers an event and all that follows from it within the actor.
   *
   * @throws What the machine throws. Discard the actor then.
   */
  deliver({ to, event, effect }: Input): void {
    const target = this.#find(to);
    const isCurrent = effect === undefined ||
      [...this.#running.keys()].some((ref) => effectIds.get(ref) === effect);
    if (target && isCurrent) this.#step(undefined, target, event);
  }

  /** Fires the timers that are due, in order. Calls `onFired` after each. Throws as `deliver` does. */
  fireTimers(onFired: (event: AnyEvent) => void): void {
    const nowMs = this.#host.wallMs();
    const due = [...this.#timers].filter(([, { dueAtMs }]) => dueAtMs <= nowMs)
      .sort(([, a], [, b]) => a.dueAtMs - b.dueAtMs);
    for (const [key, { source, target, event }] of due) {
      // An earlier one may have cancelled it.
      if (!this.#timers.delete(key)) continue;
      this.#step(source, target, event);
      onFired(event);
    }
  }

  /** When the next timer is due, by the wall clock; `Infinity` without one. */
  get nextDueAtMs(): number {
    let nextMs = Infinity;
    for (const { dueAtMs } of this.#timers.values()) {
      nextMs = Math.min(nextMs, dueAtMs);
    }
    return nextMs;
  }

  /** Whether invoked work is running. */
  get isWorking(): boolean {
    for (const ref of this.#running.keys()) {
      if (ref._processingStatus === ended) this.#running.delete(ref);
    }
    return this.#running.size > 0;
  }

  /** Returns everything that is needed to restore the actor. */
  store(): StoredMachine {
    const numbers: Record<string, number> = {};
    if (this.isWorking) {
      for (const [ref, number] of this.#running) numbers[pathOf(ref)] = number;
    }
    return {
      snapshot: withoutUndefined(this.#root.getPersistedSnapshot()),
      timers: [...this.#timers.values()].map(
        ({ source, target, ...timer }) => ({
          ...timer,
          from: pathOf(source),
          to: target.system === source.system ? pathOf(target) : target,
        }),
      ),
      running: numbers,
      lastNumber: this.#lastNumber,
    };
  }

  /** Starts the work again that was running when the actor was stored. */
  resume(onError: (error: unknown) => void): void {
    this.#perform(this.#interrupted, onError);
  }

  /** Performs the effects of the steps so far. Call it once the state is stored. */
  release(onError: (error: unknown) => void): void {
    this.#perform(this.#effects, onError);
  }

  #perform(effects: (() => void)[], onError: (error: unknown) => void): void {
    for (const effect of effects.splice(0)) {
      try {
        effect();
      } catch (error) {
        onError(error);
      }
    }
  }

  #step(source: Ref | undefined, target: Ref, event: AnyEvent): void {
    this.#isStepping = true;
    this.#root.system._relay(source, target, event);
    this.#endStep();
  }

  #endStep(): void {
    this.#isStepping = false;
    const { status, error } = this.#root.getSnapshot();
    if (status === "error") throw error;
  }

  #find(path: string): Ref | undefined {
    if (path === "") return this.#root;
    let ref: Ref | undefined = this.#root;
    for (const id of path.split("/").slice(1)) {
      ref = ref?.getSnapshot().children?.[decodeURIComponent(id)];
    }
    return ref;
  }

  #later(effect: () => void): void {
    this.#effects.push(effect);
  }

  #hookSystem(system: System): void {
    const { scheduler, _relay: relay, _sendInspectionEvent: inspect } = system;
    // Copying the others for `inspect` takes time in each step.
    system._sendInspectionEvent = (event) => {
      if (event.type === "@xstate.actor") inspect(event);
    };
    system._relay = (source, target, event) => {
      if (target.system !== system) {
        if (this.#host.outgoing(target, event)) return;
        return this.#later(() => target.send(event));
      }
      if (this.#isStepping) return relay(source, target, event);
      const effect = source && effectIds.get(source);
      // Work that has been stopped may still send events.
      if (effect !== undefined && !this.#host.running.has(effect)) return;
      this.#host.input({ to: pathOf(target), event, effect });
    };
    scheduler.schedule = (source, target, event, delayMs, id) => {
      const known = id ?? `#${++this.#lastNumber}`;
      const dueAtMs = this.#host.wallMs() + delayMs;
      const timer = { id: known, source, target, event, dueAtMs };
      this.#timers.set(timerKey(source, known), timer);
    };
    scheduler.cancel = (source, id) => {
      this.#timers.delete(timerKey(source, id));
    };
    scheduler.cancelAll = (ref) => {
      for (const [key, { source }] of this.#timers) {
        if (source === ref) this.#timers.delete(key);
      }
    };
  }

  #hookActor(ref: Ref, numbers: Record<string, number>): void {
    const scope = ref._actorScope;
    const { actionExecutor, emit } = scope;
    scope.actionExecutor = (action) => {
      if (immediate.has(action.type)) return actionExecutor(action);
      this.#later(() => action.exec?.(action.info, action.params));
    };
    scope.emit = (event) => {
      if (this.#isStepping) this.#later(() => emit(event));
      else emit(event);
    };
    const { logic } = ref;
    // Machines and transition functions only compute. Other logic has a `start`, in which it does its work.
    if (logic.start && !("root" in logic)) this.#hookEffect(ref, numbers);
  }

  #hookEffect(ref: Ref, numbers: Record<string, number>): void {
    const { logic, _actorScope: scope } = ref;
    const { running: effects } = this.#host;
    const path = pathOf(ref);
    const number = numbers[path] ?? ++this.#lastNumber;
    // The next actor at this path does other work.
    delete numbers[path];
    const id = `${this.#id}${path}#${number}`;
    effectIds.set(ref, id);
    // Inherits from the logic, so that its other properties stay visible.
    ref.logic = Object.assign(Object.create(logic) as Logic, {
      start: () => {
        if (ref.getSnapshot().status !== "active") return;
        this.#running.set(ref, number);
        this.#later(() => {
          // It may have ended in the same step, or still run since before the actor was restored.
          if (ref._processingStatus !== running || effects.has(id)) return;
          effects.set(id, (event) => {
            logic.transition(ref.getSnapshot(), event, scope);
          });
          logic.start!(ref.getSnapshot(), scope);
        });
      },
      transition: (snapshot: Snapshot, event: AnyEvent): Snapshot => {
        const isOwn = /^xstate\.(promise|observable)\./.test(event.type);
        const next = event.type === "xstate.stop"
          ? { ...snapshot, status: "stopped" }
          : isOwn
          ? logic.transition(snapshot, event, scope)
          : snapshot;
        if (!isOwn) this.#later(() => effects.get(id)?.(event));
        if (next.status !== "active") this.#later(() => effects.delete(id));
        return next;
      },
    });
  }
}

function timerKey({ sessionId }: Ref, id: string): string {
  return `${sessionId}.${id}`;
}
