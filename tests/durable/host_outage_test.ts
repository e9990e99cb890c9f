import assert from "node:assert/strict";
import { type ActorError, type NodeSettings, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine, emit } from "xstate";
import { connecting } from "../support/sim_distribution.ts";

const alarm = createMachine({
  initial: "armed",
  states: {
    armed: { on: { opened: "ringing" } },
    ringing: { entry: emit({ type: "rang" }) },
  },
});

Deno.test("subscribers and listeners outlast an outage of the host, unless they ask for errors or never found it", async () => {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const start = (address: string, more?: NodeSettings) =>
    sim.settle(
      startNode(
        { ...connecting(), name: `n@${address}`, ...more },
        sim.host(address),
      ),
    );
  const startHub = async () => {
    const node = await start("10.0.0.1", { durable: { store } });
    node.host("alarm", alarm);
    await sim.advanceAsync(15_000);
    return node;
  };
  const siren = await start("10.0.0.2"), hub = await startHub();
  const actor = siren.actor("alarm", "main"),
    seen: unknown[] = [],
    errors: string[] = [];
  const error = (thrown: unknown) => errors.push((thrown as ActorError).code);
  siren.events.subscribe(({ type }) =>
    type === "listener_failed" && errors.push(type)
  );
  actor.subscribe(({ value }) => seen.push(value));
  actor.on("rang", ({ type }) => seen.push(type), { onMissed: () => {} });
  actor.subscribe({ error });
  actor.on("rang", () => {}, { onError: error });
  await sim.advanceAsync(1_000);
  await sim.settle(hub.stop());
  await sim.advanceAsync(60_000);
  actor.subscribe(() => seen.push("late"));
  await sim.advanceAsync(120_000);
  await startHub();
  await sim.settle(actor.ask({ type: "opened" }));
  await sim.advanceAsync(5_000);
  assert.deepEqual(new Set(seen), new Set(["armed", "rang", "ringing"]));
  assert.deepEqual(errors, ["noproc", "noproc", "listener_failed"]);
});
