/**
 * Recognises calls and casts (OTP's `gen` protocol), and requests that OTP's tools send to any process.
 *
 * @module
 */
import type { OutgoingMessage } from "../../wire/distribution/message.ts";
import {
  Atom,
  ImproperList,
  isAtom,
  Pid,
  Reference,
  type Term,
  Tuple,
} from "../../wire/etf/mod.ts";
import type { ActorCast, ActorInfo } from "./actor_event.ts";

/** A message by its kind. */
export type ParsedMessage =
  /** The sender waits for a reply. */
  | {
    readonly type: "call";
    readonly from: Pid;
    /** Returned unchanged with the reply: a reference, `[alias | Ref]`, `{Ref, Node}` or a later form. */
    readonly tag: Term;
    readonly request: Term;
  }
  | ActorCast
  | ActorInfo
  /** An unsupported request whose sender waits for an answer. */
  | { readonly type: "declined"; readonly to: Pid; readonly answer: Term };

/** The answer to unsupported requests. */
export const unsupported: Term = new Tuple([
  new Atom("error"),
  new Atom("notsup"),
]);

export function parseMessage(message: Term): ParsedMessage {
  const elements = message instanceof Tuple ? message.elements : [];
  const [head, second, third] = elements, { length } = elements;
  if (isAtom(head, "$gen_cast") && length === 2) {
    return { type: "cast", request: second! };
  }
  const isPair = second instanceof Tuple && second.elements.length === 2;
  const [from, tag] = isPair ? second.elements : [];
  if (length === 3 && from instanceof Pid) {
    if (isAtom(head, "$gen_call")) {
      return { type: "call", from, tag: tag!, request: third! };
    }
    // `:sys.get_state/1` and similar functions.
    if (isAtom(head, "system")) {
      return {
        type: "declined",
        to: from,
        answer: answerTo(tag!, unsupported),
      };
    }
  }
  // `IO.puts/2` to a process that is no I/O device.
  if (isAtom(head, "io_request") && length === 4 && second instanceof Pid) {
    return { type: "declined", to: second, answer: ioError(third!) };
  }
  return { type: "info", message };
}

/** The reply to a call. */
export function answerTo(tag: Term, answer: Term): Term {
  return new Tuple([tag, answer]);
}

/**
 * The message with the reply to a call. If the caller gave an alias, the reply goes there, so that it is dropped once the
 * caller no longer waits.
 */
export function answerMessage(
  to: Pid,
  tag: Term,
  answer: Term,
  from: Pid,
): OutgoingMessage<Term> {
  const message = answerTo(tag, answer);
  const alias = tag instanceof ImproperList && isAtom(tag.elements[0], "alias")
    ? tag.tail
    : undefined;
  return alias instanceof Reference && alias.node === to.node
    ? { type: "alias_send", from, to: alias, message }
    : { type: "send", to, message };
}

/** Whether `term` is a tuple with at least `length` elements, the first of which is the atom `name`. */
export function isTagged(
  term: Term | undefined,
  name: string,
  length: number,
): term is Tuple {
  return term instanceof Tuple && term.elements.length >= length &&
    isAtom(term.elements[0], name);
}

function ioError(replyAs: Term): Term {
  const error = new Tuple([new Atom("error"), new Atom("request")]);
  return new Tuple([new Atom("io_reply"), replyAs, error]);
}
