/**
 * Converts shorthands such as strings to terms.
 *
 * @module
 */
import { copyOf, utf8Of } from "../pool.ts";
import { ByteWriter } from "../writer.ts";
import { Atom, atomTerm } from "./atom.ts";
import { DistinctKeys } from "./distinct_keys.ts";
import { OpaqueFun } from "./identifiers.ts";
import { TermIds } from "./identity.ts";
import { DEPTH_CEILING } from "./limits.ts";
import {
  BitString,
  type Encodable,
  Float,
  ImproperList,
  isPlainObject,
  type Term,
  Tuple,
} from "./term.ts";
import { writeIdentifier } from "./write_identifier.ts";
import { requireExact, requireWellFormed } from "./write_scalar.ts";

/**
 * Converts a JavaScript value to a `Term`. For example, a string becomes a binary (`Uint8Array`). The result is the same
 * as if you had called `encodeTerm` and then `decodeTerm`.
 *
 * Arrays, maps and tuples are copied, but the result shares each `Uint8Array` with the input. If several plain objects
 * have the same key, their maps share one `Uint8Array` for that key.
 *
 * @example
 * ```ts
 * import { atom, equals, Float, toTerm, tuple } from "rookery/etf";
 * import assert from "node:assert/strict";
 *
 * assert(equals(toTerm(0.5), new Float(0.5)));
 * assert(equals(toTerm(atom("true")), true));
 * assert(equals(toTerm(tuple("a", 5n)), tuple(Uint8Array.of(97), 5)));
 * ```
 *
 * @throws {TypeError | RangeError} If `value` cannot be encoded, as `encodeTerm` does.
 */
export function toTerm(value: Encodable): Term {
  return new Conversion(false).convert(value, 0);
}

/**
 * Like {@linkcode toTerm}, but also copies byte strings, and throws if the term can't be encoded `depth` levels deep
 * within another one.
 */
export function copyWithin(value: Encodable, depth: number): Term {
  return new Conversion(true).convert(value, depth);
}

const scratch = new ByteWriter();

class Conversion {
  readonly #ids = new TermIds();
  readonly #keys = new Map<string, Uint8Array>();
  readonly #copiesBytes: boolean;

  constructor(copiesBytes: boolean) {
    this.#copiesBytes = copiesBytes;
  }

  convert(value: Encodable, depth: number): Term {
    if (typeof value === "string") {
      requireWellFormed(value);
      return utf8Of(value);
    }
    if (typeof value === "number") {
      if (!Number.isInteger(value)) return new Float(value);
      requireExact(value);
      return value + 0;
    }
    if (typeof value === "bigint") return toInteger(value);
    if (typeof value === "boolean" || value === null) return value;
    if (value instanceof Uint8Array) {
      return this.#copiesBytes ? copyOf(value, 0, value.length) : value;
    }
    if (value instanceof Atom) return atomTerm(value.name);
    if (depth > DEPTH_CEILING) refuseDepth();
    if (Array.isArray(value)) return this.#convertAll(value, depth);
    if (value instanceof Tuple) {
      return new Tuple(this.#convertAll(value.elements, depth));
    }
    if (value instanceof Map) return this.#convertMap(value, depth);
    if (isPlainObject(value)) return this.#convertObject(value, depth);
    if (value instanceof ImproperList) {
      const { elements, tail } = value;
      return new ImproperList(
        this.#convertAll(elements, depth),
        this.convert(tail, depth + 1),
      );
    }
    const isChecked = value instanceof Float || value instanceof BitString ||
      value instanceof OpaqueFun;
    if (!isChecked) {
      // Writing validates the value. Identifiers are small.
      scratch.clear();
      writeIdentifier(scratch, value);
    }
    return value as Term;
  }

  #convertAll(values: readonly Encodable[], depth: number): Term[] {
    const terms: Term[] = [];
    // Unlike `map`, this includes the holes of an array, which are no terms.
    for (const value of values) terms.push(this.convert(value, depth + 1));
    return terms;
  }

  #convertMap(
    map: ReadonlyMap<Encodable, Encodable>,
    depth: number,
  ): Map<Term, Term> {
    const terms = new Map<Term, Term>();
    const keys = new DistinctKeys(this.#ids);
    for (const [key, value] of map) {
      const term = this.convert(key, depth + 1);
      if (map.size > 1 && !keys.add(term)) refuseDuplicates();
      terms.set(term, this.convert(value, depth + 1));
    }
    return terms;
  }

  #convertObject(
    object: Readonly<Record<string, Encodable>>,
    depth: number,
  ): Map<Term, Term> {
    const terms = new Map<Term, Term>();
    for (const name of Object.keys(object)) {
      let key = this.#keys.get(name);
      if (!key) {
        requireWellFormed(name);
        this.#keys.set(name, key = utf8Of(name));
      }
      terms.set(key, this.convert(object[name]!, depth + 1));
    }
    return terms;
  }
}

function toInteger(value: bigint): number | bigint {
  const small = Number(value);
  return Number.isSafeInteger(small) ? small : value;
}

export function refuseDepth(): never {
  throw new RangeError(
    `Cannot encode terms nested more than ${DEPTH_CEILING} deep (is there a cycle?)`,
  );
}

/** Two atoms with the same name are two keys in JavaScript, but one in Erlang. */
export function refuseDuplicates(): never {
  throw new TypeError("Cannot encode a map that contains the same key twice");
}
