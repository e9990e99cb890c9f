/**
 * Types for actors that don't depend on the type parameters of an XState version, and what can be done with their logic. All
 * XState logic and actors match these types.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- what an actor is inside is its own business

/** Actor logic, typed by its events and input: machines, promises, callbacks, ports, pools and supervisors. */
export interface Logic<TEvent = any, TInput = any> {
  getInitialSnapshot: (scope: any, input: TInput) => any;
  transition: (state: any, event: TEvent, scope: any) => any;
  /** Returns the form of a snapshot that XState would persist. */
  getPersistedSnapshot: (state: any, options?: unknown) => any;
  start?: (state: any, scope: any) => void;
}

/** A running actor of any kind. */
export interface AnyRef {
  /** The actor's name among the children of its parent. */
  readonly id: string;
  readonly system: AnySystem;
  send(event: any): void;
  getSnapshot(): any;
  /** Subscribes `observer` to the actor's snapshots, error and completion. */
  subscribe(observer: any): { unsubscribe(): void };
  /** Calls `listener` whenever the actor emits an event of this `type`. Pass `*` to get events of all types. */
  on(type: string, listener: (event: any) => void): { unsubscribe(): void };
}

/** Advanced. The system shared by all actors under one root. */
export interface AnySystem {
  /** Returns the running actor with this `systemId`. The system id of a supervisor's child is its path in the tree. */
  get(systemId: string): any;
  /** Observes everything that happens in the system. */
  inspect(observer: any): { unsubscribe(): void };
}

/** Advanced. The parts of a snapshot that any kind of actor may have. */
export interface AnyState {
  readonly status: "active" | "done" | "error" | "stopped";
  readonly error?: unknown;
  /** The children of a machine. */
  readonly children?: Readonly<Record<string, AnyRef | undefined>>;
}

/** Machines and transition functions only compute. Other logic has a `start`, in which it does its work. */
export function isWork(logic: { readonly start?: unknown }): boolean {
  return logic.start !== undefined && !("root" in logic);
}

/**
 * Whether it runs a function from the list `work` of `fromHandlers`. Its input has the `event` and its caller. Its output has
 * the next context, or else an `error`.
 */
export function isHandlerWork(logic: unknown): boolean {
  return Object(logic).hasSteps === "optional";
}

/** Returns logic with other members. It inherits the rest, so that inspectors find the kind and the states of the original. */
export function derived<Given extends object>(
  logic: Given,
  members: Partial<Logic>,
): Given {
  return Object.assign(Object.create(logic), members);
}

/** XState reads an actor's logic in each step, and before its first snapshot. */
export function replaceLogic(ref: object, logic: object): void {
  (ref as { logic: object }).logic = logic;
}

/** Lets a running actor take one step with `transition` in place of its own. */
export function stepWith<State, Event, Scope>(
  ref: {
    readonly logic: {
      transition(state: State, event: Event, scope: Scope): State;
    };
    send(event: Event): void;
  },
  event: Event,
  transition: (state: State, event: Event, scope: Scope) => State,
): void {
  const { logic } = ref;
  const once: typeof transition = (...given) => {
    replaceLogic(ref, logic);
    return transition(...given);
  };
  // Not `derived`, whose assignment would fail for frozen logic.
  replaceLogic(ref, Object.create(logic, { transition: { value: once } }));
  ref.send(event);
}
