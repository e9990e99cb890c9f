/**
 * The machine `streams`: its states, its messages, and what a crash does.
 *
 * @module
 */
import assert from "node:assert/strict";
import { onInspection } from "../../src/xstate/system_hooks.ts";
import { crash } from "../../src/otp/mod.ts";
import { SimClient } from "../support/overlay_client_sim.ts";
import {
  gathered,
  key,
  multicast,
  type Place,
  textField,
  values,
  Worlds,
} from "./worlds.ts";

const actors = ["bridge", "streams", "multicast"];
const numbers = (length: number) => Array.from({ length }, (_, n) => String(n));
const actorOf = ({ node }: Place, id: string) =>
  node.root.system.get(`overlays/office/${id}`);
const publish = ({ node }: Place, type: string, text: string) =>
  node.overlays.publish("office", type, textField(text));

/** Two nodes. Events of the type `out` go from `here` to `there`. */
async function pair(world: Worlds) {
  const here = await world.node("10.0.0.1", multicast());
  const there = await world.node("10.0.0.2", multicast());
  const arrived = gathered(there.node.overlays.subscribe("office", ["out"]));
  await world.sim.advanceAsync(3_000);
  const states = [actorOf(here, "streams").getSnapshot().value];
  actorOf(here, "streams").subscribe({
    next({ value }: { value: string }) {
      if (value !== states.at(-1)) states.push(value);
    },
    error: () => states.push("crashed"),
  });
  const messages: string[] = [];
  onInspection(here.node.root, ({ type, sourceRef, actorRef, event }) => {
    const ends = [sourceRef?.id ?? "", actorRef.id];
    if (type !== "@xstate.event" || sourceRef === actorRef) return;
    if (ends.every((id) => actors.includes(id))) {
      messages.push(`${ends.join(" → ")}: ${event!.type}`);
    }
  });
  return { here, there, arrived, states, messages };
}

/** The same, with a client at `here` that subscribes to `in`. */
async function withClient(world: Worlds) {
  const nodes = await pair(world);
  const client = await world.client("10.0.0.1", "door");
  const atClient = gathered(client.subscribe(["in"]));
  await world.sim.advanceAsync(3_000);
  nodes.messages.length = 0;
  return { ...nodes, client, atClient };
}

Deno.test("steady traffic changes the state of streams only at its start and its end", async () => {
  await using world = new Worlds();
  const { here, states } = await pair(world);
  for (const text of numbers(100)) {
    publish(here, "out", text);
    await world.sim.advanceAsync(20);
  }
  await world.sim.advanceAsync(500);
  assert.deepEqual(states, ["idle", "sending", "idle"]);
});

Deno.test("streams shows a silent subscriber, and the retransmission when that returns", async () => {
  await using world = new Worlds();
  const { here, arrived, states } = await pair(world);
  world.sim.network.partition([[here.address]]);
  publish(here, "out", "late");
  await world.sim.advanceAsync(3_000);
  world.sim.network.heal();
  await world.sim.advanceAsync(3_000);
  assert.deepEqual(states, [
    "idle",
    "sending",
    "waiting",
    "retransmitting",
    "idle",
  ]);
  assert.deepEqual(values(arrived), ["late"]);
});

Deno.test("streams is full while publish refuses events, also after its own restart", async () => {
  await using world = new Worlds();
  const { here, states } = await pair(world);
  world.sim.network.partition([[here.address]]);
  assert.throws(() => {
    for (const text of numbers(20)) publish(here, "out", text.padEnd(1e6));
  }, { reason: "queue_full" });
  await world.sim.advanceAsync(1_000);
  assert.deepEqual(states, ["idle", "full"]);
  crash(actorOf(here, "streams"), new Error("on purpose"));
  await world.sim.advanceAsync(2_000);
  assert.equal(actorOf(here, "streams").getSnapshot().value, "full");
});

