/**
 * Events that actors exchange with Erlang and Elixir processes: `{:quote, "tea"}` is `{ type: "quote", item: "tea" }`.
 *
 * @module
 */
import type { EventObject } from "xstate";
import type { EventShapes } from "../protocol/erlang/event_terms.ts";
import type { ValueOf } from "../protocol/erlang/term_type.ts";
import type { NamedProcess } from "../protocol/distribution/route.ts";
import type { Pid, Term } from "../wire/etf/mod.ts";
import type { Answer, StatementType, Written } from "./actor_types.ts";
import type { AskOptions, Reply } from "./actors.ts";

/**
 * Derives the types of events from a description of their Erlang terms, so that a machine can declare them:
 *
 * ```ts
 * import { type ErlangEvents, t } from "rookery/erlang";
 *
 * const quotes = { quote: { item: t.text, reply: t.int } };
 * type Quotes = ErlangEvents<typeof quotes>; // { type: "quote"; item: string; reply: Reply<number> }
 * ```
 */
export type ErlangEvents<Shapes extends EventShapes> = {
  [Type in keyof Shapes & string]:
    & { type: Type }
    & {
      [Field in keyof Shapes[Type]]: Field extends "reply"
        ? Reply<ValueOf<Shapes[Type][Field]>>
        : ValueOf<Shapes[Type][Field]>;
    };
}[keyof Shapes & string];

/** A handle for an Erlang or Elixir process, which takes the events that you have described to `node.process`. */
export interface ErlangProcess<Event extends EventObject> {
  /** The process that this handle reaches: its pid, or its registered name and its node. */
  readonly address: Pid | NamedProcess;
  /**
   * Calls the process, like `GenServer.call/3`, and resolves to its reply. If the event's description in `node.process` has
   * no `reply`, the result is the raw Erlang term.
   *
   * @throws {ActorError} If the process doesn't answer. The error's `code` says why.
   * @throws {TypeError} If the event or the reply doesn't match its description in `node.process`.
   */
  ask<Type extends Event["type"]>(
    event: Written<Event, Type>,
    options?: AskOptions,
  ): Promise<Answer<Event, Type, Term>>;
  /**
   * Sends an event like `GenServer.cast/2`. Returns `false` if messages are queuing up, in which case you should wait
   * before you send more.
   */
  cast<Type extends StatementType<Event>>(event: Written<Event, Type>): boolean;
  /**
   * Sends an event like `send/2`: a GenServer gets it in `handle_info`. Returns `false` if messages are queuing up, in
   * which case you should wait before you send more.
   */
  send<Type extends StatementType<Event>>(event: Written<Event, Type>): boolean;
}

/**
 * The functions that Erlang and Elixir nodes may call with `rpc` and `erpc`, by module name and function name. The
 * arguments are converted as follows:
 *
 * - Elixir strings become JavaScript strings.
 * - Maps whose keys are atoms or strings become objects.
 * - Other terms arrive as the values of `rookery/etf`.
 *
 * A function's result is awaited, and is then converted to an Erlang term.
 */
export type FunctionModules = Readonly<
  // deno-lint-ignore no-explicit-any -- each function has parameters of its own
  Record<string, Readonly<Record<string, (...args: any[]) => unknown>>>
>;

/** A Phoenix.PubSub that this node shares with Elixir nodes. */
export interface PubSub<Received, Sent = Received> {
  /** Calls `listener` for each message on the topic, from any node. Returns a function that unsubscribes. */
  subscribe(
    topic: string,
    listener: (message: Received) => void,
  ): (() => void) & Disposable;
  /**
   * Sends a message to all subscribers of the topic, on all nodes. Returns `false` if messages are queuing up, in which
   * case you should wait before you send more.
   *
   * @throws {TypeError} If the message can't be written as a term.
   */
  broadcast(topic: string, message: Sent): boolean;
}
