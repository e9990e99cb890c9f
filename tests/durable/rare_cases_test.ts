import assert from "node:assert/strict";
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { fromDurable } from "rookery/durable";
import { assign, createMachine, raise, sendTo } from "xstate";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import { groupReads } from "../../src/durable/store/grouped_reads.ts";
import { WorkerInbox } from "../../src/durable/store/sqlite/worker_inbox.ts";
import { encodeValue } from "../../src/wire/values/encode.ts";
import { accepted, Rig } from "./activation_rig.ts";
import { Fleet } from "./fleet.ts";
import { World } from "./world.ts";

const throwing = assign(() => assert.fail("thrown"));

Deno.test("an event with which a parent or its child throws is reported as dropped, and ends neither", async () => {
  const fleet = new Fleet();
  const { node, reported } = await fleet.start();
  node.host(
    "child",
    createMachine({
      context: ({ input }) => ({ parent: input }),
      entry: sendTo(({ context }) => context.parent, { type: "up" }),
      on: { down: { actions: throwing } },
    }),
  );
  node.host(
    "parent",
    createMachine({
      initial: "waiting",
      states: {
        waiting: {
          invoke: {
            id: "child",
            src: fromDurable("child"),
            input: ({ self }) => self,
            onError: "failed",
          },
          on: {
            go: { actions: sendTo("child", { type: "down" }) },
            up: { actions: throwing },
          },
        },
        failed: {},
      },
    }),
  );
  const parent = node.actor("parent", "1");
  await fleet.sim.settle(parent.ask({ type: "go" }));
  await fleet.pass(5_000);
  assert.equal((await fleet.sim.settle(parent.snapshot())).value, "waiting");
  const dropped = reported("message_dropped").map((each) =>
    "reason" in each && "event" in each && `${each.event}: ${each.reason}`
  );
  assert.deepEqual(dropped.sort(), ["down: thrown", "up: thrown"]);
});

Deno.test("a child whose deletion throws doesn't tell its parent that it is gone", () => {
  const rig = new Rig(), { stamp } = rig.host;
  const signal = (signal: string) =>
    rig.send([{ control: "signal", signal, text: encodeValue(null) }]);
  signal("start").give({ type: "row", row: undefined }, accepted);
  rig.host.stamp = () => {
    rig.host.stamp = stamp;
    assert.fail("thrown");
  };
  signal("stop").give({ type: "head", seq: 1 });
  assert.deepEqual(rig.log, ["done", "error"]);
  assert.equal(signal("stop").append.status, "deleted");
});

Deno.test("of timers that are due together, one that throws is tried again, and the one before it fires once", async () => {
  const world = new World();
  let isBroken = true;
  const later = (type: string) => raise({ type }, { delay: 1_000 });
  const note = assign(({ context, event }) => {
    assert.ok(!isBroken || event.type !== "second", "thrown");
    return { fired: [...context.fired, event.type] };
  });
  const node = world.start("a", [createMachine({
    id: "m",
    context: { fired: [] },
    on: {
      go: { actions: [later("first"), later("second"), later("third")] },
      "*": { actions: note },
    },
  })]);
  const fired = async () =>
    (await world.settle(node.snapshot("m/1"))).context.fired;
  await world.settle(node.ask("m/1", { type: "go" }));
  await world.pass(1_100);
  assert.deepEqual(await fired(), ["first"]);
  isBroken = false;
  await world.pass(10_000);
  assert.deepEqual(await fired(), ["first", "second", "third"]);
});

Deno.test("a resting actor with nothing due has no timer", async () => {
  const world = new World();
  const node = world.start("a", [
    createMachine({ id: "m", on: { add: { actions: assign({}) } } }),
  ]);
  const add = async (key: number) => {
    await world.settle(node.ask(`m/${key}`, { type: "add" }));
    await world.pass(1);
  };
  await add(0);
  const before = world.clock.timersWaiting;
  for (let key = 1; key < 10; key++) await add(key);
  assert.equal(world.clock.timersWaiting, before);
});

Deno.test("a key that the store refuses fails alone in its group of reads", async () => {
  const error = new DataRefused("no");
  const read = groupReads((keys: readonly string[]) =>
    keys.includes("bad") ? Promise.reject(error) : Promise.resolve(keys)
  );
  const reads = ["a", "b", "bad", "c"].map((key) => read(key).catch((e) => e));
  assert.deepEqual(await Promise.all(reads), ["a", "b", error, "c"]);
});

Deno.test("SQLite: the worker ends after `close`, without waiting for more requests", async () => {
  const inbox = new WorkerInbox();
  const close = { method: "close", args: [] };
  inbox.put([close, close]);
  const worker = new Worker(
    new URL("../../src/durable/store/sqlite/sqlite_worker.ts", import.meta.url),
    { workerData: inbox.memory },
  );
  let answers = 0;
  worker.on("message", () => ++answers > 1 && worker.terminate());
  await once(worker, "exit");
  assert.equal(answers, 1);
});
