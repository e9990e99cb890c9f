/**
 * Takes a step by following plans. XState still selects an event's transitions, evaluates guards, and resolves its own
 * actions, such as `assign`.
 *
 * XState can't take over in the middle of a step. So this repeats its loops over microsteps and actions, its search for
 * `always`, and what entering and leaving one state runs (`stateUtils.ts` of XState 5.33.5). Keep the order of everything that
 * calls the program. `tests/oracle/steps_test.ts` compares the two on random machines.
 *
 * @module
 */
import { not, spawnChild, type StateValue, stopChild } from "xstate";
import type { AnyEvent, Scope } from "../private_types.ts";
import type { Plans } from "./plans.ts";
import type { DoneEvent, Next, Part, Plan, Value } from "./shadow.ts";
import type {
  Action,
  BuiltInAction,
  BuiltInGuard,
  Extra,
  Invoke,
  Snapshot,
  State,
  Transition,
  Use,
} from "./types.ts";

type Retry = readonly [action: BuiltInAction, params: unknown];

/** The only way to XState's evaluation of a guard. */
const { check: fails } = not(() => true) as unknown as BuiltInGuard;

/** A macrostep. */
export class Step {
  readonly #plans: Plans;
  /** All states of the machine, by their `order`. */
  readonly #states: readonly State[];
  readonly #scope: Scope;
  readonly #queue: AnyEvent[] = [];
  #snapshot: Snapshot;
  #event: AnyEvent;

  constructor(
    plans: Plans,
    states: readonly State[],
    scope: Scope,
    snapshot: Snapshot,
    event: AnyEvent,
  ) {
    this.#plans = plans;
    this.#states = states;
    this.#scope = scope;
    this.#snapshot = snapshot;
    this.#event = event;
  }

  take(): Snapshot {
    this.#takeEvent();
    let isSettled = false;
    while (this.#snapshot.status === "active") {
      const before = this.#snapshot;
      const eventless: readonly Transition[] | undefined = isSettled
        ? undefined
        : this.#selectEventless();
      if (eventless) this.#takeEventless(eventless);
      else if (this.#queue.length === 0) return before;
      else {
        this.#event = this.#queue.shift()!;
        this.#takeEvent();
      }
      isSettled = eventless !== undefined && this.#snapshot === before;
    }
    // XState stops the children of a finished machine, but leaves them in its snapshot.
    const last = this.#snapshot;
    this.#run(Object.values(last.children).map(stopping));
    return last;
  }

  #takeEvent(): void {
    const snapshot = this.#snapshot;
    const selected = snapshot.machine.getTransitionData(snapshot, this.#event);
    if (selected.length > 0) {
      this.#follow(this.#plans.of(snapshot._nodes, selected), selected);
    }
    this.#report(selected);
  }

  #takeEventless(selected: readonly Transition[]): void {
    const plan = this.#plans.of(this.#snapshot._nodes, selected);
    this.#follow(plan, selected);
    this.#report(plan.taken.map((index) => selected[index]!));
  }

  /** For each innermost state, the first enabled `always` of itself or an ancestor. */
  #selectEventless(): readonly Transition[] | undefined {
    let found: Set<Transition> | undefined;
    for (const inner of this.#snapshot._nodes) {
      if (inner.type !== "atomic" && inner.type !== "final") continue;
      for (let state: State | undefined = inner; state; state = state.parent) {
        const enabled = state.always?.find((it) => this.#isEnabled(it));
        if (!enabled) continue;
        (found ??= new Set()).add(enabled);
        break;
      }
    }
    return found && [...found];
  }

  #isEnabled({ guard }: Transition): boolean {
    if (guard === undefined) return true;
    const info = { context: this.#snapshot.context, event: this.#event };
    return !fails(this.#snapshot, info, { guards: [guard] });
  }

  #report(_transitions: readonly Transition[]): void {
    const microstep = {
      type: "@xstate.microstep",
      actorRef: this.#scope.self,
      event: this.#event,
      snapshot: this.#snapshot,
      _transitions,
    };
    this.#scope.system._sendInspectionEvent(microstep);
  }

