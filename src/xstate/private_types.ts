/**
 * XState's actors and systems, with the members that its types hide. `private_members.ts` checks that those exist, and
 * `tests/durable/xstate_contract_test.ts` and `tests/oracle` what they do.
 *
 * @module
 */
import type {
  AnyStateMachine,
  Observer,
  Subscription,
  toObserver,
} from "xstate";
import type { MachineNode } from "./machine_nodes.ts";

export interface AnyEvent {
  readonly type: string;
}

export interface Snapshot {
  readonly status: string;
  readonly error?: unknown;
  readonly children?: Record<string, Ref | undefined>;
  readonly machine?: AnyStateMachine;
  /** The active states. */
  readonly _nodes?: MachineNode[];
  [field: string]: unknown;
}

export interface Action {
  readonly type: string;
  info: unknown;
  readonly params: unknown;
  exec?: (info: unknown, params: unknown) => unknown;
}

export interface Scope {
  id: string;
  sessionId: string;
  system: System;
  readonly self: Ref;
  defer(effect: () => void): void;
  actionExecutor(action: Action): void;
  emit(event: AnyEvent): void;
}

export interface Logic {
  readonly config?: unknown;
  /** True for `fromSteps`. The work of `fromHandlers` is meant for actors that store no steps too. */
  readonly hasSteps?: true | "optional";
  getPersistedSnapshot(snapshot: Snapshot): unknown;
  start?(snapshot: Snapshot, scope: Scope): void;
  transition(snapshot: Snapshot, event: AnyEvent, scope: Scope): Snapshot;
}

export interface Scheduler {
  schedule(
    source: Ref,
    target: Ref,
    event: AnyEvent,
    delayMs: number,
    id?: string,
  ): void;
  cancel(source: Ref, id: string): void;
  /** XState calls this however an actor ends, while it still has its listeners. */
  cancelAll(source: Ref): void;
}

export interface System {
  readonly _clock: {
    nowMs?(): number;
    wallMs?(): number;
    setTimeout(fire: () => void, delayMs: number): unknown;
    clearTimeout(timer: unknown): void;
  };
  scheduler: Scheduler;
  get(systemId: string): Ref | undefined;
  inspect(observer: unknown): Subscription;
  _relay(source: Ref | undefined, target: Ref, event: AnyEvent): void;
  _register(sessionId: string, ref: Ref): string;
  _set(systemId: string, ref: Ref): void;
  _unregister(ref: Ref): void;
  _sendInspectionEvent(event: AnyEvent): void;
  /** Not XState's: the number of `async` actions that have not settled. Only with a runner. */
  actionsRunning?: number;
}

/** An event in a mailbox. */
export interface Queued {
  value: AnyEvent;
  readonly next: Queued | null;
  /** Not XState's: one more than that of the event before it. */
  place?: number;
}

/** XState replaces it when its actor ends. */
export interface Mailbox {
  /** Whether the actor has started. */
  readonly _active: boolean;
  readonly _current: Queued | null;
  readonly _last: Queued | null;
  _process(event: AnyEvent): void;
  start(): void;
  /** Not XState's: the steps that have added to it since it was empty. */
  refills?: number;
  /** Not XState's: the most events that one of those steps has added. */
  burst?: number;
}

export interface Ref {
  id: string;
  sessionId: string;
  readonly systemId?: string;
  /** Itself. The `self` of a `Run` has the child that stands for it. */
  readonly ref: Ref;
  readonly src: unknown;
  system: System;
  readonly options: {
    readonly id?: string;
    readonly systemId?: string;
    readonly input?: unknown;
    readonly snapshot?: Snapshot;
  };
  readonly _parent?: Ref;
  readonly _actorScope: Scope;
  readonly _syncSnapshot?: boolean;
  readonly _deferred: unknown[];
  readonly mailbox: Mailbox;
  _processingStatus: number;
  /** Missing while the actor computes its first one. */
  _snapshot: Snapshot;
  logic: Logic;
  readonly observers: Set<Observer<Snapshot>>;
  readonly eventListeners: Map<string, unknown>;
  subscribe(...given: Parameters<typeof toObserver<Snapshot>>): Subscription;
  on(type: string, listener: (event: AnyEvent) => void): Subscription;
  getSnapshot(): Snapshot;
  send(event: AnyEvent): void;
  start(): unknown;
  stop(): void;
  update(next: Snapshot, event: AnyEvent): void;
  _error(error: unknown): void;
  _initState(stored?: unknown): void;
  _process(event: AnyEvent): void;
  _reportError(error: unknown): void;
  _send(event: AnyEvent): void;
  _stop(): void;
  _stopProcedure(): unknown;
}

/** XState's `ProcessingStatus`, which it doesn't export. */
export const notStarted = 0, running = 1, ended = 2;
