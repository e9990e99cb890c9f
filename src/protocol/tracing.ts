/**
 * What messages and actors need of a tracer. A trace is passed on as text: W3C's `traceparent`, then a space and the
 * `tracestate` if there is one.
 *
 * @module
 */

export interface Span {
  /** Undefined if the program has no provider of tracers. */
  readonly trace: string | undefined;
  /** `failure` is a code or the name of an error. Messages of errors may quote payloads. */
  end(failure?: string): void;
}

/** A `Span`, or a span of the program, which only the tracer can read. */
export type ActiveSpan = object;

export interface SpanOptions {
  readonly kind?: "CLIENT" | "SERVER" | "CONSUMER";
  /** Without a valid one, the span starts a trace. */
  readonly parent: unknown;
  readonly links?: readonly unknown[];
  /** Their names get the prefix `rookery.`. */
  readonly attributes: Readonly<Record<string, string | number | undefined>>;
}

export interface Tracer {
  /** The trace of the active span. */
  current(): string | undefined;
  /** The active span itself, for `within`. */
  active(): ActiveSpan | undefined;
  start(name: string, options: SpanOptions): Span;
  /** Makes a span, or none, the active one for `run` and all that it starts. */
  within<Value>(span: ActiveSpan | string | undefined, run: () => Value): Value;
}

/** Has a tracer once a node has found OpenTelemetry's SDK, which serves the whole process. */
export const tracing: { tracer: Tracer | undefined } = { tracer: undefined };

export function errorName(error: unknown): string {
  return error instanceof Error ? error.name : "Error";
}

/** Runs what has waited, in the trace that was active when it began to wait. */
export function inTrace<Value>(
  trace: string | undefined,
  run: () => Value,
): Value {
  return tracing.tracer ? tracing.tracer.within(trace, run) : run();
}

/** Returns `run` so that it continues the trace that is active now. */
export function inCurrentTrace<Given>(
  run: (given: Given) => void,
): (given: Given) => void {
  const { tracer } = tracing, trace = tracer?.current();
  return tracer ? (given) => tracer.within(trace, () => run(given)) : run;
}

/** Runs what serves many callers, and must not stay in the trace of the one that woke it. */
export function outsideTraces<Value>(run: () => Value): Value {
  return inTrace(undefined, run);
}
