/**
 * Exits between processes, and the exit reasons that other nodes receive.
 *
 * @module
 */
import {
  Atom,
  type Encodable,
  format,
  type Pid,
  type Term,
  toTerm,
  Tuple,
} from "../../wire/etf/mod.ts";
import { namedTextOf, printable } from "../general/reason.ts";

/** Length limit for the text of an error in an exit reason. */
const textCharsMax = 500;

/** Limit for the lines of a stack in an exit reason. */
const stackLinesMax = 8;

/**
 * Throw this error in an actor to end it with an exit reason of your choice, like Erlang's `exit(Reason)`. Linked and
 * monitoring processes receive that reason. If an actor throws any other error, they receive its message and stack, as
 * the Erlang term `{{rookery_crash, <<"Error: text">>}, [<<"at …">>]}`.
 */
export class ActorExit extends Error {
  override readonly name = "ActorExit";
  /** The reason that linked processes and monitors receive. */
  readonly reason: Term;

  /**
   * Creates an error that ends an actor with the exit reason `reason`. `message` is the error's readable text, and defaults
   * to the formatted reason.
   */
  constructor(reason: Encodable, message?: string) {
    const term = toTerm(reason);
    super(message ?? `Ended with ${format(term)}`);
    this.reason = term;
  }
}

/** An event that ends its recipient because of another process. */
export class ExitOrder {
  readonly type = "process.exit";
  /** The error that the recipient throws. */
  readonly error: ActorExit;

  constructor(from: Pid, reason: Term) {
    const message = `Ended by ${format(from)}: ${format(reason)}`;
    this.error = new ActorExit(reason, message);
  }
}

/** The exit reason of an actor that threw `error`. */
export function reasonOfCrash(error: unknown): Term {
  if (error instanceof ActorExit) return error.reason;
  const text = bounded(namedTextOf(error));
  const stack = error instanceof Error ? stackOf(error) : [];
  const crash = new Tuple<Encodable>([new Atom("rookery_crash"), text]);
  return toTerm(new Tuple<Encodable>([crash, stack]));
}

function stackOf(error: Error): string[] {
  const lines = typeof error.stack === "string" ? error.stack.split("\n") : [];
  return lines.map((line) => line.trim())
    .filter((line) => line.startsWith("at "))
    .slice(0, stackLinesMax).map(bounded);
}

function bounded(text: string): string {
  return printable(text.slice(0, textCharsMax)).toWellFormed()
    .slice(0, textCharsMax).toWellFormed();
}
