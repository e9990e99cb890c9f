/**
 * Passes messages of Erlang and Elixir processes on to actors by key: `{key, event}`, or `{key, event, request_id}`.
 *
 * @module
 */
import type { EventObject } from "xstate";
import { ActorError } from "../../api/actor_error.ts";
import {
  type EventReader,
  type EventShapes,
  EventTerms,
} from "../../protocol/erlang/event_terms.ts";
import { type AnyTermType, t } from "../../protocol/erlang/term_type.ts";
import type { MessagingHost } from "../../protocol/messaging/messaging_host.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import {
  errorTerm,
  thrownTerm,
} from "../../protocol/messaging/erlang_messages.ts";
import { Atom, type Encodable, type Term, Tuple } from "../../wire/etf/mod.ts";
import type { ObservableHandle } from "./observable_handle.ts";

type Handle = Pick<ObservableHandle<never>, "answer">;

export interface ErlangCall {
  readonly type: "erlang";
  readonly key: string;
  readonly event: EventObject;
  readonly id: string | undefined;
  readonly isCall: boolean;
}

export class ErlangCalls implements EventReader {
  readonly #type: string;
  readonly #events: EventTerms;
  readonly #actor: (key: string) => Handle;
  readonly #dropped: MessagingHost["dropped"];

  constructor(
    type: string,
    shapes: object,
    actor: (key: string) => Handle,
    dropped: MessagingHost["dropped"],
  ) {
    this.#type = type;
    this.#events = new EventTerms(shapes as EventShapes);
    this.#actor = actor;
    this.#dropped = dropped;
  }

  read(term: Term, isCall: boolean): ErlangCall | undefined {
    if (!(term instanceof Tuple) || term.elements.length > 3) return undefined;
    const [first, second, third] = term.elements;
    if (first === undefined || second === undefined) return undefined;
    const key = t.text.read(first), event = this.#events.read(second);
    const id = third === undefined ? undefined : t.text.read(third);
    if (key === undefined || !event || (third !== undefined && !id)) {
      return undefined;
    }
    return { type: "erlang", key, event, id, isCall };
  }

  replyTo(): AnyTermType {
    return t.term;
  }

  /** Resolves to the term that answers the process, once the actor has answered. */
  async answer({ key, event, id, isCall }: ErlangCall): Promise<Encodable> {
    const reply = isCall && this.#events.replyTo(event.type);
    try {
      const { value, isReply } = await this.#actor(key).answer(
        event,
        id === undefined ? {} : { id },
      );
      if (!reply) return new Atom("ok");
      return isReply ? reply.write(value) : errorTerm(new Atom("no_reply"));
    } catch (error) {
      const to = `${this.#type}/${key}`;
      if (!isCall) this.#dropped(to, event.type, "error", reasonOf(error));
      return error instanceof ActorError
        ? errorTerm(new Atom(error.code))
        : thrownTerm(error);
    }
  }
}
