/**
 * A type for secrets that prevents printing them by accident.
 *
 * @module
 */

/**
 * Wraps a secret string to keep it out of logs. Printing it, inspecting it or converting it to JSON shows the word
 * `protected` instead.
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

  /**
   * Returns the secret as a plain string. Call it only where you need the value, because the result is no longer hidden from
   * logs.
   */
  reveal(): string {
    return this.#value;
  }

  /** Returns the word `protected` instead of the secret. */
  toString(): string {
    return "protected";
  }

  /** Returns the word `protected` instead of the secret. */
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
