/**
 * Reads a request's body as JSON, whatever its content type: clients of gossiperl misspell that header.
 *
 * @module
 */
import { jsonFaultPlace } from "../../protocol/general/reason.ts";
import { readBytes } from "../../wire/bytes.ts";
import { Problem } from "./problem.ts";

/** In bytes, for routes that take a few short values. */
export const smallBodyBytesMax = 16_384;

/** In bytes, for settings, a digest, or a request to an actor. */
export const largeBodyBytesMax = 1_048_576;

/**
 * @param onRounded Called if parsing changes an integer.
 * @throws {Problem} 413 if it is too large, 400 if it isn't JSON. The error doesn't include the parser's message, which
 * quotes the text and could reveal a key.
 */
export async function readJson(
  request: Pick<Request, "headers" | "body">,
  bytesMax: number,
  onRounded?: () => void,
): Promise<unknown> {
  const text = await readText(request, bytesMax);
  const value = parsed(text);
  if (onRounded && hasRoundedInteger(text)) onRounded();
  return value;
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

function hasRoundedInteger(json: string): boolean {
  // Integers of up to 15 digits are exact.
  if (!/\d{16}/.test(json)) return false;
  const withoutStrings = json.replace(/\\./g, "").replace(/"[^"]*"/g, "");
  const integers = withoutStrings.match(/(?<![\d.])\d{16,}(?![\d.e])/gi) ?? [];
  return integers.some((written) => {
    const digits = Number(written).toExponential().replace(/\.|e.*/g, "");
    return digits.padEnd(written.length, "0") !== written;
  });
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
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw new Problem(400, "The body is not UTF-8");
  }
}
