/**
 * A type for secrets that prevents printing them by accident.
 *
 * @module
 */

/**
 * A secret text. Printing, JSON and inspection show `protected`.
 *
 * @example
 * ```ts ignore
 * import { Secret } from "rookery";
 *
 * const token = new Secret("open sesame");
 * console.log(JSON.stringify({ token })); // {"token":"protected"}
 * const headers = { authorization: `Bearer ${token.reveal()}` };
 * ```
 */
export class Secret {
  readonly #value: string;

  constructor(value: string) {
    this.#value = value;
  }

  /** Returns the text. Call it only where the text is used. */
  reveal(): string {
    return this.#value;
  }

  /** Returns `protected`. */
  toString(): string {
    return "protected";
  }

  /** Returns `protected`. */
  toJSON(): string {
    return "protected";
  }

  /** Returns `protected` to Deno's `console` and `Deno.inspect`. */
  [Symbol.for("Deno.customInspect")](): string {
    return "protected";
  }

  /** Returns `protected` to Node's `console` and `util.inspect`. */
  [Symbol.for("nodejs.util.inspect.custom")](): string {
    return "protected";
  }
}
