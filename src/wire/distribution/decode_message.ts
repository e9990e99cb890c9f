/**
 * Decodes messages between connected nodes.
 *
 * @module
 */
import {
  type DecodeLimits,
  type EtfErrorCode,
  withDefaults,
} from "../etf/limits.ts";
import { Tag, VERSION } from "../etf/tags.ts";
import { type Term, Tuple } from "../etf/term.ts";
import { TermDecoder } from "../etf/term_decoder.ts";
import { ByteReader } from "../reader.ts";
import { refuse, type Result } from "../result.ts";
import { controlShapes } from "./control.ts";
import { FrameTag } from "./form.ts";
import type { DistributionMessage } from "./message.ts";

/** Why a message was refused. */
type MessageErrorCode =
  | EtfErrorCode
  /** The frame is not a message, or is a fragment. */
  | "bad_frame"
  /** It refers to an atom cache, which this library doesn't support. */
  | "atom_cache"
  /** The control message is not a tuple with the elements that its operation requires. */
  | "bad_control";

/** Limits for a message; see {@linkcode DecodeLimits}. Compressed terms are refused. */
type MessageLimits = Omit<DecodeLimits, "inflatedBytesMax">;

type Reader = ByteReader<MessageErrorCode>;

/**
 * Decodes the body of a non-empty frame, in either form. Only checks the types of the elements. Messages with unknown
 * operations become `unknown`, and their payload is skipped.
 *
 * If `isOwned`, nothing else uses the memory of `body`, and the message may keep it instead of copying a large binary.
 */
export function decodeMessage(
  body: Uint8Array,
  limits?: MessageLimits,
  isOwned = false,
): Result<DistributionMessage, MessageErrorCode> {
  const all = withDefaults(limits);
  if (body.length > all.bytesMax) return refuse("too_large", all.bytesMax);
  const reader: Reader = new ByteReader(body, 0, isOwned);
  const isPassThrough = readForm(reader);
  // The decoder's error codes are a subset of these.
  const terms = new TermDecoder(reader as ByteReader<EtfErrorCode>, all);
  const message = readMessage(reader, isPassThrough, terms);
  if (!message) reader.fail("bad_control", isPassThrough ? 2 : 3);
  return reader.result(message!);
}

/** Reads the header. Returns whether each term begins with a version byte. */
function readForm(reader: Reader): boolean {
  const tag = reader.u8();
  if (tag === FrameTag.PASS_THROUGH) return true;
  if (tag !== VERSION) reader.fail("bad_frame", 0);
  if (reader.u8() !== FrameTag.HEADER) reader.fail("bad_frame", 1);
  if (reader.u8() !== 0) reader.fail("atom_cache", 2);
  return false;
}

function readMessage(
  reader: Reader,
  isPassThrough: boolean,
  terms: TermDecoder,
  readPayload = readTerm,
): DistributionMessage | undefined {
  const control = readTerm(reader, isPassThrough, terms);
  if (!(control instanceof Tuple)) return undefined;
  const { elements } = control as Tuple;
  const [operation] = elements;
  if (typeof operation !== "number") return undefined;
  const shape = controlShapes.get(operation);
  if (shape === undefined) return { type: "unknown", operation };
  const extra = elements.length - shape.arity;
  if (extra < 0 || extra > 0 && !shape.isOpen) return undefined;
  const payload = shape.hasPayload
    ? readPayload(reader, isPassThrough, terms)
    : null;
  reader.end();
  return shape.meaning(elements, payload);
}

function readTerm(
  reader: Reader,
  isPassThrough: boolean,
  terms: TermDecoder,
): Term {
  const at = reader.offset;
  if (isPassThrough && reader.u8() !== VERSION) reader.fail("bad_version", at);
  return terms.read();
}

/**
 * Decodes the beginning of a message. If the payload is a tuple or a list, it has those of its first two elements that
 * are complete, which tell who waits for an answer. Any other payload is null.
 */
export function decodeBeginning(
  bytes: Uint8Array,
): DistributionMessage | undefined {
  const reader: Reader = new ByteReader(bytes);
  const terms = new TermDecoder(
    reader as ByteReader<EtfErrorCode>,
    withDefaults(),
  );
  const message = readMessage(
    reader,
    readForm(reader),
    terms,
    readFirstElements,
  );
  return reader.error === undefined ? message : undefined;
}

function readFirstElements(outer: Reader, isPassThrough: boolean): Term {
  const reader = new ByteReader<EtfErrorCode>(outer.view(outer.remaining));
  if (isPassThrough) reader.u8();
  const tag = reader.u8();
  if (tag !== Tag.SMALL_TUPLE && tag !== Tag.LIST) return null;
  const count = tag === Tag.LIST ? reader.u32() : reader.u8();
  const terms = new TermDecoder(reader, withDefaults());
  const elements: Term[] = [];
  while (elements.length < Math.min(count, 2)) {
    const element = terms.read();
    if (reader.error !== undefined) break;
    elements.push(element);
  }
  return tag === Tag.LIST ? elements : new Tuple(elements);
}
