/** A slow clock or a slow store of one node must not make another starve or refuse. */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
import { someOf } from "../support/sim_scenario.ts";

function cluster() {
  const sim = simulation({ seed: 1 }), shared = new MemoryStore();
  let count = 0;
  /** Starts a node whose calls of the store take `box.delayMs`. */
  const start = async (connect?: string[]) => {
    const address = `10.0.0.${++count}`, world = sim.host(address);
    const box = { clock: world.clock, delayMs: 0 };
    const store = new Proxy(shared, {
      get(_, name) {
        const value = Reflect.get(shared, name);
        if (typeof value !== "function" || name === "constructor") return value;
        return async (...given: unknown[]) => {
          if (box.delayMs) {
            await new Promise<void>((wake) =>
              world.clock.setTimeout(wake, box.delayMs)
            );
          }
          return value.apply(shared, given);
        };
      },
    });
    const distribution = connect &&
      { distribution: { cookie: "test", connect } };
    const settings = {
      name: `box@${address}`,
      topologies: {},
      warnings: false,
      durable: { store },
      ...distribution,
    };
    return Object.assign(box, {
      node: await sim.settle(startNode(settings, world)),
    });
  };
  return { sim, shared, start };
}

for (const behindMs of someOf("writers that are behind", [3_600_000, 30_000])) {
  Deno.test(`timers and calls go on beside the events of a writer that is ${behindMs} ms behind`, async () => {
    const { sim, start } = cluster(),
      web = await start(),
      worker = await start();
    const counts = { tick: 0, stored: 0, called: 0 };
    worker.node.host(
      "busy",
      createMachine({
        on: {
          stored: { actions: () => counts.stored++ },
          called: { actions: () => counts.called++ },
        },
        initial: "on",
        states: {
          on: {
            after: {
              10: { target: "on", reenter: true, actions: () => counts.tick++ },
            },
          },
        },
      }),
    );
    const actor = worker.node.actor("busy", "1");
    await sim.settle(actor.create());
    worker.delayMs = 1_200;
    web.clock.aheadMs = -behindMs;
    const calls: Promise<unknown>[] = [];
    for (let round = 0; round < 70; round++) {
      if (round === 20) {
        Object.assign(counts, { tick: 0, stored: 0, called: 0 });
      }
      calls.push(
        web.node.actor("busy", "1").enqueue({ type: "stored" }),
        actor.ask({ type: "called" }, { timeoutMs: 60_000 }),
      );
      await sim.advanceAsync(400);
    }
    const { tick, stored, called } = counts;
    worker.delayMs = 0;
    await sim.settle(Promise.all(calls));
    await sim.settle(Promise.all([web.node.stop(), worker.node.stop()]));
    assert.ok(
      tick >= 2 && stored >= 25 && called >= 25,
      `${[tick, stored, called]}`,
    );
  });
}

for (const delayMs of [1_000, 8_000]) {
  Deno.test(`enqueue works while the only host has lost its lease, and its store takes ${delayMs} ms`, async () => {
    const { sim, shared, start } = cluster(), worker = await start([]);
    let arrived = 0;
    worker.node.host(
      "mail",
      createMachine({ on: { send: { actions: () => arrived++ } } }),
    );
    await sim.advanceAsync(2_000);
    worker.delayMs = delayMs;
    for (const { id } of await shared.renewLease("", "")) {
      await shared.endLease(id);
    }
    const web = await start([worker.node.name]);
    await sim.advanceAsync(200);
    await sim.settle(web.node.actor("mail", "1").enqueue({ type: "send" }));
    worker.delayMs = 0;
    await sim.advanceAsync(30_000);
    assert.equal(arrived, 1);
    await sim.settle(Promise.all([web.node.stop(), worker.node.stop()]));
  });
}
