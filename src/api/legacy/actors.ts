/**
 * The types of handles with the members of the second release. Programs implement them, in test doubles and wrappers, so
 * they can't grow. New members go into the types that a node returns, such as `ActorHandle`.
 *
 * @module
 */
import type { EventObject, Observer, Subscription } from "xstate";
import type * as handles from "../actors.ts";
import type { DurableHandle } from "../durable.ts";

/**
 * A handle with the basic methods of an actor, which a test double can implement. Nodes return the larger type
 * `ActorHandle`, which also has `on`, `getSnapshot`, and snapshots with `can`.
 */
export interface Actor<Event extends EventObject, State = unknown> extends
  Pick<
    handles.ActorHandle<Event, State>,
    "name" | "send" | "ask" | "snapshot" | "ref"
  > {
  /** Calls the observer with the snapshot now and after each change. A slow observer gets only the latest one. */
  subscribe(
    observer: ((snapshot: State) => void) | Partial<Observer<State>>,
  ): Subscription;
  /** Resolves to the first snapshot, from now on, for which `predicate` returns true. */
  waitFor(
    predicate: (snapshot: State) => boolean,
    options?: handles.AskOptions,
  ): Promise<State>;
}

/**
 * A basic {@linkcode Actor} handle for an actor that this node has spawned. Prefer the newer type `SpawnedHandle`, which has
 * more methods.
 */
export interface SpawnedActor<Event extends EventObject, State = unknown>
  extends
    Actor<Event, State>,
    Pick<handles.SpawnedHandle<Event, State>, "stop"> {}

/** A basic {@linkcode Actor} handle for one actor in a group. Prefer the newer type `MemberHandle`, which has more methods. */
export interface Member<Event extends EventObject, State = unknown>
  extends
    Actor<Event, State>,
    Pick<handles.MemberHandle<Event, State>, "node"> {}

/**
 * A group of actors that share work, or that all get the same events. Prefer the newer type `GroupHandle`, which offers more
 * methods on each actor of the group.
 */
export interface Group<Event extends EventObject, State = unknown> extends
  Pick<
    handles.GroupHandle<Event, State>,
    "name" | "send" | "ask" | "broadcast"
  > {
  /** The members at this moment. */
  readonly members: readonly Member<Event, State>[];
  /** Yields the members now and after each change, until the node stops. */
  changes(): AsyncIterableIterator<readonly Member<Event, State>[]>;
}

/**
 * A basic {@linkcode Actor} handle for a durable actor. Prefer the newer type `DurableHandle`, which also has `create`,
 * `result`, `enqueue` and schedules.
 */
export interface DurableActor<Event extends EventObject, State = unknown>
  extends
    Omit<Actor<Event, State>, "ask">,
    Pick<DurableHandle<Event, State>, "ask" | "retry" | "delete"> {}
