import assert from "node:assert/strict";
import {
  defineOverlay,
  fromOverlay,
  type Node,
  postpone,
  reply,
} from "rookery";
import { refTo } from "rookery/durable";
import {
  type AnyEventObject,
  type AnyStateMachine,
  assign,
  createMachine,
  fromCallback,
  type MachineContext,
  sendTo,
} from "xstate";
import { multicast } from "../overlays/worlds.ts";
import { type Actor, type Cluster, kinds, testKinds, upTo } from "./cluster.ts";

const bus = defineOverlay("bus");

const text = "x".repeat(500_000);

/** How many events with that text an actor can postpone. */
function roomIn({ kind }: Cluster): number {
  return kind === "durable" ? 2 : 32;
}

/** Logs what it takes. While it is busy, it postpones `types`. */
function listener(types: readonly string[], other = fromCallback(() => {})) {
  const log = {
    actions: assign<
      MachineContext,
      AnyEventObject,
      undefined,
      AnyEventObject,
      never
    >(({ context, event }) => ({
      log: [...context.log, event.n ?? "gap"],
    })),
  };
  return createMachine({
    context: { log: [] } as MachineContext,
    invoke: [
      { src: fromOverlay(bus, ["scan.*", "rookery.missed"]) },
      { src: other },
    ],
    on: {
      "scan.*": log,
      "rookery.missed": log,
      tick: {},
      "scan.jam": { actions: assign(() => assert.fail("a bug")) },
      fail: { actions: reply(() => assert.fail("refused")) },
    },
    initial: "busy",
    states: {
      busy: {
        on: {
          ...Object.fromEntries(types.map((type) => [type, postpone])),
          resume: "idle",
        },
      },
      idle: {},
    },
  });
}

async function start(
  cluster: Cluster,
  machine: AnyStateMachine,
): Promise<{ node: Node; actor: Actor }> {
  const node = await cluster.start({ overlays: { bus: multicast() } });
  cluster.host(node, machine);
  const actor = cluster.actorAt(node);
  actor.send({ type: "tick" });
  await cluster.meet();
  return { node, actor };
}

async function logAfterResume(
  cluster: Cluster,
  actor: Actor,
): Promise<unknown[]> {
  actor.send({ type: "resume" });
  await cluster.advance(1_000);
  return (await cluster.contextOf(actor)).log;
}

async function publish(cluster: Cluster, node: Node): Promise<void> {
  for (const n of upTo(roomIn(cluster) + 3)) {
    bus.via(node).publish({ type: "scan.page", n, text });
  }
  await cluster.advance(100);
}

for (const types of [["scan.*"], ["scan.*", "rookery.missed"]]) {
  testKinds(
    kinds,
    `an actor that is full of ${types} gets one gap in place of the overlay events that it drops`,
    async (cluster) => {
      const { node, actor } = await start(cluster, listener(types));
      await publish(cluster, node);
      await cluster.outcomes([actor.ask({ type: "fail" })]);
      const log = await logAfterResume(cluster, actor);
      assert.deepEqual(log, [...upTo(roomIn(cluster)), "gap"]);
    },
  );
}

testKinds(
  ["named"],
  "a full actor gets no gap for other events that it drops",
  async (cluster) => {
    const ticks = fromCallback(({ sendBack }) => {
      for (const _ of upTo(35)) sendBack({ type: "tick", text });
    });
    const { actor } = await start(cluster, listener(["tick"], ticks));
    assert.ok(cluster.dropped.includes("busy"));
    assert.deepEqual(await logAfterResume(cluster, actor), []);
  },
);

testKinds(
  ["durable"],
  "an event that makes its machine throw is no gap",
  async (cluster) => {
    const { node, actor } = await start(cluster, listener(["scan.page"]));
    bus.via(node).publish({ type: "scan.page", n: 1 });
    bus.via(node).publish({ type: "scan.jam" });
    await cluster.advance(100);
    assert.deepEqual(await logAfterResume(cluster, actor), [1]);
  },
);

testKinds(
  ["durable"],
  "an actor whose outbox is full gets a gap for the overlay events that it drops, once there is room",
  async (cluster) => {
    const kept = { type: "keep", text: text.slice(100_000) };
    const machine = createMachine({
      context: { log: [] as unknown[] },
      invoke: { src: fromOverlay(bus, ["scan.*", "rookery.missed"]) },
      on: {
        tick: {},
        "*": {
          actions: [
            assign({
              log: ({ context, event }) => [...context.log, event.n ?? "gap"],
            }),
            sendTo(() => refTo("archive", "1"), kept),
          ],
        },
      },
    });
    const { node, actor } = await start(cluster, machine);
    await publish(cluster, node);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2]);
    node.host("archive", createMachine({ on: { keep: {} } }));
    await cluster.advance(60_000);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2, "gap"]);
  },
);
