/**
 * `rookery/etf` reads and writes Erlang's External Term Format, the format of `term_to_binary/1` and `binary_to_term/1`. It
 * works on its own: it opens no socket, needs no permission and imports only `node:buffer` and `node:zlib`.
 *
 * | Erlang | decodes to | also encoded from |
 * | --- | --- | --- |
 * | `1`, `-5` | `number`, where exact | any `bigint` |
 * | `18446744073709551616` | `bigint` | |
 * | `1.0` | `Float` | a number with a fraction |
 * | `ok`, `'node@host'`, `undefined` | `Atom` | |
 * | `true`, `false`, `nil` | `true`, `false`, `null` | an `Atom` of that name |
 * | `<<"text">>`, `<<1,2>>` | `Uint8Array` | a string, as UTF-8 |
 * | `<<5:3>>` | `BitString` | |
 * | `[1,2,3]`, `"charlist"` | array | |
 * | `[alias\|Ref]` | `ImproperList` | |
 * | `{ok, 1}` | `Tuple` | |
 * | `#{a => 1}` | `Map` | a plain object, with binary keys |
 * | pid, port, reference | `Pid`, `Port`, `Reference` | |
 * | `fun lists:map/2` | `ExportFun` | |
 * | `fun(X) -> X + Y end` | `OpaqueFun`, carried unopened | |
 *
 * The type of a decoded value depends only on the kind of term, not on its contents, except that large integers are
 * `bigint`. A term that is decoded and encoded again is equal (`=:=`), but its bytes may differ: `encodeTerm` writes what
 * OTP 26 writes. OTP 25 reads that too.
 *
 * Compare terms with `equals`, since many are objects. Read a map with `mapGet`. To use terms as keys of a JavaScript `Map`
 * or `Set`, use `termKey`.
 *
 * Three things aren't supported: terms with a distribution header (`131, 68`), references to its atom cache (82), and terms
 * that are only valid within one node (121). Other nodes don't send them unless asked to. They are refused as `unknown_tag`.
 *
 * @example
 * ```ts
 * import {
 *   atom,
 *   decodeTerm,
 *   encodeTerm,
 *   isAtom,
 *   text,
 *   Tuple,
 *   tuple,
 * } from "rookery/etf";
 * import assert from "node:assert/strict";
 *
 * const bytes = encodeTerm(tuple(atom("greet"), "ada"));
 *
 * const decoded = decodeTerm(bytes);
 * assert(decoded.ok && decoded.value instanceof Tuple);
 * const [tag, name] = decoded.value.elements;
 * assert(isAtom(tag, "greet"));
 * assert.equal(text(name), "ada");
 * ```
 *
 * @module
 */
export type { Accepted, Refused, Result, WireError } from "../result.ts";
export { atomKeys, mapGet, text } from "./access.ts";
export { Atom, atom, isAtom } from "./atom.ts";
export { type DecodeOptions, decodeTerm } from "./decode.ts";
export { type EncodeOptions, encodeTerm } from "./encode.ts";
export { format } from "./format.ts";
export { equals, termKey } from "./identity.ts";
export { ExportFun, OpaqueFun, Pid, Port, Reference } from "./identifiers.ts";
export type { DecodeLimits, DecodeWork, EtfErrorCode } from "./limits.ts";
export { toTerm } from "./shorthand.ts";
export {
  BitString,
  type Encodable,
  Float,
  ImproperList,
  type Term,
  Tuple,
  tuple,
} from "./term.ts";
