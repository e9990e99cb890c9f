/**
 * A node that stops waits for the work of spawned actors, also if a hosted actor causes that work while the node stops.
 * The work can still call hosted actors. The stop ends soon after it, and at the latest after `drain_ms`.
 * The last host of a type doesn't wait, since it would take new work.
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromPromise, sendTo } from "xstate";
import type { Untyped } from "../durable/workers_cases.ts";
import { scenario } from "../support/sim_scenario.ts";

const kinds = {
  durable: {},
  saved: { store: { everyMs: 60_000 } },
  "in-memory": { store: false },
};

/** Orders charge, and then tell their node's mailer, which sends one mail at a time. `mailMs` may be infinite. */
async function shop(
  seed: number,
  kind: object,
  count: number,
  mailMs: number,
) {
  const sim = simulation({ seed }), store = new MemoryStore();
  const sleep = (ms: number) =>
    new Promise<void>((end) => ms < Infinity && sim.clock.setTimeout(end, ms));
  const told: string[] = [], sent: string[] = [], nodes: Untyped[] = [];
  let lastWorkMs = 0;

  async function start(): Promise<Untyped> {
    const address = `10.0.0.${nodes.length + 1}`;
    const connect = nodes.map(({ name }) => name);
    const node: Untyped = await sim.settle(startNode({
      name: `shop@${address}`,
      topologies: {},
      warnings: false,
      distribution: { cookie: "biscuit", connect },
      durable: { store },
    }, sim.host(address)));
    const mail = fromPromise(async ({ input: key, signal }: Untyped) => {
      await sleep(mailMs);
      if (signal.aborted) return;
      await node.actor("order", key).ask({ type: "mailed" });
      sent.push(key);
      lastWorkMs = sim.clock.nowMs();
    });
    const mailer = node.spawn(
      `mailer${nodes.push(node)}`,
      createMachine({
        context: { keys: [] },
        initial: "idle",
        on: {
          mail: {
            actions: assign(({ context, event }: Untyped) => {
              told.push(event.key);
              return { keys: [...context.keys, event.key] };
            }),
          },
        },
        states: {
          idle: {
            always: {
              guard: ({ context }: Untyped) => context.keys.length > 0,
              target: "sending",
            },
          },
          sending: {
            invoke: {
              src: mail,
              input: ({ context }: Untyped) => context.keys[0],
              onDone: {
                target: "idle",
                actions: assign(({ context }: Untyped) => (
                  { keys: context.keys.slice(1) }
                )),
              },
            },
          },
        },
      } as Untyped),
    );
    const order = createMachine({
      initial: "new",
      states: {
        new: { on: { pay: "charging" } },
        charging: {
          invoke: {
            src: fromPromise(({ input }: Untyped) =>
              sleep(input.ms).then(() => input.key)
            ),
            input: ({ event }: Untyped) => ({ ...event }),
            onDone: {
              target: "paid",
              actions: sendTo(
                () => mailer.ref,
                ({ event }: Untyped) => ({ type: "mail", key: event.output }),
              ),
            },
          },
        },
        paid: { on: { mailed: "mailed" } },
        mailed: {},
      },
    } as Untyped);
    node.host("order", order, kind);
    return node;
  }

  while (nodes.length < count) await start();
  await sim.advanceAsync(3_000);
  return {
    ...{ sim, told, sent, nodes },
    pay: (key: string, ms: number) =>
      sim.settle(nodes[0].actor("order", key).ask({ type: "pay", key, ms })),
    lastWorkMs: () => lastWorkMs,
    stop: (node: Untyped) => sim.settle(node.stop()),
  };
}

