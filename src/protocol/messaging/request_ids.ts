/**
 * The ids of requests, for all kinds of actor. An id that a program has chosen stands for one event:
 *
 * - It travels and is kept with a digest of its event. A request with the same digest is a repeat, and gets the first outcome.
 *   One with another digest fails as `reused`.
 * - It is used up once the machine has taken a step for the event, has refused it, or has ignored it. A step that crashes and
 *   is undone leaves the id free, and so does a request that never reaches the machine.
 * - It is kept for a time, however many others follow. An actor also keeps its latest ids, however old they are.
 *
 * The id that `serve` makes up for a page's event has no digest, and isn't kept by time, since its lane recognises a retry.
 *
 * @module
 */
import { digestOf } from "../../wire/digest.ts";
import {
  encodeValue,
  MARK,
  type References,
} from "../../wire/values/encode.ts";

/** Least time for which an actor keeps an id, in ms. One in memory, saved or not, has to carry its ids with each move and save. */
export const IDS_KEPT_MS = { durable: 86_400_000, inMemory: 300_000 } as const;

/** Has 48 bits. It is only compared with the digest under the same id. */
export const DIGEST_CHARS = 8;

/** The id of a request, as it travels. */
export interface RequestId {
  readonly id: string;
  /** Of its event, if a program has chosen the id. */
  readonly digest?: string | undefined;
  /** Another id under which the request may have its receipt. Hosts only look that up, and never store it. */
  readonly formerId?: string | undefined;
}

/** Keys among the options of a call, which programs can't set. */
export const FORMER_ID: unique symbol = Symbol("formerId");
export const CLIENT_EVENT: unique symbol = Symbol("clientEvent");

/** The options of a call that name its id. */
export interface IdOptions {
  readonly id?: string;
  readonly [FORMER_ID]?: string;
  /** From `serve`: the event as its client has sent it, which is what a repeat must match. Null if the client's lane has made the id. */
  readonly [CLIENT_EVENT]?: object | null;
}

/** @throws {TypeError} If the options have an id that isn't valid. */
export function requestIdOf(
  options: IdOptions | undefined,
  event: object,
  references: References,
): RequestId | undefined {
  const id = options?.id;
  if (id === undefined) return undefined;
  if (typeof id !== "string" || id === "") {
    throw new TypeError(
      `The id of a request must be a string that isn't empty, but is ${
        id === "" ? '""' : String(id)
      }. Pass undefined for a request without an id`,
    );
  }
  const { [CLIENT_EVENT]: compared = event, [FORMER_ID]: formerId } = options!;
  if (compared === null) return { id };
  const sent = JSON.parse(encodeValue(compared, { references }));
  const digest = digestOf(sortedText(sent)).slice(0, DIGEST_CHARS);
  return { id, digest, ...formerId && { formerId } };
}

/** A database or a queue may return the fields of an event in another order, and without those that are undefined. */
function sortedText(json: unknown): string {
  if (typeof json !== "object" || json === null) return JSON.stringify(json);
  if (Array.isArray(json)) return `[${json.map(sortedText)}]`;
  const fields = Object.entries(json)
    .filter(([, value]) => value?.[MARK] !== "undefined")
    .map(([name, value]) => JSON.stringify(name) + sortedText(value));
  return `{${fields.sort()}}`;
}

/** Whether an id that was kept with the digest `first` now comes with another event. Releases up to 0.13.0 have kept no digest. */
export function isReuse(first: unknown, digest: string | undefined): boolean {
  return typeof first === "string" && first !== "" && digest !== undefined &&
    digest !== first;
}

/** Whether a call has failed with the code `reused`. Also true for a stored copy of that error. */
export function isReusedError(error: unknown): boolean {
  const { name, code } = Object(error);
  return name === "ActorError" && code === "reused";
}

/** A string of RFC 8941, section 3.3.3. It is also valid JSON. */
const quoted = /^"(?:[ !#-[\]-~]|\\["\\])*"$/;

/**
 * Reads the header `Idempotency-Key`. The IETF's draft defines its value as a quoted string, and most programs send it bare, so
 * both forms name the same id. Stores of 0.13.0 have receipts whose ids include the quotes, so that form is the former id.
 */
export function idInHeader(value: string): IdOptions & { readonly id: string } {
  return quoted.test(value)
    ? { id: JSON.parse(value), [FORMER_ID]: value }
    : { id: value };
}
