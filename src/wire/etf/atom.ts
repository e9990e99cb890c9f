/**
 * Erlang's atoms.
 *
 * @module
 */

/** The longest atom, in Unicode characters (not bytes, not UTF-16 units). */
export const ATOM_CHARS_MAX = 255;

/**
 * An Erlang atom, which is a named constant such as `ok`. The atoms `true`, `false` and `nil` aren't decoded to this
 * class, but to JavaScript's `true`, `false` and `null`.
 *
 * Atoms are ordinary objects: compare them with {@linkcode isAtom} or `equals`, not with `===`. Unlike Erlang, Rookery
 * keeps no global table of atoms, so untrusted data can't exhaust such a table.
 */
export class Atom {
  readonly name: string;

  /**
   * Creates an atom. An atom named `true`, `false` or `nil` is the same term as JavaScript's `true`, `false` or `null`.
   *
   * @throws {RangeError} If `name` has more than 255 characters or a lone surrogate.
   */
  constructor(name: string) {
    if (!isAtomName(name)) {
      throw new RangeError(
        `Cannot make an atom of ${name.length} UTF-16 units: it must be well-formed Unicode of at most ${ATOM_CHARS_MAX} characters`,
      );
    }
    this.name = name;
  }
}

/**
 * Creates an atom.
 *
 * @example
 * ```ts
 * import { atom, isAtom } from "rookery/etf";
 * import assert from "node:assert/strict";
 *
 * assert(isAtom(atom("ok"), "ok"));
 * ```
 *
 * @throws {RangeError} If `name` has more than 255 characters or a lone surrogate.
 */
export function atom(name: string): Atom {
  return new Atom(name);
}

/**
 * Whether `value` is an {@linkcode Atom} and, if `name` is given, has that name. Returns false for `true`, `false` and
 * `null`, although they are encoded as atoms.
 */
export function isAtom(value: unknown, name?: string): value is Atom {
  return value instanceof Atom && (name === undefined || value.name === name);
}

/** Whether `name` is valid for an atom. */
export function isAtomName(name: string): boolean {
  return name.isWellFormed() &&
    (name.length <= ATOM_CHARS_MAX ||
      name.length <= 2 * ATOM_CHARS_MAX && [...name].length <= ATOM_CHARS_MAX);
}

/** The name of a value that is an atom in Erlang, including `true`, `false` and `nil`. */
export function atomName(value: unknown): string | undefined {
  if (value instanceof Atom) return value.name;
  if (typeof value === "boolean") return value ? "true" : "false";
  return value === null ? "nil" : undefined;
}

/** The decoded value of an atom with that name. */
export function atomTerm(name: string): Atom | boolean | null {
  switch (name) {
    case "true":
      return true;
    case "false":
      return false;
    case "nil":
      return null;
    default:
      return new Atom(name);
  }
}