  #follow({ parts, next }: Plan, selected: readonly Transition[]): void {
    for (const part of parts) this.#perform(part, selected);
    if (next) this.#snapshot = snapshotIn(next, this.#states, this.#snapshot);
  }

  #perform(part: Part, selected: readonly Transition[]): void {
    switch (part.kind) {
      case "exit":
        return this.#exit(this.#states[part.state]!);
      case "transition":
        return this.#run(selected[part.index]!.actions);
      case "enter":
        return this.#enter(this.#states[part.state]!, part.isDefault);
      case "raise":
        return void this.#queue.push(this.#doneEvent(part.event));
      case "finish":
        return this.#finish(part.event);
      case "lastExit":
        return this.#run(this.#states[part.state]!.exit);
    }
  }

  #exit({ exit, invoke }: State): void {
    if (exit.length + invoke.length === 0) return;
    this.#run([...exit, ...invoke.map(({ id }) => stopping(id))]);
  }

  #enter(state: State, isDefault: boolean): void {
    const { entry, invoke } = state;
    const initial = isDefault ? state.initial.actions : noActions;
    if (entry.length + invoke.length + initial.length === 0) return;
    const uses = [...entry, ...invoke.map(starting), ...initial];
    const deferredActorIds = invoke.map(({ id }) => id), retries: Retry[] = [];
    const extra = { internalQueue: this.#queue, deferredActorIds };
    this.#resolveAll(uses, extra, retries);
    // An event for one of the invoked children finds its target only now.
    for (const [action, params] of retries) {
      action.retryResolve!(this.#scope, this.#snapshot, params);
    }
  }

  #finish(event: DoneEvent): void {
    const { root } = this.#snapshot.machine;
    const output = root.output === undefined
      ? undefined
      : this.#outputOf(root, this.#doneEvent(event));
    this.#snapshot = rebuilt({ ...this.#snapshot, status: "done", output });
  }

  #doneEvent(
    { prefix, state, outputOf }: DoneEvent,
  ): AnyEvent & { readonly output: unknown } {
    const output = outputOf === undefined
      ? undefined
      : this.#outputOf(this.#states[outputOf]!, this.#event);
    return { type: prefix + this.#states[state]!.id, output };
  }

  #outputOf({ output }: State, event: AnyEvent): unknown {
    const { context } = this.#snapshot, { self } = this.#scope;
    return typeof output === "function"
      ? output({ context, event, self })
      : output;
  }

  #run(uses: readonly Use[]): void {
    const extra = { internalQueue: this.#queue, deferredActorIds: undefined };
    this.#resolveAll(uses, extra, undefined);
  }

  #resolveAll(uses: readonly Use[], extra: Extra, retries?: Retry[]): void {
    // Like the `flatMap` with which XState joins some lists, this skips the hole in `[a, , b]`.
    uses.forEach((use) => this.#resolve(use, extra, retries));
  }

  #resolve(use: Use, extra: Extra, retries?: Retry[]): void {
    const scope = this.#scope, event = this.#event, snapshot = this.#snapshot;
    const { context, machine } = snapshot;
    const name = nameOf(use);
    const action = typeof use === "function"
      ? use
      : machine.implementations.actions[name!];
    const info = { context, event, self: scope.self, system: scope.system };
    const params = paramsOf(use, context, event);
    if (!action || !isBuiltIn(action)) {
      const type = typeof use === "function"
        ? use.name || "(anonymous)"
        : name!;
      return scope.actionExecutor({ type, info, params, exec: action! });
    }
    const result = action.resolve(scope, snapshot, info, params, action, extra);
    this.#snapshot = result[0];
    if ("retryResolve" in action) retries?.push([action, result[1]]);
    if ("execute" in action) {
      const { type } = action, params = result[1];
      const exec = action.execute!.bind(null, scope, params);
      scope.actionExecutor({ type, info, params, exec });
    }
    if (result[2]) this.#resolveAll(result[2], extra, retries);
  }
}

const noActions: readonly Use[] = [];

function isBuiltIn(action: Action): action is BuiltInAction {
  return "resolve" in action;
}

function nameOf(use: Use): string | undefined {
  if (typeof use === "function") return undefined;
  return typeof use === "string" ? use : use.type;
}

/** As in XState, this throws for the `false` in `[isDebug && log]`. */
function paramsOf(use: Use, context: unknown, event: AnyEvent): unknown {
  if (typeof use === "function" || typeof use === "string") return undefined;
  if (!("params" in use)) return undefined;
  return typeof use.params === "function"
    ? use.params({ context, event })
    : use.params;
}

function starting(invoke: Invoke): BuiltInAction {
  const options = { ...invoke, syncSnapshot: !!invoke.onSnapshot };
  return spawnChild(invoke.src, options) as unknown as BuiltInAction;
}

/** Takes a child or its id. */
function stopping(child: unknown): BuiltInAction {
  return stopChild(child as string) as unknown as BuiltInAction;
}

/** XState's own copy of a snapshot, which is all that stopping no child does. */
function rebuilt(snapshot: Snapshot): Snapshot {
  const action = stopping(undefined), none = undefined!;
  return action.resolve(none, snapshot, none, none, action, none)[0];
}

/** Not a copy of `last`, to which the program may have added fields. As in XState, no two snapshots share `value` or `tags`. */
function snapshotIn(
  { active, value, model }: Next,
  states: readonly State[],
  last: Snapshot,
): Snapshot {
  const _nodes = active.map((order) => states[order]!);
  const tags = new Set<string>();
  for (const state of _nodes) state.tags.forEach((tag) => tags.add(tag));
  const next = { ...model };
  next.status = last.status;
  next.output = last.output;
  next.error = last.error;
  next.machine = last.machine;
  next.context = last.context;
  next._nodes = _nodes;
  next.value = withKeys(value, states);
  next.tags = tags;
  next.children = last.children;
  next.historyValue = last.historyValue || {};
  return next;
}

function withKeys(value: Value, states: readonly State[]): StateValue {
  if (typeof value === "number") return states[value]!.key;
  const named: Record<string, StateValue> = {};
  for (const { state, inner } of value) {
    named[states[state]!.key] = withKeys(inner, states);
  }
  return named;
}
