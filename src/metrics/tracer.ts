/**
 * Records the spans of messages and actors with OpenTelemetry.
 *
 * @module
 */
import {
  type Context,
  context,
  type ContextManager,
  createTraceState,
  isSpanContextValid,
  ROOT_CONTEXT,
  type SpanContext,
  SpanKind,
  SpanStatusCode,
  trace,
  type Tracer as ApiTracer,
} from "@opentelemetry/api";
import type { Span, Tracer } from "../protocol/tracing.ts";
import { registered } from "./registered.ts";

const tracePattern = /^00-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})(?: (.*))?$/;

interface OwnSpan extends Span {
  /** Has the span itself, so that programs can add attributes to it. */
  readonly context: Context;
}

export const tracer: Tracer = {
  current: () => textOf(trace.getSpanContext(contexts().active())),
  active(): Pick<OwnSpan, "context"> | undefined {
    const span = trace.getSpan(contexts().active());
    return span && { context: trace.setSpan(ROOT_CONTEXT, span) };
  },
  start(name, { kind, parent, links = [], attributes }): OwnSpan {
    const span = apiTracer().startSpan(name, {
      kind: SpanKind[kind ?? "INTERNAL"],
      links: links.flatMap((link) => parsed(link) ?? []).map((context) => ({
        context,
      })),
      attributes: Object.fromEntries(
        Object.entries(attributes).flatMap(([key, value]) =>
          value === undefined ? [] : [[`rookery.${key}`, value]]
        ),
      ),
    }, contextOf(parent));
    return {
      trace: textOf(span.spanContext()),
      context: trace.setSpan(ROOT_CONTEXT, span),
      end(failure): void {
        if (!span.isRecording()) return;
        if (failure !== undefined) {
          span.setAttribute("error.type", failure);
          span.setStatus({ code: SpanStatusCode.ERROR });
        }
        span.end();
      },
    };
  },
  within: (span, run) =>
    contexts().with(
      typeof span === "object" ? (span as OwnSpan).context : contextOf(span),
      run,
    ),
};

/** Does nothing if the program has registered no provider. */
export function apiTracer(): ApiTracer {
  return (registered()?.trace ?? trace).getTracer("rookery");
}

function contexts(): Pick<ContextManager, "active" | "with"> {
  return registered()?.context ?? context;
}

function contextOf(text: unknown): Context {
  const parent = parsed(text);
  return parent ? trace.setSpanContext(ROOT_CONTEXT, parent) : ROOT_CONTEXT;
}

function textOf(span: SpanContext | undefined): string | undefined {
  if (!span || !isSpanContextValid(span)) return undefined;
  const flags = span.traceFlags.toString(16).padStart(2, "0");
  // Inboxes end a trace with a line break, and databases refuse some other characters.
  const state = span.traceState?.serialize().replace(/[^ -~]/g, "");
  return `00-${span.traceId}-${span.spanId}-${flags}${
    state ? ` ${state}` : ""
  }`;
}

function parsed(text: unknown): SpanContext | undefined {
  const match = typeof text === "string" && tracePattern.exec(text);
  if (!match) return undefined;
  const [, traceId = "", spanId = "", flags = "", state] = match;
  return {
    traceId,
    spanId,
    traceFlags: parseInt(flags, 16),
    isRemote: true,
    ...(state && { traceState: createTraceState(state) }),
  };
}
