/**
 * The objects of XState that a planned step reads and writes, with the members that its types hide. They need no check at
 * startup, because only the releases in `versions.ts` are planned.
 *
 * @module
 */
import type { StateValue } from "xstate";
import type { AnyEvent, Ref, Scope } from "../private_types.ts";

export interface Machine {
  readonly root: State;
  readonly idMap: ReadonlyMap<string, State>;
  readonly options?: { readonly maxIterations?: number };
  readonly implementations: {
    readonly actions: Readonly<Record<string, Action | undefined>>;
  };
  getTransitionData(snapshot: Snapshot, event: AnyEvent): readonly Transition[];
  transition(snapshot: Snapshot, event: AnyEvent, scope: Scope): Snapshot;
}

export interface State {
  readonly id: string;
  readonly key: string;
  readonly type: string;
  /** Its position in the definition. The root has 0. */
  readonly order: number;
  readonly machine: Machine;
  readonly parent?: State;
  readonly states: Readonly<Record<string, State>>;
  readonly config: { readonly initial?: string | { readonly target: string } };
  /** This getter throws if the initial state doesn't exist. */
  readonly initial: Pick<Transition, "target" | "actions">;
  readonly tags: readonly string[];
  readonly entry: readonly Use[];
  readonly exit: readonly Use[];
  readonly always?: readonly Transition[];
  readonly invoke: readonly Invoke[];
  readonly output: unknown;
}

export interface Invoke {
  readonly id: string;
  readonly src: string;
  readonly onSnapshot?: unknown;
}

export interface Transition {
  readonly source: State;
  readonly target?: readonly State[] | undefined;
  readonly reenter?: boolean | undefined;
  readonly guard?: unknown;
  readonly actions: readonly Use[];
}

export interface Snapshot {
  status: string;
  output: unknown;
  error: unknown;
  machine: Machine;
  context: unknown;
  /** The active states. Their order depends on how they were entered. */
  _nodes: readonly State[];
  value: StateValue;
  tags: Set<string>;
  children: Readonly<Record<string, Ref | undefined>>;
  historyValue: unknown;
}

/** An entry in a list of actions: the action itself, or the name of one. */
export type Use = Action | string | {
  readonly type: string;
  readonly params?: unknown;
};

export type Action = CustomAction | BuiltInAction;

type CustomAction = (info: unknown, params: unknown) => unknown;

/** An action such as `assign` or `raise`. */
export interface BuiltInAction extends CustomAction {
  readonly type: string;
  resolve(
    scope: Scope,
    snapshot: Snapshot,
    info: unknown,
    params: unknown,
    action: BuiltInAction,
    extra: Extra,
  ): readonly [next: Snapshot, params?: unknown, further?: readonly Use[]];
  retryResolve?(scope: Scope, snapshot: Snapshot, params: unknown): void;
  execute?(scope: Scope, params: unknown): void;
}

export interface Extra {
  readonly internalQueue: AnyEvent[];
  /** The ids of the children that the state which is being entered invokes. */
  readonly deferredActorIds: readonly string[] | undefined;
}

/** A guard such as `not` or `and`. */
export interface BuiltInGuard {
  check(
    snapshot: Snapshot,
    info: { readonly context: unknown; readonly event: AnyEvent },
    guard: { readonly guards: readonly unknown[] },
  ): boolean;
}
