/**
 * Actors that exchange terms with Erlang and Elixir processes.
 *
 * @module
 */
import type { Intensity, Logic, Restart } from "../otp/mod.ts";
import type { Down, GroupChange } from "../protocol/distribution/effects.ts";
import type { NamedProcess } from "../protocol/distribution/route.ts";
import type { Encodable, Pid, Reference, Term } from "../wire/etf/mod.ts";

/**
 * The type of `node.erlang`, which spawns actors that exchange Erlang terms, and returns handles for actors and processes on
 * other nodes.
 */
export interface Actors {
  /**
   * Starts an actor with this name from any XState logic. All nodes of the cluster can reach it by name or pid. Besides
   * its own events, it receives {@linkcode ActorEvent}s.
   *
   * After a crash, it restarts with the same name and a new pid (see {@linkcode SpawnOptions.restart}).
   *
   * @throws {ActorError} `taken` if an actor or a system process has the name.
   */
  spawn(name: string, logic: Logic, options?: SpawnOptions): LocalActor;
  /**
   * Returns a handle for an actor on any node, whether or not the actor is running. `target` can be:
   *
   * - a pid;
   * - an object with the actor's `name` and `node`;
   * - a string such as `counter@web@10.0.0.1`, for the actor `counter` on the node `web@10.0.0.1`;
   * - a string such as `counter@10.0.0.1`, which names only the host. Among this node and its connected nodes, exactly one
   *   must run on that host.
   *
   * @param target The actor's address, in one of the forms above.
   * @throws {ActorError} `ambiguous` if several nodes run on the host, `noconnection` if there is none, `badname` if
   * the name is invalid.
   */
  actor(target: string | NamedProcess | Pid): RemoteActor;
  /**
   * Calls a function on another node, like Erlang's `rpc:call/4`. On a Rookery node, you can call the functions that were
   * registered with `node.functions`.
   *
   * @returns The function's result.
   * @throws {ActorError} With the same codes as {@linkcode RemoteActor.call}, or with `badrpc` if the function failed,
   *   with the cause in `reason`.
   */
  rpc(
    node: string,
    module: string,
    name: string,
    args: readonly Encodable[],
    options?: CallOptions,
  ): Promise<Term>;
  /**
   * Returns the process groups of a scope, compatible with OTP's `pg`. A scope is an independent set of groups, and the
   * default scope is `"pg"`. Members are visible on all nodes. The first call starts the scope.
   *
   * @throws {ActorError} `taken` if an actor has the scope's name.
   */
  groups(scope?: string): ProcessGroups;
}

/** Options for spawning an actor. */
export interface SpawnOptions {
  /** The actor's input, at its start and at every restart. */
  readonly input?: unknown;
  /**
   * When the actor restarts. A `permanent` actor (the default) restarts whenever it ends, a `transient` actor restarts
   * only after a crash, and a `temporary` actor never restarts.
   */
  readonly restart?: Restart;
  /**
   * How often the actor may restart. Default: three restarts in five seconds. An actor that exceeds this limit is
   * suspended: it restarts after one second, then after twice as long each time, up to a minute. Other actors are not
   * affected.
   */
  readonly intensity?: Intensity;
  /**
   * The process groups that the actor belongs to while it runs. Erlang nodes see them in `pg`'s default scope. Default:
   * none.
   */
  readonly groups?: readonly Encodable[];
  /**
   * If true, the actor receives an `exit` event when a linked process ends. If false, the actor ends with that process,
   * unless the exit reason is `normal`. Default: false.
   */
  readonly trapExit?: boolean;
}

/** An actor of this node. The handle stays valid across restarts. */
export interface LocalActor {
  readonly name: string;
  /**
   * The actor's process identifier, which changes at each restart. While the actor isn't running, this is the last pid
   * that it had. If the actor has never started, reading `pid` throws an `ActorError` with the code `noproc`.
   */
  readonly pid: Pid;
  /** Sends an event. While the actor isn't running, returns `false` and drops the event. */
  send(event: { readonly type: string }): boolean;
  /**
   * Sends the actor a request and waits for the reply, like `GenServer.call/3`. {@linkcode RemoteActor.call} lists the
   * errors.
   */
  call(request: Encodable, options?: CallOptions): Promise<Term>;
  /** The actor's XState snapshot, or undefined if it isn't running. */
  snapshot(): unknown;
  /**
   * Links the actor to another process: when one crashes or is stopped, the other ends too. If one exits with the reason
   * `normal`, as a finished machine does, the other keeps running. An actor with `trapExit` receives an `exit` event in
   * either case, and keeps running. A restart removes the link.
   *
   * @throws {ActorError} `noproc` if the actor isn't running.
   */
  link(other: Pid | LocalActor): void;
  /** Removes the link between the actor and `other`, so that one no longer ends when the other does. */
  unlink(other: Pid | LocalActor): void;
  /**
   * Makes the actor monitor a process. When the process ends, the actor receives a `down` event.
   *
   * @returns A reference that identifies the monitor. The `down` event has the same value in its field `reference`.
   * @throws {ActorError} `noproc` if the actor isn't running.
   */
  monitor(target: Pid | NamedProcess | LocalActor | RemoteActor): Reference;
  /** Stops monitoring a process. Pass the reference that `monitor` returned. */
  demonitor(reference: Reference): void;
  /** Sends an exit signal to another process, like Erlang's `exit/2`. */
  exit(other: Pid | LocalActor, reason: Encodable): void;
  /** Stops the actor for good with the reason `shutdown`, and frees its name. Returns whether it was running. */
  stop(): boolean;
}

