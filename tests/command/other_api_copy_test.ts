import assert from "node:assert/strict";
import { context, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { type ReadableSpan, TracerProvider } from "@opentelemetry/sdk-trace";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { createMachine } from "xstate";

Deno.test("spans and metrics reach what an older copy of OpenTelemetry's API has registered", async () => {
  const spans: ReadableSpan[] = [], histograms: string[] = [];
  const provider = new TracerProvider({
    spanProcessors: [{
      onStart: (span) => void spans.push(span),
      onEnd: () => {},
      forceFlush: () => Promise.resolve(),
      shutdown: () => Promise.resolve(),
    }],
  });
  const contexts = new AsyncLocalStorageContextManager().enable();
  const meter = {
    createHistogram: (name: string) => (histograms.push(name), { record() {} }),
    createObservableCounter() {},
    createObservableGauge() {},
    addBatchObservableCallback() {},
    removeBatchObservableCallback() {},
  };
  // As version 1.7.0 registers them.
  Reflect.set(globalThis, Symbol.for("opentelemetry.js.api.1"), {
    version: "1.7.0",
    trace: provider,
    context: contexts,
    metrics: { getMeter: () => meter },
  });
  assert.equal(trace.getTracer("test").startSpan("x").isRecording(), false);

  await using node = await startNode({
    topologies: {},
    durable: { store: new MemoryStore() },
  });
  node.host("door", createMachine({ on: { knock: { actions: () => {} } } }));
  const request = provider.getTracer("test").startSpan("request");
  await contexts.with(
    trace.setSpan(context.active(), request),
    () => node.actor("door", "1").ask({ type: "knock" }),
  );
  assert.deepEqual(
    spans.filter((span) =>
      span.spanContext().traceId === request.spanContext().traceId
    ).map(({ name }) => name),
    ["request", "ask door", "process door", "append door"],
  );
  assert.ok(histograms.includes("rookery.dial"), String(histograms));
});
