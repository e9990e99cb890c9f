/**
 * The parts of XState 5.33.4 that its types hide and `held_actor.ts` uses. `tests/durable/xstate_contract_test.ts` checks
 * them.
 *
 * @module
 */

export interface AnyEvent {
  readonly type: string;
}

export interface Snapshot {
  readonly status: string;
  readonly error?: unknown;
  readonly children?: Readonly<Record<string, Ref>>;
}

export interface Action {
  readonly type: string;
  readonly info: unknown;
  readonly params: unknown;
  readonly exec?: (info: unknown, params: unknown) => void;
}

export interface Scope {
  actionExecutor(action: Action): void;
  emit(event: unknown): void;
}

export interface Logic {
  start?(snapshot: Snapshot, scope: Scope): void;
  transition(snapshot: Snapshot, event: AnyEvent, scope: Scope): Snapshot;
}

export interface System {
  _relay(source: Ref | undefined, target: Ref, event: AnyEvent): void;
  _sendInspectionEvent(event: AnyEvent): void;
  readonly scheduler: {
    schedule(
      source: Ref,
      target: Ref,
      event: AnyEvent,
      delayMs: number,
      id?: string,
    ): void;
    cancel(source: Ref, id: string): void;
    cancelAll(source: Ref): void;
  };
}

export interface Ref {
  readonly id: string;
  readonly sessionId: string;
  readonly system: System;
  readonly _parent?: Ref;
  readonly _processingStatus: number;
  readonly _actorScope: Scope;
  logic: Logic;
  getSnapshot(): Snapshot;
  getPersistedSnapshot(): unknown;
  send(event: AnyEvent): void;
}

/** XState's `ProcessingStatus`, which it doesn't export. */
export const running = 1, ended = 2;

/** Returns "" for the root, and `/a/b` for the child `b` of its child `a`. */
export function pathOf(ref: Ref): string {
  if (!ref._parent) return "";
  return `${pathOf(ref._parent)}/${encodeURIComponent(ref.id)}`;
}

/** Drops `output: undefined` and the like, so that most snapshots are plain JSON. */
export function withoutUndefined(persisted: unknown): unknown {
  const given = persisted as Record<string, unknown>;
  const kept: Record<string, unknown> = {};
  for (const key in given) {
    if (given[key] !== undefined) kept[key] = given[key];
  }
  const { children } = given;
  if (!children) return kept;
  const below = Object.entries(children as Record<string, object>).map(
    ([id, child]) => {
      const { snapshot, ...others } = child as Record<string, unknown>;
      const cleaned = withoutUndefined(others) as object;
      return [id, { ...cleaned, snapshot: withoutUndefined(snapshot) }];
    },
  );
  return { ...kept, children: Object.fromEntries(below) };
}
