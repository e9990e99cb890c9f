/**
 * The ids of requests, for all kinds of actor. An id that a program has chosen stands for one event:
 *
 * - It travels and is kept with a digest of its event. A request with the same digest is a repeat, and gets the first outcome.
 *   One with another digest fails as `reused`.
 * - It is used up once the machine has taken a step for the event, has refused it, or has ignored it. A step that crashes and
 *   is undone leaves the id free, and so does a request that never reaches the machine.
 * - It is kept for a time, however many others follow. An actor also keeps its latest ids, however old they are.
 * - Without `identify`, `serve` can tell users apart only by the fields that `authorize` adds. Their digest, the _author_, is
 *   kept behind that of the event. A repeat with another author fails as `reused` too, and `serve` decides what it may learn.
 *   A page's call adds the digest of its place in its lane. Its own further attempts have that too, whatever `authorize` adds.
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
  /** Must match what follows the event's digest in the receipt. Undefined if any author may get the outcome. */
  readonly author?: string | undefined;
  /** Another id under which the request may have its receipt. Hosts only look that up, and never store it. */
  readonly formerId?: string | undefined;
}

/** Keys among the options of a call, which programs can't set. */
export const FORMER_ID: unique symbol = Symbol("formerId");
export const CLIENT_EVENT: unique symbol = Symbol("clientEvent");
export const AUTHOR: unique symbol = Symbol("author");

/** The options of a call that name its id. */
export interface IdOptions {
  readonly id?: string;
  readonly [FORMER_ID]?: string;
  /** From `serve`: the event as its client has sent it, which is what a repeat must match. Null if the client's lane has made the id. */
  readonly [CLIENT_EVENT]?: object | null;
  /** From `serve` without `identify`: what `authorize` has added, whether a receipt must match, and the place of a page's call. */
  readonly [AUTHOR]?: readonly [
    added: object | undefined,
    isCompared: boolean,
    place: object | undefined,
  ];
}

/** Whether a text is empty, or is what a missing value or an object becomes in a header or a template. */
export function isNoId(text: string): boolean {
  return /^(?:|undefined|null|\[object \w+\])$/.test(text);
}

/** @throws {TypeError} If the options have an id that isn't valid. */
export function requestIdOf(
  options: IdOptions | undefined,
  event: object,
  references: References,
): RequestId | undefined {
  const id = options?.id;
  if (id === undefined) return undefined;
  if (typeof id !== "string" || isNoId(id)) {
    throw new TypeError(
      `The id of a request must be a string that names it, but is ${
        typeof id === "string" ? `"${id}"` : String(id)
      }. Pass undefined for a request without an id`,
    );
  }
  const { [CLIENT_EVENT]: compared = event, [FORMER_ID]: formerId } = options!;
  const [added, isCompared, place] = options![AUTHOR] ?? [];
  const author = added
    ? digestOfFields(added, references) +
      (place ? digestOfFields(place, references) : "")
    : "";
  const ids = isCompared ? { id, author } : { id };
  if (compared === null) return ids;
  const digest = digestOfFields(compared, references) + author;
  return { ...ids, digest, ...formerId && { formerId } };
}

function digestOfFields(fields: object, references: References): string {
  const sent = JSON.parse(encodeValue(fields, { references }));
  return digestOf(sortedText(sent)).slice(0, DIGEST_CHARS);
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

/** What tells a request from the one whose id was kept with the digest `first`. Releases up to 0.13.0 have kept no digest. */
export function differenceFrom(
  first: unknown,
  { digest, author }: Pick<RequestId, "digest" | "author">,
): "event" | "author" | undefined {
  if (typeof first !== "string" || first === "") return undefined;
  if (digest && !digest.startsWith(first.slice(0, DIGEST_CHARS))) {
    return "event";
  }
  if (author === undefined) return undefined;
  const fields = author.slice(0, DIGEST_CHARS),
    place = author.slice(DIGEST_CHARS);
  const isOwn = fields === first.slice(DIGEST_CHARS, 2 * DIGEST_CHARS) ||
    place !== "" && place === first.slice(2 * DIGEST_CHARS);
  return isOwn ? undefined : "author";
}

/** Receipts store an error with this message in place of a reply for which there is no room. Its caller gets the code `processed`. */
export const REPLY_NOT_KEPT =
  "The request was processed, but its reply is no longer kept";

/** The same in the lane of a durable actor. */
export const LANE_REPLY_NOT_KEPT =
  "The event was processed, but its reply is no longer kept";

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
