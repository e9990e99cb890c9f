import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as pause } from "node:timers/promises";
import { context, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { type ReadableSpan, TracerProvider } from "@opentelemetry/sdk-trace";
import { postpone, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { pool, supervisor } from "rookery/otp";
import {
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  sendTo,
  setup,
} from "xstate";
import { eventually } from "../support/eventually.ts";
import { Replicas } from "../durable/replicas.ts";
import {
  clusterSettings,
  patiently,
  root,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import { hostOrders } from "../support/stuck_orders.ts";

const spans: ReadableSpan[] = [];
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
trace.setGlobalTracerProvider(
  new TracerProvider({
    spanProcessors: [{
      onStart: (span) => void spans.push(span),
      onEnd: () => {},
      forceFlush: () => Promise.resolve(),
      shutdown: () => Promise.resolve(),
    }],
  }),
);
const tracer = trace.getTracer("test");

function spanWith(id: string | undefined): ReadableSpan | undefined {
  return spans.find((span) => span.spanContext().spanId === id);
}

/** The names from the root of its trace on. `~` stands for a link. */
function pathOf(span: ReadableSpan): string {
  const parent = spanWith(span.parentSpanContext?.spanId),
    cause = spanWith(span.links[0]?.context.spanId);
  return parent
    ? `${pathOf(parent)} > ${span.name}`
    : cause
    ? `${pathOf(cause)} ~ ${span.name}`
    : span.name;
}

Deno.test("one trace follows an HTTP request to another node, its append, its work and other actors", async () => {
  spans.length = 0;
  const settings = clusterSettings();
  await using web = await startInspectedNode(settings);
  await using host = await startNode({
    ...settings,
    name: "host@127.0.0.1",
    topologies: {},
    durable: { store: new MemoryStore() },
  });
  await host.connect(web.node.name);
  web.node.spawn(
    "bank",
    createMachine({
      on: { book: { actions: () => tracer.startSpan("booking").end() } },
    }),
  );
  host.host(
    "mail",
    createMachine({
      initial: "idle",
      states: {
        idle: { on: { post: "sent" } },
        sent: {
          type: "final",
          entry: () => tracer.startSpan("action").end(),
        },
      },
    }),
  );
  const charge = fromPromise(async () => {
    await new Promise((resolve) => setTimeout(resolve));
    await host.actor("bank").ask({ type: "book", card: "secret" });
  });
  host.host(
    "order",
    setup({ actors: { charge } }).createMachine({
      context: ({ input }) => ({ key: String(input) }),
      initial: "open",
      states: {
        open: { on: { pay: "paying" } },
        paying: { invoke: { src: "charge", onDone: "paid" } },
        paid: {
          entry: sendTo(({ context }) => host.actor("mail", context.key).ref, {
            type: "post",
            text: "secret",
          }),
        },
      },
    }),
    { input: (key) => key },
  );
  const traceIds = ["a", "b", "c"].map((digit) => digit.repeat(32));
  await Promise.all(traceIds.map(async (id, at) => {
    const response = await fetch(
      `${web.address}v1/actors/order/ask?key=${at}`,
      {
        method: "POST",
        headers: {
          authorization: `Basic ${btoa(`${root.username}:${root.password}`)}`,
          "content-type": "application/json",
          // The last one isn't sampled.
          traceparent: `00-${id}-${"1".repeat(16)}-0${Number(at < 2)}`,
          tracestate: "vendor=1",
        },
        body: JSON.stringify({ type: "pay", card: "secret" }),
      },
    );
    assert.equal(response.status, 200, await response.text());
    await host.actor("mail", `${at}`).result({ timeoutMs: 30_000 });
  }));
  const step = "ask order > process order",
    work = `${step} > work charge`,
    mail = `${work} > process order > process mail`;
  const expected = [
    "ask order",
    step,
    `${step} > append order`,
    work,
    `${work} > ask`,
    `${work} > ask > process`,
    `${work} > ask > process > booking`,
    `${work} > process order`,
    `${work} > process order > append order`,
    mail,
    `${mail} > action`,
    `${mail} > append mail`,
  ];
  const own = spans.filter(({ name }) => name !== "connect");
  assert.deepEqual(
    traceIds.map((id) =>
      own.filter((span) => span.spanContext().traceId === id).map(pathOf).sort()
    ),
    [expected, expected, []],
  );
  assert.equal(own.length, 2 * expected.length);
  assert(
    own.every((span) =>
      span.ended && span.spanContext().traceState?.get("vendor") === "1"
    ),
  );
  assert.doesNotMatch(
    JSON.stringify(own.map(({ attributes, events }) => [attributes, events])),
    /secret/,
  );
});

Deno.test("on another node, timers and recoveries link to their cause, and attempts stay in its trace", async () => {
  spans.length = 0;
  await using replicas = new Replicas();
  const { sim } = replicas,
    first = await replicas.start(),
    second = await replicas.start();
  const egg = createMachine({
    initial: "raw",
    states: { raw: { after: { 20_000: "hard" } }, hard: {} },
  });
  hostOrders(first);
  first.host("egg", egg);
  await sim.settle(
    tracer.startActiveSpan(
      "boil",
      () => first.actor("egg", "1").create(undefined),
    ),
  );
  await sim.settle(
    tracer.startActiveSpan(
      "pay",
      () => first.actor("order", "1").enqueue({ type: "pay" }),
    ),
  );
  tracer.startActiveSpan(
    "print",
    () => first.actor("order", "2").send({ type: "print" }),
  );
  await sim.advanceAsync(5_000);
  replicas.kill(first);
  hostOrders(second);
  second.host("egg", egg);
  await sim.advanceAsync(3_600_000);
  replicas.kill(second);
  const later = spans.filter(({ name, attributes }) =>
    attributes["rookery.node"] === second.name && /^(timer|work)/.test(name)
  );
  assert.deepEqual(later.map(pathOf).sort(), [
    "boil > ask egg > process egg ~ timer egg",
    "pay > process order > work charge",
    "print > process order ~ recover order > work print",
  ]);
  assert.deepEqual(later.find(({ name }) => name === "work charge")!.status, {
    code: SpanStatusCode.ERROR,
  });
});

for (const kind of ["spawned", "in memory", "saved"]) {
  Deno.test(`${kind}: a span has the key and the failure of its step, and timers leave the trace`, async () => {
    spans.length = 0;
    await using node = await startNode({
      topologies: {},
      warnings: false,
      durable: { store: new MemoryStore() },
    });
    const ticked = Promise.withResolvers<unknown>();
    const machine = createMachine({
      initial: "idle",
      on: {
        fail: {
          actions: assign(() => {
            throw new RangeError("secret");
          }),
        },
      },
      states: {
        idle: { on: { start: "running" } },
        running: {
          after: {
            1: { actions: () => ticked.resolve(trace.getActiveSpan()) },
          },
        },
      },
    });
    if (kind === "spawned") node.spawn("game", machine);
    else if (kind === "saved") {
      node.host("game", machine, { store: { everyMs: 1_000 } });
    } else node.host("game", machine, { store: false });
    const [type, key] = kind === "spawned" ? [] : ["game", "7"];
    const ask = (type: string) =>
      key
        ? node.actor("game", key).ask({ type }, patiently)
        : node.actor("game").ask({ type }, patiently);
    await assert.rejects(ask("fail"));
    await ask("start");
    assert.equal(await ticked.promise, undefined);
    const steps = spans.filter(({ name }) => name === "process").map((
      { attributes, status },
    ) => [
      ...["rookery.type", "rookery.key", "error.type"].map((name) =>
        attributes[name]
      ),
      status.code,
    ]);
    assert.deepEqual(steps, [
      [type, key, "RangeError", SpanStatusCode.ERROR],
      [type, key, undefined, SpanStatusCode.UNSET],
    ]);
  });
}

Deno.test("an automatic restart leaves the trace of the request, and one by hand stays in it", async () => {
  await using node = await startNode({ topologies: {}, warnings: false });
  const traced: boolean[] = [], crash = { type: "crash" };
  const logic = createMachine({
    entry: () => traced.push(trace.getActiveSpan() !== undefined),
    on: { crash: { actions: () => JSON.parse("{") } },
  });
  node.spawn("catalog", logic);
  node.spawn("pool", pool({ logic, restart: "permanent" }));
  node.actor("pool").send({ type: "pool.start", id: "a" });
  traced.length = 0;
  await tracer.startActiveSpan("request", () => {
    node.actor("catalog").send(crash);
    node.actor("pool").send({ type: "pool.send", id: "a", event: crash });
    return node.restart("actors/catalog");
  });
  assert.deepEqual(traced, [false, false, true]);
});

Deno.test("a callback of a saved actor starts in the trace of its request", async () => {
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store: new MemoryStore() },
  });
  let seen: string | undefined;
  const src = fromCallback(() =>
    void (seen = trace.getActiveSpan()?.spanContext().traceId)
  );
  const states = {
    new: { on: { ask: "answering" } },
    answering: { invoke: { src } },
  };
  node.host("chat", createMachine({ initial: "new", states }), {
    store: { everyMs: 100 },
  });
  await tracer.startActiveSpan("request", async (span) => {
    await node.actor("chat", "1").ask({ type: "ask" }, patiently);
    assert.equal(seen, span.spanContext().traceId);
  });
});

