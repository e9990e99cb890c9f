/**
 * Makes errors cheap to keep. The frames of an error refer to the actor that threw it, and so to its context. Its fields may
 * hold a whole request.
 *
 * @module
 */
import { bytesOf } from "./sizes.ts";
import { triggerOf } from "./triggers.ts";

/** What a summary keeps: characters of each text, and causes. */
const charsMax = 2_000, causesMax = 8;

const fields = ["name", "message", "stack", "code", "status", "cause"];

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

/** An object becomes an error with only its `fields`. Text stays text. */
export function summaryOf(thrown: unknown, depth = 0): unknown {
  if (typeof thrown === "string") return shortened(thrown);
  if (Object(thrown) !== thrown) return thrown;
  const summary = new Error();
  releaseOwnFrames(summary);
  summary.stack = "";
  for (const key of fields) {
    try {
      const value = Object(thrown)[key];
      if (value === undefined || depth > causesMax) continue;
      Reflect.set(summary, key, summaryOf(value, depth + 1));
    } catch {
      // A getter can throw.
    }
  }
  return summary;
}

function shortened(text: string): string {
  if (text.length <= charsMax) return text;
  // `join` copies the slices, which would keep the whole text alive.
  return [text.slice(0, charsMax / 2), text.slice(-charsMax / 2)].join("…");
}
