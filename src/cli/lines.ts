/**
 * Lines of input, for commands in a pipeline.
 *
 * @module
 */
import { fstatSync } from "node:fs";
import process from "node:process";
import { concat } from "../wire/bytes.ts";
import { decoderFor } from "./json_input.ts";
import { UsageError } from "./options/secret.ts";

/** Twice the largest body of a request. */
const lineCharsMax = 2 * 1_048_576;

/** Unlike `node:readline`, this doesn't split at U+2028, which JSON strings may contain. */
export async function* inputLines(
  input: AsyncIterable<Uint8Array> = process.stdin,
): AsyncGenerator<string, void, void> {
  let rest = "";
  for await (const text of decoded(input)) {
    const lines = (rest + text).split("\n");
    rest = lines.pop()!;
    yield* lines;
    if (rest.length <= lineCharsMax) continue;
    throw new UsageError(
      `Cannot read standard input: a line has more than ${lineCharsMax} characters`,
    );
  }
  yield rest;
}

async function* decoded(
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<string, void, void> {
  let decoder: TextDecoder | undefined;
  let unread: Uint8Array = new Uint8Array();
  for await (const chunk of input) {
    unread = concat(unread, chunk);
    // The first two bytes tell the encoding.
    if (!decoder && unread.length < 2) continue;
    decoder ??= decoderFor(unread, "standard input");
    yield decoder.decode(unread, { stream: true });
    unread = new Uint8Array();
  }
  yield (decoder ?? new TextDecoder()).decode(unread);
}

/** Reads nothing, because the input may belong to a loop around the command. */
export function hasPipedInput(): boolean {
  try {
    const input = fstatSync(0);
    return input.isFIFO() || input.isFile() && input.size > 0;
  } catch {
    return false; // it is closed, or a console on Windows
  }
}
