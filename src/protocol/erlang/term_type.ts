/**
 * Types of Erlang terms, each with the JavaScript value that stands for it.
 *
 * @module
 */
import { atomName } from "../../wire/etf/atom.ts";
import {
  Atom,
  type Encodable,
  Float,
  format,
  isAtom,
  mapGet,
  Pid,
  type Term,
  text,
  Tuple,
} from "../../wire/etf/mod.ts";

/** Converts Erlang terms of one type to JavaScript values. */
export interface TermReader<Value> {
  /** How Elixir's typespecs write the type, such as `String.t()`. */
  readonly name: string;
  /** Converts an Erlang term to its JavaScript value. Returns undefined if the term doesn't have the expected type. */
  readonly read: (term: Term) => Value | undefined;
}

/** Converts JavaScript values to Erlang terms of one type. */
export interface TermWriter<Value> {
  readonly name: string;
  /**
   * Converts a JavaScript value to its Erlang term.
   *
   * @throws {TypeError} If the value doesn't have the expected type.
   */
  readonly write: (value: Value) => Encodable;
}

/** Describes a type of Erlang term, such as `t.int`, and converts between such terms and JavaScript values. */
export interface TermType<Value> extends TermReader<Value>, TermWriter<Value> {}

/** The JavaScript type that a description of Erlang terms stands for. For example, `ValueOf<typeof t.int>` is `number`. */
export type ValueOf<Type> = Type extends TermReader<infer Value> ? Value
  : never;

/** Any description of an Erlang term, such as `t.int` or `t.text`. */
// deno-lint-ignore no-explicit-any -- it reads and writes values of one type
export type AnyTermType = TermType<any>;

/** Names and types of fields, in the order in which a tuple has them. */
export type TermFields = Readonly<Record<string, AnyTermType>>;

/** Infers an object type from descriptions of its fields. For example, `{ price: t.int }` gives `{ price: number }`. */
export type FieldValues<Fields extends TermFields> = {
  -readonly [Name in keyof Fields]: ValueOf<Fields[Name]>;
};

/** The type of `t`, whose members describe the Erlang terms in the fields of events. */
export interface TermTypes {
  /** A UTF-8 binary (an Elixir string), as a JavaScript string. */
  readonly text: TermType<string>;
  /** An Erlang integer that is small enough for a JavaScript number to represent it exactly. */
  readonly int: TermType<number>;
  /** An Erlang float, as a JavaScript number. An incoming integer is accepted too. */
  readonly float: TermType<number>;
  readonly bool: TermType<boolean>;
  /** The atom `nil`, as `null`. */
  readonly nil: TermType<null>;
  readonly bytes: TermType<Uint8Array>;
  /** An Erlang process identifier. To send events to the process, pass the pid to `node.process`. */
  readonly pid: TermType<Pid>;
  /** Any term, as `rookery/etf` represents it. */
  readonly term: TermType<Term>;
  /** One of these atoms: `t.atom("ok", "sold_out")` is `"ok" | "sold_out"`. */
  atom<const Name extends string>(...names: Name[]): TermType<Name>;
  list<Value>(of: TermType<Value>): TermType<Value[]>;
  /**
   * Describes an Erlang map whose keys are atoms, and converts it to an object with the given `fields`. Keys that aren't
   * in `fields` are ignored.
   */
  map<Fields extends TermFields>(
    fields: Fields,
  ): TermType<FieldValues<Fields>>;
  /**
   * A tagged tuple, as an object. For example, `t.tuple("ok", { price: t.int })` reads `{:ok, 250}` as
   * `{ type: "ok", price: 250 }`.
   */
  tuple<const Tag extends string, Fields extends TermFields>(
    tag: Tag,
    fields: Fields,
  ): TermType<{ type: Tag } & FieldValues<Fields>>;
  /** A term of any of these types. The first one that fits is used. */
  union<Types extends readonly AnyTermType[]>(
    ...types: Types
  ): TermType<ValueOf<Types[number]>>;
}

/**
 * Schema builders for Erlang values (terms), such as `t.int` and `t.text`. Use them to describe the events that Erlang
 * and Elixir processes exchange with actors.
 */