for (
  const [kind, options] of Object.entries(
    {
      keyed: { store: false },
      saved: { store: { everyMs: 100 } },
      durable: {},
    } as const,
  )
) {
  Deno.test(`the step of a ${kind} actor's postponed event, and its work, are in the trace of its sender`, async () => {
    const durable = { store: new MemoryStore() };
    await using node = await startNode({
      topologies: {},
      warnings: false,
      durable,
    });
    const seen: string[] = [], senders = new Map<unknown, string>();
    const pay = fromPromise(({ input }) => {
      const id = trace.getActiveSpan()?.spanContext().traceId;
      seen.push(`${input} in the trace of ${senders.get(id)}`);
      return pause(20);
    });
    node.host(
      "seat",
      createMachine({
        initial: "free",
        states: {
          free: { on: { buy: "paying" } },
          paying: {
            on: { buy: postpone },
            invoke: {
              src: pay,
              input: ({ event }) => event.by,
              onDone: "free",
            },
          },
        },
      }),
      options,
    );
    await Promise.all(
      ["ann", "bob"].map((by) =>
        tracer.startActiveSpan(by, (span) => {
          senders.set(span.spanContext().traceId, by);
          return node.actor("seat", "1").ask({ type: "buy", by });
        })
      ),
    );
    await eventually(() => assert.equal(seen.length, 2));
    assert.deepEqual(seen, [
      "ann in the trace of ann",
      "bob in the trace of bob",
    ]);
  });
}

Deno.test("with a tracer, the children of a restarted supervisor still don't restart as their crasher", async () => {
  await using node = await startNode({ topologies: {}, warnings: false });
  const tenant = new AsyncLocalStorage<string>(), starts: unknown[] = [];
  let crash = () => {};
  const logic = createMachine({
    entry: ({ self }) => {
      crash = () => self.send({ type: "crash" });
      starts.push(tenant.getStore());
    },
    on: { crash: { actions: () => JSON.parse("{") } },
  });
  node.spawn(
    "pollers",
    supervisor({
      id: "pollers",
      strategy: "one_for_one",
      intensity: { restarts: 1, withinMs: 600_000 },
      children: [{ id: "poller", logic }],
    }),
  );
  for (const count of [2, 3, 4]) {
    tenant.run("bob", crash);
    await eventually(() => assert.equal(starts.length, count));
  }
  assert.deepEqual(starts, Array(4).fill(undefined));
});
