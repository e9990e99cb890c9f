/**
 * Reads the header `Idempotency-Key`. The IETF's draft defines its value as a quoted string, and most programs send it bare,
 * so both forms name the same id.
 *
 * Stores of 0.13.0 have receipts whose ids include the quotes. A retry must find those, or it would be processed again. So a
 * request with a quoted key also carries that form, as its _former id_. Hosts only look that up, and never store it.
 *
 * @module
 */

/** A string of RFC 8941, section 3.3.3. It is also valid JSON. */
const quoted = /^"(?:[ !#-[\]-~]|\\["\\])*"$/;

/** The key of the former id among the options of a call. Programs can't set it. */
export const FORMER_ID: unique symbol = Symbol("formerId");

/** The options of a call that name its id. */
export interface IdOptions {
  readonly id?: string;
  readonly [FORMER_ID]?: string;
}

/** A value that isn't exactly one quoted string is the id as it is. */
export function idInHeader(value: string): IdOptions & { readonly id: string } {
  return quoted.test(value)
    ? { id: JSON.parse(value), [FORMER_ID]: value }
    : { id: value };
}
