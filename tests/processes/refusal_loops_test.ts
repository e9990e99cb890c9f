/** Timers run while a machine repeats a local ask as soon as that is refused. */
import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";
import { alone } from "../handlers/cases.ts";
import { Cluster, kinds, testKinds, upTo } from "../postpone/cluster.ts";
import { answer, machineOf } from "../postpone/machines.ts";
import { sampleOf } from "../support/sim_scenario.ts";

const printer = createMachine({
  initial: "idle",
  states: { idle: { on: { print: "busy" } }, busy: { after: { 5: "idle" } } },
});

/** Resolves to the states in which two stations end. Each gives up once `isOver`, so that a failure doesn't hang. */
function label(
  node: Node,
  print: () => Promise<unknown>,
  isOver: () => boolean,
) {
  const onError = [
    { guard: isOver, target: "frozen" },
    { target: "printing", reenter: true },
  ];
  const station = createMachine({
    initial: "printing",
    states: {
      printing: {
        invoke: { src: fromPromise(print), onDone: "labelled", onError },
      },
      labelled: {},
      frozen: {},
    },
  });
  return Promise.all(["left", "right"].map(async (name) => {
    const { value } = await node.spawn(name, station).waitFor(
      ({ value }) => value !== "printing",
      { timeoutMs: 60_000 },
    );
    return value;
  }));
}

testKinds(
  sampleOf("loops of refusals", kinds, 1),
  "a simulated timer ends a loop of refused asks",
  async (cluster) => {
    const { node, actor } = await alone(cluster, printer);
    await cluster.meet();
    let count = 0;
    const labelled = label(
      node,
      () => actor.ask({ type: "print" }),
      () => ++count > 3_000,
    );
    assert.deepEqual(await cluster.settle(labelled), ["labelled", "labelled"]);
  },
);

Deno.test("a batch of refused asks needs no simulated clock that advances", async () => {
  await using cluster = new Cluster("named");
  const { actor } = await alone(cluster, createMachine({}));
  for (const _ of upTo(1_100)) {
    await assert.rejects(actor.ask({ type: "print" }), { code: "unhandled" });
  }
});

Deno.test("many asks that time out together are no loop, so none is late", async () => {
  await using cluster = new Cluster("named");
  const never = answer(() => new Promise(() => {}));
  const { actor } = await alone(
    cluster,
    machineOf({ on: { print: { actions: never } } }),
  );
  let count = 0;
  for (const _ of upTo(1_020)) {
    actor.ask({ type: "print" }, { timeoutMs: 1_000 }).catch(() => count++);
  }
  await cluster.sim.advanceAsync(1_000);
  assert.equal(count, 1_020);
});

const sentence = "a real timer ends a loop of refused asks";
for (const kind of sampleOf(sentence, kinds, 1)) {
  Deno.test(`${sentence} (${kind})`, async () => {
    await using node = await startNode({
      topologies: {},
      warnings: false,
      durable: { store: new MemoryStore() },
    });
    if (kind === "named") node.spawn("printer", printer);
    else if (kind === "durable") node.host("printer", printer);
    else {
      node.host("printer", printer, {
        store: kind === "saved" && { everyMs: 1_000 },
      });
    }
    const actor = kind === "named"
      ? node.actor("printer")
      : node.actor("printer", "1");
    const untilMs = performance.now() + 15_000;
    const labelled = label(
      node,
      () => actor.ask({ type: "print" }),
      () => performance.now() > untilMs,
    );
    assert.deepEqual(await labelled, ["labelled", "labelled"]);
  });
}
