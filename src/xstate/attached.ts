/**
 * Values that belong to objects of another library, kept under a symbol on each object.
 *
 * A `WeakMap` would do the same, but its entries outlive the collections of young garbage, and keep whole actors alive with them.
 *
 * @module
 */

export class Attached<Value> {
  readonly #key: symbol;

  /** With a name, every copy of this code in the process finds the values. `bun --hot` makes such copies. */
  constructor(name?: string) {
    this.#key = name ? Symbol.for(`rookery.${name}`) : Symbol("rookery");
  }

  get(owner: object): Value | undefined {
    return (owner as Record<symbol, Value | undefined>)[this.#key];
  }

  has(owner: object): boolean {
    return this.get(owner) !== undefined;
  }

  set(owner: object, value: Value): void {
    (owner as Record<symbol, Value>)[this.#key] = value;
  }
}

/** The program's functions, by their wrappers from `stray_promises.ts`. The inspector's page can't import that file. */
export const originals: Attached<object> = new Attached("original");
