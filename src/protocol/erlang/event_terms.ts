/**
 * Events as Erlang and Elixir write them: `{:quote, "tea"}` is `{ type: "quote", item: "tea" }`, and `:refresh` is
 * `{ type: "refresh" }`.
 *
 * @module
 */
import {
  Atom,
  type Encodable,
  isAtom,
  type Term,
  Tuple,
} from "../../wire/etf/mod.ts";
import { type AnyTermType, t, type TermFields } from "./term_type.ts";

/**
 * Describes how Erlang messages map to events. For example, `{ quote: { item: t.text, reply: t.int } }` maps the tuple
 * `{:quote, "tea"}` to the event `{ type: "quote", item: "tea" }`, which is answered with an integer.
 *
 * List the fields in the tuple's order. `reply` describes the answer, and isn't part of the tuple. An event with no
 * other fields is a plain atom, such as `:refresh`.
 */
export type EventShapes = Readonly<Record<string, TermFields>>;

interface Message {
  readonly type: string;
}

interface Shape {
  readonly term: AnyTermType;
  readonly reply: AnyTermType | undefined;
}

/** Converts the messages for an actor to events. */
export interface EventReader {
  read(term: Term, isCall: boolean): Message | undefined;
  replyTo(type: string): AnyTermType | undefined;
}

export class EventTerms implements EventReader {
  readonly #shapes: ReadonlyMap<string, Shape>;

  /** @throws {TypeError} If a field is named `type`. */
  constructor(shapes: EventShapes) {
    this.#shapes = new Map(
      Object.entries(shapes).map(([type, { reply, ...fields }]) => {
        if ("type" in fields) {
          throw new TypeError(
            `The Erlang message "${type}" has a field named "type", which would replace the type of its event. Rename the field`,
          );
        }
        const isTuple = Object.keys(fields).length > 0;
        const term = isTuple ? t.tuple(type, fields) : atomOf(type);
        return [type, { term, reply }];
      }),
    );
  }

  /** Returns the event that the term stands for, if there is one. */
  read(term: Term): Message | undefined {
    const type = this.typeOf(term);
    if (type === undefined) return undefined;
    return this.#shapes.get(type)!.term.read(term) as Message | undefined;
  }

  /** The described type that the term's tag names, even if its fields don't fit. */
  typeOf(term: Term): string | undefined {
    const tag = term instanceof Tuple ? term.elements[0] : term;
    return isAtom(tag) && this.#shapes.has(tag.name) ? tag.name : undefined;
  }

  /** @throws {TypeError} If the event doesn't have the described fields. */
  write(event: Message): Encodable {
    const shape = this.#shapes.get(event.type);
    const type = JSON.stringify(event.type);
    if (!shape) {
      const known = [...this.#shapes.keys()].join(", ");
      throw new TypeError(`Cannot send ${type}. Described events: ${known}`);
    }
    try {
      return shape.term.write(event);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new TypeError(`Cannot send ${type}: ${why}`, { cause: error });
    }
  }

  /** The type of the answer to an event; undefined if it has none. */
  replyTo(type: string): AnyTermType | undefined {
    return this.#shapes.get(type)?.reply;
  }
}

/** An event without fields. */
function atomOf(type: string): AnyTermType {
  return {
    name: `:${type}`,
    read: (term) => isAtom(term, type) ? { type } : undefined,
    write: () => new Atom(type),
  };
}
