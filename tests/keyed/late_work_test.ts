/**
 * A node that stops waits for the work of spawned actors, also if a hosted actor causes that work while the node stops.
 * The work can still call hosted actors, and keys are handed over, awaited and saved meanwhile. The stop ends soon after
 * the last work, and at the latest after `drain_ms`.
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromPromise, sendTo } from "xstate";
import { keysUpTo } from "../durable/fleet.ts";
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
  settings = {},
) {
  const sim = simulation({ seed }), store = new MemoryStore();
  const sleep = (ms: number) =>
    new Promise<void>((end) => ms < Infinity && sim.clock.setTimeout(end, ms));
  const told: string[] = [], sent: string[] = [], nodes: Untyped[] = [];
  const shipped: string[] = [];
  let sentAtMs = 0;

  async function start(): Promise<Untyped> {
    const address = `10.0.0.${nodes.length + 1}`;
    const connect = nodes.map(({ name }) => name);
    const node: Untyped = await sim.settle(startNode({
      name: `shop@${address}`,
      topologies: {},
      warnings: false,
      distribution: { cookie: "biscuit", connect },
      durable: { store },
      ...settings,
    }, sim.host(address)));
    const mail = fromPromise(async ({ input: key, signal }: Untyped) => {
      await sleep(mailMs);
      if (signal.aborted) return;
      await node.actor("order", key).ask({ type: "mailed" });
      sent.push(key);
      sentAtMs = sim.clock.nowMs();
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
        new: { on: { pay: "charging", ship: "shipping", cancel: "cancelled" } },
        cancelled: {},
        shipping: {
          invoke: {
            src: fromPromise(() => sleep(800)),
            onDone: { target: "shipped", actions: () => shipped.push(address) },
          },
        },
        shipped: {},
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
    ...{ sim, store, told, sent, shipped, nodes, start },
    pay: (key: string, ms: number) =>
      sim.settle(nodes[0].actor("order", key).ask({ type: "pay", key, ms })),
    sentAtMs: () => sentAtMs,
    stop: (node: Untyped) => sim.settle(node.stop()),
  };
}

for (const [name, kind] of Object.entries(kinds)) {
  scenario(
    `a stop waits for the work that ${name} actors give to a spawned one`,
    async (seed) => {
      const { random } = simulation({ seed }).host("10.0.1.1");
      const below = (count: number) => Math.floor(random.next() * count);
      const it = await shop(seed, kind, 1 + below(2), 1 + below(500));
      const keys = Array.from({ length: 1 + below(5) }, (_, at) => `o${at}`);
      for (const key of keys) await it.pay(key, 200 + below(1_500));
      for (const node of it.nodes) {
        // Of two hosts that stop together, neither takes calls.
        await it.sim.advanceAsync(20);
        await it.stop(node);
      }
      assert.deepEqual(it.told.toSorted(), keys);
      assert.deepEqual(it.sent.toSorted(), keys);
      assert.ok(it.sim.clock.nowMs() - it.sentAtMs() < 500);
    },
    { count: 32 },
  );

  Deno.test(`work that ${name} actors cause during a stop gets no more than drain_ms`, async () => {
    const it = await shop(1, kind, 1, Infinity);
    await it.pay("a", 1_000);
    const sinceMs = it.sim.clock.nowMs();
    await it.stop(it.nodes.pop());
    const tookMs = it.sim.clock.nowMs() - sinceMs;
    assert.ok(tookMs >= 5_000 && tookMs < 5_200, `${tookMs} ms`);
    if (name === "in-memory") return;
    const order = (await it.start()).actor("order", "a");
    const { value }: Untyped = await it.sim.settle(order.snapshot());
    assert.equal(value, "paid");
    await it.stop(it.nodes[0]);
  });
}

for (const name of ["saved", "in-memory"] as const) {
  Deno.test(`a stop finishes the work that ${name} actors begin while a spawned one is awaited`, async () => {
    const it = await shop(1, kinds[name], 1, 1_000), [node] = it.nodes;
    await it.pay("a", 500);
    const stopped = node.stop();
    await it.sim.advanceAsync(1_200);
    await it.sim.settle(node.actor("order", "b").ask({ type: "ship" }));
    await it.sim.settle(stopped);
    assert.equal(it.shipped.length, 1);
  });

  Deno.test(`a stop finishes the work that a durable actor gives to ${name} ones`, async () => {
    const it = await shop(1, kinds[name], 1, 0), [node] = it.nodes;
    const src = fromPromise(() =>
      new Promise<void>((end) => it.sim.clock.setTimeout(end, 500))
    );
    const actions = () => node.actor("order", "a").send({ type: "ship" });
    node.host(
      "payment",
      createMachine({ invoke: { src, onDone: { actions } } }),
    );
    await it.sim.settle(node.actor("payment", "a").create());
    await it.stop(node);
    assert.equal(it.shipped.length, 1);
  });
}

Deno.test("a host that joins while a spawned actor is awaited gets the keys", async () => {
  const it = await shop(1, kinds["in-memory"], 1, 3_500);
  await it.pay("a", 500);
  const stopped = it.nodes[0].stop();
  await it.sim.advanceAsync(1_000);
  const next = await it.start();
  await it.sim.advanceAsync(1_500);
  const orders = keysUpTo(20).map((key) => next.actor("order", key));
  await it.sim.settle(
    Promise.all(orders.map((order) => order.ask({ type: "cancel" }))),
  );
  await it.sim.settle(stopped);
  for (const order of orders) {
    const { value }: Untyped = await it.sim.settle(order.snapshot());
    assert.equal(value, "cancelled");
  }
  await it.stop(next);
});

Deno.test("changes are saved before a wait that may use up drain_ms", async () => {
  const it = await shop(1, kinds.saved, 1, Infinity, { drain_ms: 5_000 });
  await it.pay("a", 500);
  const stopped = it.nodes[0].stop();
  await it.sim.advanceAsync(1_000);
  const rows = await it.store.list({ type: "order", limit: 1 });
  assert.equal(rows[0]?.value, "paid");
  await it.sim.settle(stopped);
});