/** A handle for an actor or process on any node. */
export interface RemoteActor {
  /** The process that this handle reaches: its pid, or its registered name and its node. */
  readonly address: Pid | NamedProcess;
  /**
   * Sends a message. Messages arrive in order or not at all. Connects to the node if necessary.
   *
   * @returns `false` if the connection is busy. The message is then queued, and you should wait before you send more.
   * @throws {ActorError} `busy` if too many messages are waiting. Then nothing was sent.
   * @throws {TypeError} If the message contains a value that can't be encoded as an Erlang term.
   */
  send(message: Encodable): boolean;
  /**
   * Sends a request without waiting for a reply, like `GenServer.cast/2`. {@linkcode send} describes the delivery, the
   * return value and the errors.
   */
  cast(request: Encodable): boolean;
  /**
   * Sends a request and waits for the reply, like `GenServer.call/3`.
   *
   * @throws {ActorError} `noproc`, `noconnection`, `timeout`, `exit` if the process ended before it replied, or `busy`.
   * @throws {TypeError} If the request contains a value that can't be encoded as an Erlang term.
   */
  call(request: Encodable, options?: CallOptions): Promise<Term>;
  /**
   * Monitors the process until it ends or the monitor is closed.
   *
   * @throws {ActorError} `busy` if there are too many monitors, or too many unsent messages for the process's node.
   * `stopped` if this node has stopped.
   */
  monitor(): Monitor;
}

/** Options for calls. */
export interface CallOptions {
  /**
   * How long to wait for the reply, in ms, including the time to connect. A timeout may be reported up to 100 ms late.
   * Default: 5,000.
   */
  readonly timeoutMs?: number;
}

/** Watches a process, and tells your program when the process ends. The `monitor()` method of a `RemoteActor` returns it. */
export interface Monitor extends Disposable {
  /** Resolves when the process ends, doesn't exist, or its node becomes unreachable. Never resolves after `close`. */
  readonly down: Promise<Down>;
  /** Removes the monitor. */
  close(): void;
}

/**
 * Named groups of processes, compatible with Erlang's `pg`. The object covers one scope, which is an independent set of
 * groups.
 */
export interface ProcessGroups {
  readonly scope: string;
  /**
   * Adds actors of this node to a group. Any term can name a group. An actor that joins twice must leave twice. An actor
   * that restarts rejoins its groups automatically, before it receives its first message.
   *
   * @throws {ActorError} `noproc` if one of the actors has ended and won't restart.
   */
  join(group: Encodable, actors: LocalActor | readonly LocalActor[]): void;
  /** Removes actors from a group. Returns whether any of them was a member. */
  leave(group: Encodable, actors: LocalActor | readonly LocalActor[]): boolean;
  /** Returns the group's members on all nodes. A process that has joined several times is listed that many times. */
  members(group: Encodable): readonly Pid[];
  /** Returns the group's members that run on this node. */
  localMembers(group: Encodable): readonly Pid[];
  /** Returns the names of all groups in this scope that have at least one member. */
  groups(): readonly Term[];
  /** Calls `onChange` whenever processes join or leave a group. Returns a function that unsubscribes. */
  watch(onChange: (change: GroupChange) => void): (() => void) & Disposable;
}

export { ActorError, type ActorErrorCode } from "./actor_error.ts";
export type {
  ErlangEvents,
  ErlangProcess,
  FunctionModules,
  PubSub,
} from "./erlang_events.ts";
export type { ErlangShapes } from "./erlang_shapes.ts";
export type { EventShapes } from "../protocol/erlang/event_terms.ts";
export {
  type AnyTermType,
  type FieldValues,
  t,
  type TermFields,
  type TermReader,
  type TermType,
  type TermTypes,
  type TermWriter,
  type ValueOf,
} from "../protocol/erlang/term_type.ts";
export type {
  ActorCall,
  ActorCast,
  ActorDown,
  ActorEvent,
  ActorExited,
  ActorInfo,
} from "../protocol/distribution/actor_event.ts";
export { ActorExit } from "../protocol/distribution/exit.ts";
export type { Down, GroupChange } from "../protocol/distribution/effects.ts";
export type { NamedProcess } from "../protocol/distribution/route.ts";