export const t: TermTypes = {
  text: typeOf("String.t()", text, isString),
  int: typeOf("integer()", numberIn, Number.isSafeInteger),
  float: {
    name: "float()",
    read: (term) => term instanceof Float ? term.value : numberIn(term),
    write: (value) => {
      if (Number.isFinite(value)) return new Float(value);
      throw mismatch(value, "float()");
    },
  },
  bool: typeOf(
    "boolean()",
    (term) => typeof term === "boolean" ? term : undefined,
  ),
  nil: typeOf("nil", (term) => term === null ? term : undefined),
  bytes: typeOf(
    "binary()",
    (term) => term instanceof Uint8Array ? term : undefined,
  ),
  pid: typeOf("pid()", (term) => term instanceof Pid ? term : undefined),
  term: typeOf("term()", (term) => term, () => true),
  atom: <const Name extends string>(...names: Name[]) => ({
    name: names.map((name) => `:${name}`).join(" | "),
    // Not `isAtom`, since `true`, `false` and `nil` are atoms, too.
    read: (term: Term) => names.find((name) => atomName(term) === name),
    write: (value: Name) => {
      if (names.includes(value)) return new Atom(value);
      throw mismatch(value, names.map((name) => `:${name}`).join(" | "));
    },
  }),
  list: <Value>({ name, read, write }: TermType<Value>) => ({
    name: `[${name}]`,
    read: (term: Term) => {
      if (!Array.isArray(term)) return undefined;
      const values = term.map(read);
      return values.includes(undefined) ? undefined : values as Value[];
    },
    write: (values: Value[]) => {
      if (!Array.isArray(values)) throw mismatch(values, `[${name}]`);
      return values.map(write);
    },
  }),
  map: <Fields extends TermFields>(fields: Fields) => {
    const names = Object.keys(fields);
    const name = `%{${
      names.map((key) => `${key}: ${fields[key]!.name}`).join(", ")
    }}`;
    return {
      name,
      read: (term: Term) =>
        term instanceof Map
          ? readFields(fields, (key) => mapGet(term, new Atom(key)))
          : undefined,
      write: (value: FieldValues<Fields>) => {
        const all = writeFields(fields, value, name);
        return new Map(names.map((key, index) => [new Atom(key), all[index]!]));
      },
    };
  },
  tuple: <const Tag extends string, Fields extends TermFields>(
    tag: Tag,
    fields: Fields,
  ) => {
    const length = Object.keys(fields).length + 1;
    const name = `{${
      [`:${tag}`, ...Object.values(fields).map(({ name }) => name)].join(", ")
    }}`;
    return {
      name,
      read: (term: Term) => {
        if (!(term instanceof Tuple) || term.elements.length !== length) {
          return undefined;
        }
        const [head, ...rest] = term.elements;
        if (!isAtom(head, tag)) return undefined;
        const values = readFields(fields, (_, index) => rest[index]);
        return values && { type: tag, ...values };
      },
      write: (value: { type: Tag } & FieldValues<Fields>) => {
        if (value?.type !== tag) throw mismatch(value, name);
        const all = writeFields(fields, value, name);
        return new Tuple<Encodable>([new Atom(tag), ...all]);
      },
    };
  },
  union: <Types extends readonly AnyTermType[]>(...types: Types) => {
    const name = types.map(({ name }) => name).join(" | ");
    return {
      name,
      read: (term: Term) => {
        for (const { read } of types) {
          const value = read(term);
          if (value !== undefined) return value;
        }
        return undefined;
      },
      write: (value: ValueOf<Types[number]>) => {
        for (const { write } of types) {
          try {
            return write(value);
          } catch (error) {
            if (!(error instanceof TypeError)) throw error;
          }
        }
        throw mismatch(value, name);
      },
    };
  },
};

/** A type whose values are terms, or shorthands for them. */
function typeOf<Value extends Encodable>(
  name: string,
  read: (term: Term) => Value | undefined,
  fits: (value: unknown) => boolean = (value) =>
    read(value as Term) !== undefined,
): TermType<Value> {
  const write = (value: Value) => {
    if (fits(value)) return value;
    throw mismatch(value, name);
  };
  return { name, read, write };
}

function readFields<Fields extends TermFields>(
  fields: Fields,
  termOf: (name: string, index: number) => Term | undefined,
): FieldValues<Fields> | undefined {
  const values: Record<string, unknown> = {};
  for (const [index, name] of Object.keys(fields).entries()) {
    const term = termOf(name, index);
    const value = term === undefined ? undefined : fields[name]!.read(term);
    if (value === undefined) return undefined;
    values[name] = value;
  }
  return values as FieldValues<Fields>;
}

function writeFields(
  fields: TermFields,
  value: Readonly<Record<string, unknown>>,
  type: string,
): Encodable[] {
  if (typeof value !== "object" || value === null) throw mismatch(value, type);
  return Object.entries(fields).map(([name, field]) => {
    try {
      return field.write(value[name]);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new TypeError(`${name}: ${why}`, { cause: error });
    }
  });
}

function mismatch(value: unknown, type: string): TypeError {
  const shown = typeof value === "string"
    ? JSON.stringify(value)
    : typeof value === "object" && value !== null
    ? shownObject(value)
    : String(value);
  return new TypeError(`${shown} is not of type ${type}`);
}

function shownObject(value: object): string {
  try {
    return format(value as Term);
  } catch {
    return "an object";
  }
}

function isString(value: unknown): boolean {
  return typeof value === "string";
}

function numberIn(term: Term): number | undefined {
  return typeof term === "number" ? term : undefined;
}
