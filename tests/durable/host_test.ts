/** What a replica does with messages that it can't or mustn't process itself. */
import assert from "node:assert/strict";
import { createMachine, fromCallback } from "xstate";
import type { Batch } from "../../src/durable/format/message.ts";
import { type TestNode, World } from "./world.ts";

const machine = createMachine({
  id: "m",
  initial: "idle",
  on: { note: { actions: () => {} } },
  states: {
    idle: { on: { listen: "listening" } },
    listening: { invoke: { src: fromCallback(() => {}) } },
  },
});

let lastNumber = 0;

function batchOf(type: string, more?: Partial<Batch>): Batch {
  const message = { n: ++lastNumber, event: { type }, isRequest: true };
  return { to: "m/1", from: "caller", messages: [message], ...more };
}

/** Two replicas, of which the first holds `m/1`. */
async function setUp() {
  const world = new World();
  const [holder, other] = ["a", "b"].map((name) =>
    world.start(name, [machine])
  ) as [TestNode, TestNode];
  await world.pass(3_000);
  await world.settle(holder.host.receive(batchOf("listen")));
  return { world, holder, other };
}

Deno.test("messages are passed on to the holder, but at most twice", async () => {
  const { world, other } = await setUp();
  const pass = (hops: number) =>
    world.settle(other.host.receive(batchOf("note", { hops })));
  assert.equal((await pass(1))[0]!.type, "snapshot");
  await assert.rejects(pass(2), /Another process runs the actor/);
});

Deno.test("a draining holder has messages repeated until it has handed its actor over", async () => {
  const { world, holder } = await setUp();
  const drained = holder.host.drain();
  await assert.rejects(
    world.settle(holder.host.receive(batchOf("note"))),
    /The actor is being handed over/,
  );
  await world.settle(drained);
  await world.settle(holder.host.receive(batchOf("note")));
  assert.deepEqual(holder.host.loaded, []);
});

Deno.test("a replica has messages repeated that are for a type it lacks, or come after it has closed", async () => {
  const { world, other } = await setUp();
  const receive = (to: string) =>
    world.settle(other.host.receive(batchOf("note", { to })));
  await assert.rejects(receive("unknown/1"), /doesn't host the type/);
  await world.settle(other.host.close());
  await assert.rejects(receive("m/2"), /The node is stopping/);
  await assert.rejects(
    world.settle(other.host.watch("m/1", 1, 1_000)),
    /The node is stopping/,
  );
  await world.settle(other.host.drain());
  await assert.rejects(receive("m/2"), /The node is stopping/);
});

Deno.test("a draining replica loads no actor for a grant", async () => {
  const { world, other: { host } } = await setUp();
  await world.settle(host.drain());
  void host.prepare("m/2");
  const granted = host.permit("m/3", "work", "lease", "queue");
  assert.deepEqual([host.loaded, await world.settle(granted)], [[], false]);
});
