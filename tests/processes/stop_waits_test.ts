/**
 * What `stop()` waits for, as the table in its doc comment says. Waiting for more would make a stop wait for its own caller, or
 * for a promise that a test has abandoned.
 *
 * @module
 */
import assert from "node:assert/strict";
import FakeTimers from "@sinonjs/fake-timers";
import { type Node, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { createMachine, fromCallback, fromPromise } from "xstate";

type Work = () => Promise<void>;
type Begin = (node: Node, work: Work) => unknown;

const acting = (actions: Work) => createMachine({ on: { go: { actions } } });
const hosted = (options: object): Begin => (node, work) => {
  node.host("it", acting(work), options);
  return node.actor("it", "1").ask({ type: "go" });
};

const awaited: Record<string, Begin> = {
  "an invoked promise": (node, work) =>
    node.spawn("it", createMachine({ invoke: { src: fromPromise(work) } })),
  "an action of a named actor": (node, work) =>
    node.spawn("it", acting(work)).ask({ type: "go" }),
  "an action of an in-memory actor": hosted({ store: false }),
  "an action of a saved actor": hosted({ store: { everyMs: 100 } }),
  "an action of a durable actor": hosted({}),
};

const abandoned: Record<string, Begin> = {
  "an action of a stopped actor": (node, entry) =>
    node.spawn("it", createMachine({ entry })).stop(),
  "an action of a final state": (node, entry) =>
    node.spawn(
      "it",
      createMachine({
        initial: "working",
        states: {
          working: { on: { go: "done" } },
          done: { type: "final", entry },
        },
      }),
    ).ask({ type: "go" }),
  "a callback's listener": (node, work) =>
    node.spawn("it", fromCallback(({ receive }) => receive(work))).send({
      type: "go",
    }),
  "a callback's cleanup": (node, work) =>
    node.spawn("it", fromCallback(() => work)),
};

/** A stop that waits too long outlasts the test. */
const start = (drain_ms = 3_600_000): Promise<Node> =>
  startNode({
    topologies: {},
    durable: { store: new MemoryStore() },
    drain_ms,
    warnings: false,
  });

for (const [name, begin] of Object.entries(awaited)) {
  Deno.test(`stop() waits for ${name}`, async () => {
    const node = await start(), work = Promise.withResolvers<void>();
    await begin(node, () => work.promise);
    let isDone = false;
    setTimeout(() => {
      isDone = true;
      work.resolve();
    }, 100);
    await node.stop();
    assert.ok(isDone);
  });
}

for (const [name, begin] of Object.entries(abandoned)) {
  Deno.test(`stop() doesn't wait for ${name}`, async () => {
    const node = await start();
    let starts = 0;
    await begin(node, () => new Promise(() => starts++));
    await node.stop();
    assert.equal(starts, 1);
  });
}

for (
  const [name, drainMs] of [
    ["an action of a durable actor", 100],
    ["an action of a final state", undefined],
  ] as const
) {
  Deno.test(`${name} can await the stop of its own node`, async () => {
    const node = await start(drainMs), stopped = Promise.withResolvers<void>();
    const call = (abandoned[name] ?? awaited[name])!(
      node,
      () => node.stop().then(stopped.resolve),
    );
    await Promise.allSettled([call]);
    await stopped.promise;
    assert.equal(node.health().isReady, false);
  });
}

Deno.test("stop() returns under fake timers, while a durable actor's action waits for one", async () => {
  const clock = FakeTimers.install({ toFake: ["setTimeout", "clearTimeout"] });
  try {
    const node = await start(100);
    let isDone = false;
    await hosted({})(node, async () => {
      await new Promise((resolve) => setTimeout(resolve, 100));
      isDone = true;
    });
    await node.stop();
    assert.equal(isDone, false);
  } finally {
    clock.uninstall();
  }
});
