/**
 * Converts what a process receives to events for its actor.
 *
 * @module
 */
import type { Pid, Term } from "../../wire/etf/mod.ts";
import type { Down, Outbox, ProcessEvent } from "./effects.ts";
import { type ParsedMessage, parseMessage } from "./message_kinds.ts";
import type { LocalProcess, Receiver } from "./process_table.ts";
import { type Route, sendBack } from "./route.ts";

export interface ActorSpec {
  readonly name: string;
  /** Identifies the actor in effects. */
  readonly handle: object;
  /** Whether the actor receives events when linked processes end. */
  readonly trapsExits: boolean;
  /** Receives messages of a typed actor, which takes only events of its own. */
  readonly typed?: TypedReceiver | undefined;
}

export type TypedReceiver = (
  message: Exclude<ParsedMessage, { readonly type: "declined" }>,
) => void;

/** Receives messages and signals for one incarnation of an actor. */
export class ActorReceiver implements Receiver {
  readonly #handle: object;
  readonly #outbox: Outbox;
  readonly #route: Route;
  readonly #typed: TypedReceiver | undefined;

  /** `handle` belongs to this incarnation only, so that its messages never reach the next one. */
  constructor(
    handle: object,
    outbox: Outbox,
    route: Route,
    typed: TypedReceiver | undefined,
  ) {
    this.#handle = handle;
    this.#outbox = outbox;
    this.#route = route;
    this.#typed = typed;
  }

  /** Delivers a call, a cast or another message. Declines requests of OTP's tools on the actor's behalf. */
  message(message: Term, own: LocalProcess): void {
    const parsed = parseMessage(message);
    if (parsed.type === "declined") {
      return sendBack(this.#route, parsed.to, parsed.answer);
    }
    const typed = this.#typed;
    if (!typed) return this.#deliver(parsed, own);
    this.#outbox.push({ to: "typed_actor", deliver: () => typed(parsed) });
  }

  down(down: Down, own: LocalProcess): void {
    this.#deliver({ type: "down", ...down }, own);
  }

  exit(from: Pid, reason: Term, own: LocalProcess): void {
    this.#deliver({ type: "exit", from, reason }, own);
  }

  crash(from: Pid, reason: Term): void {
    this.#outbox.push({ to: "crash", handle: this.#handle, from, reason });
  }

  #deliver(event: ProcessEvent, { pid }: LocalProcess): void {
    this.#outbox.push({ to: "actor", handle: this.#handle, pid, event });
  }
}
