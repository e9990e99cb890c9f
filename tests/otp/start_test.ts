/**
 * Children start in order, and a child that can't start fails only its caller.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine, fromCallback, sendTo, spawnChild } from "xstate";
import {
  childOf,
  crash,
  specsOf,
  startChild,
  startTree,
  supervisor,
} from "../../src/otp/mod.ts";

Deno.test("a child's context and first guard see what an earlier subtree has opened, also after a restart", () => {
  let opened = 0;
  const seen: unknown[] = [];
  const storage = supervisor({
    id: "storage",
    strategy: "one_for_one",
    children: [{ id: "db", logic: fromCallback(() => void opened++) }],
  });
  const worker = createMachine({
    context: ({ self }) => ({ opened, hasDb: !!self.system.get("storage/db") }),
    initial: "checking",
    states: {
      checking: { always: { guard: () => opened > seen.length, target: "up" } },
      up: { entry: ({ context }) => seen.push(context) },
    },
  });
  const tree = startTree(supervisor({
    id: "app",
    strategy: "rest_for_one",
    children: [
      { id: "storage", logic: storage },
      { id: "worker", logic: worker },
    ],
  }));
  crash(childOf(tree.root, "storage")!, new Error("reset"));
  assert.deepEqual(seen, [1, 2].map((opened) => ({ opened, hasDb: true })));
  tree.stop();
});

Deno.test("entry actions reach later siblings, their snapshots and their children", () => {
  const log: string[] = [], hello = { type: "hello" };
  const listener = (name: string) =>
    createMachine({ on: { hello: { actions: () => log.push(name) } } });
  const logics = {
    first: createMachine({
      entry: [
        sendTo(({ system }) => system.get("a"), hello),
        ({ system }) => {
          log.push(system.get("read").getSnapshot().context.text);
          for (const id of ["b", "invoked", "spawned"]) {
            system.get(id).send(hello);
          }
        },
      ],
    }),
    a: listener("a"),
    b: listener("b"),
    read: createMachine({ context: { text: "read" } }),
    c: createMachine({ invoke: { src: listener("c"), systemId: "invoked" } }),
    d: createMachine({
      entry: spawnChild(listener("d"), { systemId: "spawned" }),
    }),
  };
  const children = Object.entries(logics).map(([id, logic]) => ({ id, logic }));
  startTree(supervisor({ id: "app", strategy: "one_for_one", children }))
    .stop();
  assert.deepEqual(log, ["read", "a", "b", "c", "d"]);
});

for (
  const strategy of ["one_for_one", "rest_for_one", "one_for_all"] as const
) {
  Deno.test(`${strategy}: a child that can't start affects neither its siblings nor the budget`, () => {
    const cause = new Error("bad input");
    const failing = (times: number) =>
      fromCallback(() => {
        if (times-- > 0) throw cause;
      });
    const { root, stop } = startTree(supervisor({ id: "app", strategy }));
    const healthy = startChild(root, { id: "a", logic: failing(0) });
    assert.throws(() => startChild(root, { id: "b", logic: failing(4) }), {
      cause,
    });
    assert.throws(
      () =>
        startChild(root, { id: "b", logic: failing(1), restart: "temporary" }),
      { cause },
    );
    assert.throws(
      () =>
        startChild(root, { id: "b", logic: createMachine({ type: "final" }) }),
      /ended at once/,
    );
    assert.deepEqual(specsOf(root).map(({ id }) => id), ["a"]);
    const late = startChild(root, { id: "b", logic: failing(3) });
    const intensity = { restarts: 1, withinMs: 60_000 };
    assert.throws(
      () => startChild(root, { id: "c", logic: failing(2), intensity }),
      { cause },
    );
    assert.equal(specsOf(root).length, strategy === "one_for_all" ? 2 : 3);
    assert.equal(healthy.getSnapshot().status, "active");
    crash(late, cause);
    assert.equal(childOf(root, "b")!.getSnapshot().status, "active");
    stop();
  });
}

/** Its `context` spawns the actor `log`. */
const services = (onContext = () => {}) => ({
  id: "services",
  logic: createMachine({
    context: ({ spawn }) => {
      onContext();
      return { log: spawn(fromCallback(() => {}), { systemId: "log" }) };
    },
  }),
});

Deno.test("a child that crashes without what a later sibling spawns finds it after its restart", () => {
  for (
    const strategy of ["one_for_one", "one_for_all", "rest_for_one"] as const
  ) {
    for (const isNested of [false, true]) {
      let starts = 0;
      const logic = fromCallback(({ system }) => {
        system.get("log").send({ type: "ready" });
        starts++;
      });
      const sensor = { id: "sensor", logic };
      const sensors = {
        id: "sensors",
        logic: supervisor({ id: "sensors", strategy, children: [sensor] }),
      };
      const children = [isNested ? sensors : sensor, services()];
      const tree = startTree(supervisor({ id: "app", strategy, children }));
      assert.equal(starts, 1, `${strategy}, nested: ${isNested}`);
      tree.stop();
    }
  }
});

Deno.test("a tolerated lookup and an unrelated crash leave the order of contexts as it is", () => {
  for (const [id, crashes] of [["log", 0], ["metrics", 1]] as const) {
    let attempts = 0;
    const seen: number[] = [];
    const logic = fromCallback(({ system }) => {
      system.get(id)?.send({ type: "opening" });
      if (++attempts <= crashes) throw new Error("locked");
    });
    const children = [{ id: "db", logic }, services(() => seen.push(attempts))];
    const tree = startTree(
      supervisor({ id: "app", strategy: "rest_for_one", children }),
    );
    crash(childOf(tree.root, "db")!, new Error("reset"));
    assert.deepEqual(seen, crashes ? [1, 2, 3] : [1, 2]);
    tree.stop();
  }
});
