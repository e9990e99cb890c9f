/**
 * Reads a request's body as JSON, whatever its content type: clients of gossiperl misspell that header.
 *
 * @module
 */
import * as v from "valibot";
import { jsonFaultPlace } from "./general/reason.ts";
import { hasRoundedInteger } from "./general/rounding.ts";
import { Problem } from "./problem_document.ts";
import { readBytes } from "../wire/bytes.ts";
import { documentText } from "../wire/text.ts";

/** In bytes, for options or a login. Clients are not authenticated yet, so all their requests together must need little memory. */
export const tinyBodyBytesMax = 4_096;

/** In bytes, for routes that take a few short values. */
export const smallBodyBytesMax = 16_384;

/** In bytes, for settings, a digest, or a request to an actor. */
export const largeBodyBytesMax = 1_048_576;

/**
 * @throws {Problem} 413 if it is too large, 400 if it isn't JSON or parsing changes an integer. The error doesn't include
 * the parser's message, which quotes the text and could reveal a key.
 */
export async function readJson(
  request: Pick<Request, "headers" | "body">,
  bytesMax: number,
): Promise<unknown> {
  const text = await readText(request, bytesMax);
  const value = parsed(text);
  if (!hasRoundedInteger(text)) return value;
  throw new Problem(
    400,
    "The body has an integer that JavaScript can't hold exactly. Send it as a string",
  );
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Problem(
      400,
      `The body is not valid JSON${jsonFaultPlace(error)}`,
    );
  }
}

async function readText(
  { headers, body }: Pick<Request, "headers" | "body">,
  bytesMax: number,
): Promise<string> {
  const announced = Number(headers.get("content-length") ?? 0);
  const bytes = announced > bytesMax
    ? undefined
    : await readBytes(body, bytesMax).catch(() => {
      throw new Problem(400, "The body ended too early");
    });
  if (!bytes) {
    throw new Problem(413, `The body is larger than ${bytesMax} bytes`);
  }
  const text = documentText(bytes);
  if (text === undefined) throw new Problem(400, "The body is not UTF-8");
  return text;
}

/**
 * Reads a body of this shape. The error doesn't quote it, since it may have a password.
 *
 * @throws {Problem} 400 with the text `invalid`, or as {@linkcode readJson} does.
 */
export async function readValid<Value>(
  request: Request,
  schema: v.GenericSchema<unknown, Value>,
  invalid: string,
  bytesMax: number = tinyBodyBytesMax,
): Promise<Value> {
  const parsed = v.safeParse(schema, await readJson(request, bytesMax));
  if (parsed.success) return parsed.output;
  throw new Problem(400, invalid);
}