for (const [name, kind] of Object.entries(kinds)) {
  scenario(
    `a stop waits for the work that ${name} actors give to a spawned one`,
    async (seed) => {
      const { random } = simulation({ seed }).host("10.0.1.1");
      const below = (count: number) => Math.floor(random.next() * count);
      const count = 2 + below(2);
      const it = await shop(seed, kind, count, 1 + below(500));
      const keys = Array.from({ length: 1 + below(5) }, (_, at) => `o${at}`);
      for (const key of keys) await it.pay(key, 200 + below(1_500));
      const sinceMs = it.sim.clock.nowMs();
      await it.stop(it.nodes.shift());
      assert.ok(
        it.sim.clock.nowMs() - Math.max(sinceMs, it.lastWorkMs()) < 500,
      );
      await it.sim.advanceAsync(5_000);
      assert.deepEqual(it.told.toSorted(), keys);
      assert.deepEqual(it.sent.toSorted(), keys);
      for (const node of it.nodes) await it.stop(node);
    },
    { count: 32 },
  );
}

/** How long the first node takes to stop, while orders charge for 1 s. */
async function stopMs(it: Awaited<ReturnType<typeof shop>>): Promise<number> {
  for (const key of "abcdef") await it.pay(key, 1_000);
  const sinceMs = it.sim.clock.nowMs();
  await it.stop(it.nodes[0]);
  return it.sim.clock.nowMs() - sinceMs;
}

Deno.test("work that begins during a stop leaves a tenth of drain_ms for the last events", async () => {
  const ms = await stopMs(await shop(1, kinds.durable, 2, Infinity));
  assert.ok(ms >= 4_500 && ms < 4_700, `${ms} ms`);
});

for (const [name, kind] of Object.entries(kinds)) {
  Deno.test(`the last host of ${name} actors stops without that wait`, async () => {
    const ms = await stopMs(await shop(1, kind, 1, Infinity));
    assert.ok(ms < 1_200, `${ms} ms`);
  });
}

Deno.test("the wait ends when the node becomes the last host", async () => {
  const it = await shop(1, kinds.durable, 2, Infinity);
  it.sim.clock.setTimeout(() => void it.nodes[1].stop(), 2_000);
  const ms = await stopMs(it);
  assert.ok(ms > 1_500 && ms < 3_500, `${ms} ms`);
  await it.stop(it.nodes[1]);
});

Deno.test("a poller that reports to another node doesn't hold a stop", async () => {
  const it = await shop(1, kinds.durable, 2, 0), [node] = it.nodes;
  const src = fromPromise(() =>
    new Promise<void>((end) => it.sim.clock.setTimeout(end, 100))
  );
  const actions = () => node.actor("mailer2").send({ type: "polled" });
  node.spawn(
    "poller",
    createMachine({
      initial: "pausing",
      states: {
        pausing: { after: { 20: "polling" } },
        polling: { invoke: { src, onDone: { target: "pausing", actions } } },
      },
    }),
  );
  const ms = await stopMs(it);
  assert.ok(ms < 1_500, `${ms} ms`);
  await it.stop(it.nodes[1]);
});

Deno.test("without late work, an unreachable recipient doesn't hold a stop", async () => {
  const it = await shop(1, kinds.durable, 3, 0), [node] = it.nodes;
  const src = fromPromise(() =>
    new Promise<void>((end) => it.sim.clock.setTimeout(end, 500))
  );
  const actions = () => node.actor("mailer3").send({ type: "paid" });
  const payment = createMachine({ invoke: { src, onDone: { actions } } });
  for (const host of it.nodes.slice(0, 2)) host.host("payment", payment);
  await it.sim.advanceAsync(3_000);
  for (const key of "abcdef") {
    await it.sim.settle(node.actor("payment", key).create());
  }
  it.sim.clock.setTimeout(() => it.sim.network.partition([["10.0.0.3"]]), 100);
  const sinceMs = it.sim.clock.nowMs();
  await it.stop(node);
  const ms = it.sim.clock.nowMs() - sinceMs;
  assert.ok(ms > 300 && ms < 3_000, `${ms} ms`);
  for (const other of it.nodes.slice(1)) await it.stop(other);
});