Deno.test("a batch passes from bridge through streams to multicast, and the other way", async () => {
  await using world = new Worlds();
  const { there, client, messages, states, arrived, atClient } =
    await withClient(world);
  for (const text of numbers(10)) client.publish("out", textField(text));
  await world.sim.advanceAsync(1_000);
  // The messages to the bridge are acknowledgements.
  assert.deepEqual(
    messages.splice(0).filter((text) => !text.includes("→ bridge")),
    [
      "bridge → streams: batch.received",
      "streams → multicast: frames.send",
    ],
  );
  for (const text of numbers(10)) publish(there, "in", text);
  await world.sim.advanceAsync(1_000);
  assert.deepEqual(messages, [
    "multicast → streams: batch.received",
    "streams → bridge: frames.send",
    "bridge → multicast: frames.send",
  ]);
  assert.deepEqual(
    [values(arrived), values(atClient)],
    [numbers(10), numbers(10)],
  );
  assert.deepEqual(states, ["idle", "sending", "idle", "sending", "idle"]);
});

Deno.test("a client's batch leaves in the step that receives it, so that the inspector sees its cause", async () => {
  await using world = new Worlds();
  const { here, client } = await withClient(world);
  const steps: string[] = [];
  onInspection(here.node.root, ({ type, actorRef: { id }, event }) => {
    if (type !== "@xstate.event" || !actors.includes(id)) return;
    if (/^(frames|batch)/.test(event!.type)) {
      steps.push(`${id}: ${event!.type}`);
    }
  });
  client.publish("out", textField("ring"));
  await world.sim.advanceAsync(10);
  assert.deepEqual(
    steps.filter((text) => text !== "bridge: frames.send").slice(0, 3),
    [
      "bridge: frames.received",
      "streams: batch.received",
      "multicast: frames.send",
    ],
  );
});

Deno.test("the events of a gossiperl client take the same way", async () => {
  await using world = new Worlds();
  const { here, there, messages, arrived } = await pair(world);
  const client = new SimClient(world.sim.host(here.address), {
    name: "old",
    port: 7000,
    bridgePort: 6667,
    key,
    eventTypes: ["in"],
  });
  await world.sim.advanceAsync(3_000);
  messages.length = 0;
  client.publish("out", "ring");
  await world.sim.advanceAsync(100);
  const id = publish(there, "in", "open");
  await world.sim.advanceAsync(100);
  client.kill();
  assert.deepEqual(messages, [
    "bridge → streams: events.queued",
    "streams → multicast: frames.send",
    "multicast → streams: batch.received",
    "streams → multicast: frames.send",
    "streams → bridge: envelope.send",
  ]);
  assert.deepEqual(
    [values(arrived), [...client.envelopes]],
    [
      ["ring"],
      [[
        id,
        1,
      ]],
    ],
  );
});

Deno.test("the packets of one turn are one message", async () => {
  await using world = new Worlds();
  const { here, messages, arrived } = await pair(world);
  publish(here, "out", "x".repeat(20_000));
  await world.sim.advanceAsync(10);
  assert.deepEqual(
    [arrived.length, messages],
    [1, [
      "streams → multicast: frames.send",
    ]],
  );
});

Deno.test("streams takes no step for the events that a node without clients receives", async () => {
  await using world = new Worlds();
  const { here, there, arrived } = await pair(world);
  let steps = 0;
  actorOf(there, "streams").subscribe(() => steps++);
  for (const text of numbers(100)) publish(here, "out", text);
  await world.sim.advanceAsync(100);
  assert.deepEqual([arrived.length, steps], [100, 0]);
});

for (const id of actors) {
  Deno.test(`${id} loses no event if it crashes as a batch reaches it`, async () => {
    await using world = new Worlds();
    const { here, there, client, arrived, atClient } = await withClient(world);
    let untilCrash = Infinity;
    onInspection(here.node.root, ({ type, actorRef, event }) => {
      const isBatch = type === "@xstate.event" &&
        /^(frames|batch)/.test(event!.type);
      if (isBatch && actorRef.id === id && untilCrash-- === 0) {
        crash(actorRef, new Error("on purpose"));
      }
    });
    for (const text of numbers(8)) {
      untilCrash = Number(text) % 3;
      client.publish("out", textField(text));
      publish(there, "in", text);
      await world.sim.advanceAsync(3_000);
      assert(untilCrash < 0, "it has crashed");
    }
    assert.deepEqual(
      [values(arrived), values(atClient)],
      [numbers(8), numbers(8)],
    );
  });
}
