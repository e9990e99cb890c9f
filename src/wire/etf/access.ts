/**
 * Functions to read terms in TypeScript, and to write maps with atoms as keys.
 *
 * @module
 */
import { utf8Text } from "../text.ts";
import { Atom, atomName } from "./atom.ts";
import { termKey } from "./identity.ts";
import { toTerm } from "./shorthand.ts";
import type { Encodable, Term } from "./term.ts";

/** Decodes an Erlang binary as a string. Returns undefined if `term` isn't a binary, or isn't valid UTF-8. */
export function text(term: unknown): string | undefined {
  return term instanceof Uint8Array ? utf8Text(term) : undefined;
}

/**
 * Looks up `key` in a decoded Erlang map, comparing keys by value. Returns undefined if the map has no such key.
 *
 * JavaScript compares objects by identity, so `map.get(atom("node"))` finds nothing. `mapGet` instead compares the keys one
 * by one.
 *
 * @example
 * ```ts
 * import { atom, decodeTerm, encodeTerm, mapGet, text } from "rookery/etf";
 * import assert from "node:assert/strict";
 *
 * const term = decodeTerm(encodeTerm(new Map([[atom("name"), "ada"]])));
 * assert(term.ok && term.value instanceof Map);
 * assert.equal(text(mapGet(term.value, atom("name"))), "ada");
 * ```
 */
export function mapGet(
  map: ReadonlyMap<Term, Term>,
  key: Encodable,
): Term | undefined {
  const term = toTerm(key);
  if (typeof term === "number" || typeof term === "bigint") {
    return map.get(term);
  }
  const name = atomName(term), spell = name === undefined ? termKey : atomName;
  const wanted = spell(term);
  for (const [own, value] of map) if (spell(own) === wanted) return value;
  return undefined;
}

/**
 * Converts a map to an object without a prototype. Returns undefined if a key is neither an atom nor a UTF-8 binary, or
 * if two keys have the same text.
 */
export function toObject(
  map: ReadonlyMap<Term, Term>,
): Record<string, Term> | undefined {
  // Without a prototype, "__proto__" is an ordinary key.
  const object: Record<string, Term> = Object.create(null);
  for (const [key, value] of map) {
    const name = atomName(key) ?? text(key);
    if (name === undefined || Object.hasOwn(object, name)) return undefined;
    object[name] = value;
  }
  return object;
}

/**
 * Converts an object to a map with atoms as keys. Without this function, an object's keys are encoded as binaries.
 *
 * @example
 * ```ts
 * import { atomKeys, format, toTerm } from "rookery/etf";
 * import assert from "node:assert/strict";
 *
 * const options = toTerm(atomKeys({ name: "ada", age: 36 }));
 * assert.equal(format(options), '#{name => <<"ada">>,age => 36}');
 * ```
 */
export function atomKeys<Value extends Encodable>(
  object: Readonly<Record<string, Value>>,
): Map<Atom, Value> {
  return new Map(
    Object.entries(object).map(([key, value]) => [new Atom(key), value]),
  );
}
