/**
 * Random values with everything that the encoder treats specially, for tests that compare two ways of writing or copying.
 *
 * @module
 */
import vm from "node:vm";
import * as fc from "fast-check";
import { registerClass } from "../../../src/wire/values/classes.ts";
import {
  ADDED_REPLY,
  type References,
} from "../../../src/wire/values/encode.ts";

class Actor {
  readonly sessionId = "x";
  send(): void {}
}

class Stranger {
  readonly content: unknown;

  constructor(content: unknown) {
    this.content = content;
  }
}

class Box extends Stranger {}
class List extends Array {}
class Day extends Date {}

registerClass("RandomBox", Box, {
  encode: ({ content }) => content,
  decode: (content) => new Box(content),
});

export const references: References = {
  write: (value) => value instanceof Actor ? ["a", null, "1"] : undefined,
  read: () => new Actor(),
};

const reply = Object.assign(() => {}, { [ADDED_REPLY]: true });

function nested(value: unknown, depth: number): unknown {
  return depth > 0 ? nested([value], depth - 1) : value;
}

const keys = fc.oneof(
  { weight: 8, arbitrary: fc.constantFrom(...'abcdefé"') },
  fc.constantFrom("0", "2", "1001", "", "$", "__proto__", "constructor"),
  fc.constantFrom("toJSON", "reply", "config", "headers", "is", "mirror"),
);

const commonLeaves = fc.oneof(
  fc.string(),
  fc.integer(),
  fc.double({ noNaN: true }),
  fc.boolean(),
  fc.constantFrom(null, undefined, new Date(5), "a longer text 😀 \ud800"),
);

const rareLeaves = fc.constantFrom<unknown[]>(
  ...[-0, NaN, Infinity, 5n, '"$":', "rookery.class", "\n".repeat(600)],
  ...[() => 1, Symbol("s"), /a/g, new Uint8Array(2), Object(1), Array(2)],
  ...[new Date(NaN), new Day(1), new Actor()],
  vm.runInNewContext("({ a: [undefined], b: new Date(1) })"),
  { config: { url: "u", method: "get", headers: { toJSON() {} } } },
);

const wrappers: readonly ((record: object) => unknown)[] = [
  (record) => new Map(Object.entries(record)),
  (record) => new Map([[record, record]]),
  (record) => new Set(Object.values(record)),
  (record) => new Box(record),
  (record) => new Stranger(record),
  (record) => List.of(record),
  (record) => [record, record, "x".repeat(600)].map((_, __, all) => [...all]),
  (record) => Object.freeze(record),
  (record) => Object.setPrototypeOf(record, null),
  (record) => new Proxy(record, {}),
  (record) => Object.assign(record, { self: [record] }),
  (record) => Object.assign(new Error("e", { cause: record }), { stack: "s" }),
  (record) => Object.assign(record, { [Symbol()]: {} }),
  (record) => Object.defineProperty(record, "$", { enumerable: false }),
  (record) => ({ ...record, reply }),
  (record) => nested(record, 62),
  // More parts that can't be converted than a `Converter` tries.
  (record) => [...Array.from({ length: 70 }, () => [1n]), record],
];

/** JSON calls these methods, but only if it writes the whole value. */
export const withToJson: readonly ((record: object) => unknown)[] = [
  (record) => Object.assign([record], { toJSON: () => 1 }),
  (record) =>
    Object.defineProperty(record, "toJSON", {
      value: () => 1,
      enumerable: false,
    }),
];

/** Each of `more` turns a random record into another kind of value. */
export function randomValues(
  more: typeof wrappers = [],
): fc.Arbitrary<unknown> {
  return fc.letrec((tie) => {
    const list = fc.array(tie("value"), { maxLength: 4 });
    const record = fc.array(fc.tuple(keys, tie("value")), { maxLength: 4 })
      .map((entries) => Object.fromEntries(entries));
    const wrapped = fc.tuple(record, fc.constantFrom(...wrappers, ...more))
      .map(([fields, wrap]) => wrap(fields));
    const value = fc.oneof(
      { maxDepth: 4 },
      { weight: 9, arbitrary: commonLeaves },
      rareLeaves,
      { weight: 6, arbitrary: fc.oneof(list, record, record) },
      { weight: 2, arbitrary: wrapped },
    );
    return { value, root: fc.tuple(value, value).map(([a, b]) => ({ a, b })) };
  }).root;
}

/** The objects within a value, and the value itself. */
export function objectsIn(
  value: unknown,
  found = new Set<object>(),
): Set<object> {
  if (typeof value !== "object" || value === null || found.has(value)) {
    return found;
  }
  found.add(value);
  const parts = value instanceof Map || value instanceof Set
    ? [...value].flat()
    : Reflect.ownKeys(value).map((key) => Reflect.get(value, key));
  for (const part of parts) objectsIn(part, found);
  return found;
}
