/**
 * Makes errors cheap to keep. The frames of an error refer to the actor that threw it, and so to its context. Its fields may
 * hold a whole request.
 *
 * @module
 */
import { bytesOf } from "./sizes.ts";
import { textIn, triggerOf } from "./triggers.ts";

/** What a summary keeps: characters of each text, and causes. */
const charsMax = 2_000, causesMax = 8;

/** Reduces the frames of all errors in `thrown` to their text. Returns the size of what is left, in bytes. */
export function releaseFrames(thrown: unknown): number {
  const parts = new Set<object>();
  let bytes = bytesOf(thrown, parts);
  for (const part of parts) {
    bytes += bytesOf(triggerOf(part)?.original, parts);
    try {
      if (part instanceof Error) releaseOwnFrames(part);
    } catch {
      // It is frozen.
    }
  }
  return bytes;
}

function releaseOwnFrames(error: Error): void {
  const { stack } = error;
  const property = Object.getOwnPropertyDescriptor(error, "stack");
  if (stack === undefined || !property) return;
  // Captures no frames, since that function isn't running. Deno drops the earlier ones when `stack` is read.
  Error.captureStackTrace(error, () => {});
  if (error.stack !== stack) error.stack = stack;
  // Some programs make it enumerable, for logs in JSON.
  Object.defineProperty(error, "stack", property);
}

/** An error with only the name, message, stack and causes of `thrown`. */
export function summaryOf(thrown: unknown, causesLeft = causesMax): Error {
  const text = typeof thrown === "string" ? thrown : textIn(thrown, "message");
  const summary = new Error(shortened(text));
  releaseOwnFrames(summary);
  summary.name = shortened(textIn(thrown, "name")) || "Error";
  summary.stack = shortened(textIn(thrown, "stack"));
  const cause = Object.getOwnPropertyDescriptor(Object(thrown), "cause")?.value;
  if (cause !== undefined && causesLeft > 0) {
    summary.cause = summaryOf(cause, causesLeft - 1);
  }
  return summary;
}

function shortened(text: string): string {
  if (text.length <= charsMax) return text;
  // `join` copies the slices, which would keep the whole text alive.
  return [text.slice(0, charsMax / 2), text.slice(-charsMax / 2)].join("…");
}
