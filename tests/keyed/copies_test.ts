import assert from "node:assert/strict";
import { assign, createMachine, fromCallback, spawnChild } from "xstate";
import { Crashes } from "../../src/keyed/crashes.ts";
import { keysOf, OneHost, parcelOf } from "./one_host.ts";
import { keysUpTo } from "./room.ts";

const id = keysOf("a")[0]!;

Deno.test("a superseded copy stops, and the events that it has sent still leave", () => {
  const a = new OneHost(), younger = a.call(id);
  a.join();
  a.holdEvent(id, "hello");
  assert.deepEqual(a.hear("b", { parcels: [parcelOf(id)] }), {
    accepted: [id],
    unfit: [],
  });
  assert.deepEqual(a.lost, [`${id} superseded`]);
  assert.equal(younger.getSnapshot().status, "stopped");
  assert.deepEqual(a.posted, ["hello"]);
});

Deno.test("removing a copy again doesn't remove its successor", () => {
  const a = new OneHost(), { copies } = a.host;
  a.call(id);
  const first = copies.get(id)!;
  copies.remove(first);
  a.call(id);
  copies.remove(first);
  assert.equal(a.call(id).getSnapshot().context.n, 2);
});

Deno.test("the error of a copy that has ended is reported, but doesn't suspend its key", () => {
  const quit = () => {
    a.host.copies.remove(a.host.copies.get(id)!);
    throw new Error("after the end");
  };
  const a: OneHost = new OneHost(
    createMachine({ on: { quit: { actions: quit } } }),
    { intensity: { restarts: 0, withinMs: 1_000 } },
  );
  a.call(id, "quit");
  assert.deepEqual(a.published.map(({ type }) => type), ["actor_crashed"]);
  assert.equal(a.call(id).getSnapshot().status, "active");
});

Deno.test("if a child crashes its key on arrival, the other children don't start", () => {
  let isBroken = false, running = 0;
  const machine = createMachine({
    invoke: [
      { src: fromCallback(() => assert.ok(!isBroken, "as ordered")) },
      {
        src: fromCallback(() => {
          running++;
          return () => running--;
        }),
      },
    ],
  });
  const a = new OneHost(machine), parcels = [parcelOf(id, 0, machine)];
  a.join();
  isBroken = true;
  assert.deepEqual(a.hear("b", { parcels }), {
    accepted: [],
    unfit: [[id, "as ordered"]],
  });
  assert.deepEqual(a.published.map(({ type }) => type), ["actor_crashed"]);
  assert.deepEqual([running, a.host.copies.size], [0, 0]);
});

Deno.test("a child that crashes frees the system ids of children that it hasn't started yet", () => {
  const child = createMachine({
    on: {
      crash: {
        actions: [
          spawnChild(fromCallback(() => {}), { systemId: "helper" }),
          assign(() => assert.fail("as ordered")),
        ],
      },
    },
  });
  const a = new OneHost(createMachine({
    initial: "trying",
    states: {
      trying: { invoke: { id: "child", src: child, onError: "failed" } },
      failed: {},
    },
  }));
  const actor = a.call(id);
  actor.getSnapshot().children.child.send({ type: "crash" });
  assert.equal(actor.getSnapshot().value, "failed");
  assert.ok(actor.system.get("helper") === undefined);
});

Deno.test("the crashes of 10,000 keys are remembered, and the oldest is forgotten first", () => {
  const crashes = new Crashes(), intensity = { restarts: 0, withinMs: 5_000 };
  for (const key of keysUpTo(10_001)) crashes.add(key, 0, intensity);
  assert.deepEqual(
    ["0", "1", "10000"].map((key) => crashes.resumesAtMs(key) > 0),
    [false, true, true],
  );
});
