/**
 * Carries a trace through an inbox: as `@`, the trace and a line break before the event.
 *
 * @module
 */
import { tracing } from "../../protocol/tracing.ts";

/** Adds the active trace, if there is one. */
export function withTrace(body: string): string {
  const trace = tracing.tracer?.current();
  return trace === undefined ? body : `@${trace}\n${body}`;
}

export function splitTrace(
  text: string,
): { readonly body: string; readonly trace?: string } {
  if (!text.startsWith("@")) return { body: text };
  const end = text.indexOf("\n");
  return { body: text.slice(end + 1), trace: text.slice(1, end) };
}
