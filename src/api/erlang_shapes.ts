/**
 * Checks that the description of events fits the actor that takes them.
 *
 * @module
 */
import type { EventObject } from "xstate";
import type { TermReader, TermWriter } from "../protocol/erlang/term_type.ts";
import type { Answer } from "./actor_types.ts";

/**
 * Describes how an actor's events are written as Erlang tuples. For each event type, list the fields in the order in which
 * the tuple has them, and the type of the `reply`, if any. For example, `{ quote: { item: t.text, reply: t.int } }` turns
 * `{:quote, "tea"}` into the event `{ type: "quote", item: "tea" }`, whose reply is an integer.
 */
export type ErlangShapes<Event extends EventObject> = {
  readonly [One in Event as One["type"]]?: {
    readonly [Field in keyof One as Field extends "type" ? never : Field]:
      Field extends "reply" ? TermWriter<Answer<One, One["type"], never>>
        : TermReader<One[Field]>;
  };
};
