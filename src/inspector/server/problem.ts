/**
 * Error responses as problem documents (RFC 9457), and reading of small JSON bodies.
 *
 * @module
 */
import {
  problemDocument,
  problemType,
} from "../../protocol/problem_document.ts";
import { hasRoundedInteger } from "../../protocol/general/rounding.ts";
import { readBytes } from "../../wire/bytes.ts";
import { documentText } from "../../wire/text.ts";

/** In bytes, for options or a login. */
const bodyBytesMax = 4_096;

export function problem(
  status: number,
  detail: string,
  headers: Readonly<Record<string, string>> = {},
): Response {
  return new Response(JSON.stringify(problemDocument(status, detail)), {
    status,
    headers: {
      ...headers,
      "content-type": problemType,
      "cache-control": "no-store",
    },
  });
}

/** Parses a request's body as a JSON object. Returns an error response if it is invalid. */
export async function objectOf(
  { body }: Request,
  bytesMax: number = bodyBytesMax,
): Promise<object | Response> {
  try {
    const bytes = await readBytes(body, bytesMax);
    if (!bytes) {
      return problem(413, `The body is larger than ${bytesMax} bytes`);
    }
    const text = documentText(bytes);
    if (text === undefined) return problem(400, "The body is not UTF-8");
    const value = JSON.parse(text);
    if (hasRoundedInteger(text)) {
      return problem(
        400,
        "The body has an integer that JavaScript can't hold exactly. Send it as a string",
      );
    }
    if (typeof value === "object" && value !== null) return value;
  } catch {
    // Not JSON, or the connection ended early.
  }
  return problem(400, "The body is not a JSON object");
}
