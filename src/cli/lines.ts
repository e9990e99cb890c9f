/**
 * Lines of input and output, for commands in a pipeline.
 *
 * @module
 */
import { fstatSync } from "node:fs";
import process from "node:process";
import { UsageError } from "./options/secret.ts";

/** Twice the largest body of a request. */
const lineCharsMax = 2 * 1_048_576;

const closed = new AbortController();

/** Aborted once `printLine` finds that its reader has gone. `console.log` ignores that. */
export const outputClosed: AbortSignal = closed.signal;

/** Resolves once the line is written, or has no reader. */
export function printLine(line: string): Promise<void> {
  const { stdout } = process;
  if (outputClosed.aborted) return Promise.resolve();
  if (!stdout.listeners("error").includes(onError)) stdout.on("error", onError);
  return new Promise((resolve) => stdout.write(`${line}\n`, () => resolve()));
}

function onError(error: { readonly code?: string }): void {
  // Windows reports EOF, and a socket ECONNRESET.
  if (!["EPIPE", "EOF", "ECONNRESET"].includes(error.code ?? "")) throw error;
  closed.abort();
}

/** Unlike `node:readline`, this doesn't split at U+2028, which JSON strings may contain. */
export async function* inputLines(): AsyncGenerator<string, void, void> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of process.stdin) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop()!;
    yield* lines;
    if (rest.length <= lineCharsMax) continue;
    throw new UsageError(
      `Cannot read standard input: a line has more than ${lineCharsMax} characters`,
    );
  }
  yield rest + decoder.decode();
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
