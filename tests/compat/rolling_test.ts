/**
 * A node of 0.14.0 beside today's, as in a rolling upgrade. Delete this file when nodes refuse that release.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import * as today from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromCallback } from "xstate";
import { slowHost } from "../support/slow_host.ts";
import { needsRelease, releaseFolder } from "./checkout.ts";

const release = "7d404f7f", patient = { timeoutMs: 60_000 };

Deno.test("a batch that was answered in part can end on a node of 0.14.0", {
  ignore: needsRelease(release),
}, async () => {
  const old = await import(
    pathToFileURL(`${releaseFolder(release)}/mod.ts`).href
  );
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const settings = { distribution: { cookie: "test" }, warnings: false };
  const startHost = async ({ startNode, reply }: typeof today, at: string) => {
    const { world, compute } = slowHost(sim, at, 0, true);
    const node: any = await sim.settle(
      startNode({ ...settings, durable: { store } }, world),
    );
    const add = assign(({ context }: any) => {
      compute(10);
      return { n: context.n + 1 };
    });
    const machine = createMachine({
      context: { n: 0 },
      on: { add: { actions: [add, reply(({ context }: any) => context.n)] } },
      initial: "held",
      states: {
        // Work keeps the actor with its first host, so the other passes its calls on.
        held: { invoke: { src: fromCallback(() => {}) }, on: { end: "free" } },
        free: {},
      },
    } as any);
    node.host("counter", machine);
    return node;
  };
  const node = await startHost(today, "10.0.0.1");
  const counters = [..."abcdef"].map((key) => node.actor("counter", key));
  await sim.settle(Promise.all(counters.map((it) => it.create(undefined))));
  await startHost(old, "10.0.0.2");
  await sim.advanceAsync(5_000);

  for (const counter of counters) {
    const add = () => counter.ask({ type: "add" }, patient);
    const first = Array.from({ length: 10 }, add);
    const end = counter.ask({ type: "end" }, patient);
    const later = Array.from({ length: 30 }, add);
    const [, ...answers] = await sim.settle(
      Promise.all([end, ...first, ...later]),
    );
    assert.deepEqual(answers, Array.from({ length: 40 }, (_, n) => n + 1));
    const { context } = await sim.settle<any>(counter.snapshot(patient));
    assert.equal(context.n, 40);
  }
});

Deno.test(
  "a host of 0.14.0 survives the check for another store, which refuses",
  {
    ignore: needsRelease(release),
  },
  async () => {
    const old = await import(
      pathToFileURL(`${releaseFolder(release)}/mod.ts`).href
    );
    const sim = simulation({ seed: 1 });
    const start = ({ startNode }: typeof today, at: string): Promise<any> =>
      sim.settle(startNode({
        distribution: { cookie: "test" },
        warnings: false,
        durable: { store: new MemoryStore() },
      }, slowHost(sim, at, 0, true).world));
    const host = await start(old, "10.0.0.1"), crashes: unknown[] = [];
    host.host("counter", createMachine({ on: { add: {} } }));
    host.events.subscribe((event: any) => {
      if (event.type === "actor_crashed") crashes.push(event);
    });
    const node = await start(today, "10.0.0.2");
    await sim.advanceAsync(5_000);

    const counter = node.actor("counter", "a"), refusal = /use another store/;
    await assert.rejects(sim.settle(counter.enqueue({ type: "add" })), refusal);
    await assert.rejects(sim.settle(node.count("counter")), refusal);
    assert.deepEqual(crashes, []);
  },
);
