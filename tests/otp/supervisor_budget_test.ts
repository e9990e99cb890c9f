import assert from "node:assert/strict";
import {
  type ChildSpec,
  restartChild,
  startChild,
  startTree,
  stopChild,
  supervisor,
} from "../../src/otp/mod.ts";
import { causes, childIn, endOf, startWorkers, Trace } from "./traces.ts";

Deno.test("a supervisor that exceeds its budget stops all its children and gives up", async () => {
  const tree = startWorkers("one_for_one");
  tree.child("b").send({ type: "boom" });
  tree.trace.take();
  tree.child("c").send({ type: "boom" });
  assert.equal(tree.trace.take(), "-c -b -a");
  assert.deepEqual(await endOf(tree), [
    "root gave up: c needed more than 1 restarts within 5000 ms",
    "c boom",
  ]);
});

Deno.test("restarts outside the window don't count", () => {
  const { trace, child, clock, root, stop } = startWorkers("one_for_one");
  for (let round = 0; round < 5; round++) {
    child("b").send({ type: "boom" });
    clock.advance(5_001);
  }
  assert.equal(root.getSnapshot().status, "active");
  stop();
  assert.deepEqual(trace.open, []);
});

Deno.test("a budget of zero gives up at the first crash", async () => {
  const tree = startWorkers("one_for_one", {
    intensity: { restarts: 0, withinMs: 1 },
  });
  tree.child("a").send({ type: "boom" });
  assert.equal((await endOf(tree)).length, 2);
});

Deno.test("a permanent child that keeps completing exceeds the budget, without a cause", async () => {
  const tree = startWorkers("one_for_one");
  tree.child("a").send({ type: "finish" });
  tree.child("a").send({ type: "finish" });
  assert.deepEqual(await endOf(tree), [
    "root gave up: a needed more than 1 restarts within 5000 ms",
  ]);
});

/** Three supervisors above one worker. Each gives up at the first crash. */
function startTower(trace: Trace) {
  const intensity = { restarts: 0, withinMs: 1_000 };
  const strategy = "one_for_one";
  const floor = (id: string, children: readonly ChildSpec[]) => ({
    id,
    logic: supervisor({ id, strategy, intensity, children }),
  });
  const low = floor("low", trace.workers("a b"));
  const middle = floor("middle", [low, ...trace.workers("c")]);
  return startTree(floor("high", [middle]).logic);
}

Deno.test("a crash passes three levels, and the chain of causes leads back to it", async () => {
  const trace = new Trace();
  const tree = startTower(trace);
  assert.equal(trace.take(), "+a +b +c");
  childIn(tree)("middle/low/a").send({ type: "boom" });
  assert.equal(trace.take(), "-a -b -c");
  assert.deepEqual(await endOf(tree), [
    "root gave up: middle needed more than 0 restarts within 1000 ms",
    "middle gave up: low needed more than 0 restarts within 1000 ms",
    "middle/low gave up: a needed more than 0 restarts within 1000 ms",
    "a boom",
  ]);
});

Deno.test("a supervisor that gave up restarts with a new budget", () => {
  const trace = new Trace();
  const intensity = { restarts: 1, withinMs: 1_000 };
  const inner = supervisor({
    id: "inner",
    strategy: "one_for_one",
    intensity,
    children: trace.workers("a b"),
  });
  const tree = startTree(supervisor({
    id: "outer",
    strategy: "one_for_one",
    intensity,
    children: [{ id: "inner", logic: inner }],
  }));
  trace.take();
  const child = childIn(tree);
  for (let round = 0; round < 3; round++) {
    child("inner/a").send({ type: "boom" });
  }
  assert.equal(trace.take(), "-a +a -a -b +a +b -a +a");
  tree.stop();
  assert.deepEqual(trace.open, []);
});

Deno.test("a deep tree stops every actor once", () => {
  const trace = new Trace();
  let children = trace.workers("a b");
  for (let depth = 0; depth < 12; depth++) {
    const logic = supervisor({
      id: `at ${depth}`,
      strategy: "one_for_one",
      children,
    });
    children = [{ id: String(depth), logic }];
  }
  const tree = startTree(children[0]!.logic);
  tree.stop();
  assert.equal(trace.take(), "+a +b -b -a");
});

const own = { restarts: 0, withinMs: 1_000 };

Deno.test("a child that exceeds its own budget affects no others, and restarts after a delay", () => {
  const trace = new Trace();
  const [a, b] = trace.workers("a b");
  const tree = startWorkers("one_for_one", {
    children: [{ ...a!, intensity: own }, b!],
    trace,
  });
  trace.take();
  tree.child("a").send({ type: "boom" });
  assert.equal(trace.take(), "-a");
  tree.clock.advance(999);
  assert.equal(trace.take(), "");
  tree.clock.advance(1);
  assert.equal(trace.take(), "+a");
  assert.deepEqual(
    tree.lifecycle.recent().flatMap((event) =>
      event.type === "gave_up"
        ? [[event.path, event.restartInMs, ...causes(event.error)]]
        : []
    ),
    [["a", 1_000, "needed more than 0 restarts within 1000 ms", "a boom"]],
  );
  tree.stop();
  assert.equal(tree.clock.timersWaiting, 0);
});

Deno.test("children that depend on a waiting one are stopped, and start after it", () => {
  const trace = new Trace();
  const [a, b, c] = trace.workers("a b c");
  const tree = startWorkers("rest_for_one", {
    children: [a!, { ...b!, intensity: own }, c!],
    trace,
  });
  trace.take();
  tree.child("b").send({ type: "boom" });
  assert.equal(trace.take(), "-b -c");
  tree.clock.advance(1_000);
  assert.equal(trace.take(), "+b +c");
  tree.child("b").send({ type: "boom" });
  tree.child("a").send({ type: "boom" });
  assert.equal(trace.take(), "-b -c -a +a +b +c");
  assert.equal(tree.root.getSnapshot().value, "supervising");
  tree.clock.advance(120_000);
  assert.equal(trace.take(), "", "it doesn't wait any more");
  tree.stop();
});

Deno.test("several children wait, each for its own time", () => {
  const trace = new Trace();
  const children = trace.workers("a b")
    .map((child) => ({ ...child, intensity: own }));
  const tree = startWorkers("one_for_one", { children, trace });
  tree.child("a").send({ type: "boom" });
  tree.clock.advance(1_000);
  tree.child("a").send({ type: "boom" });
  tree.clock.advance(500);
  tree.child("b").send({ type: "boom" });
  trace.take();
  tree.clock.advance(1_000);
  assert.equal(trace.take(), "+b");
  tree.clock.advance(500);
  assert.equal(trace.take(), "+a");
  assert.equal(tree.root.getSnapshot().value, "supervising");
  tree.stop();
});

Deno.test("a waiting child restarts in time while others keep failing", () => {
  const trace = new Trace();
  const [a] = trace.workers("a");
  const children = [{ ...a!, intensity: own }];
  const tree = startWorkers("one_for_one", { children, trace });
  tree.child("a").send({ type: "boom" });
  trace.take();
  for (let i = 0; i < 20; i++) {
    const [other] = trace.workers(`other${i}`);
    startChild(tree.root, { ...other!, intensity: own });
    tree.child(`other${i}`).send({ type: "boom" });
    tree.clock.advance(50);
  }
  assert.ok(trace.take().split(" ").includes("+a"));
  tree.stop();
});

for (
  const [deed, act] of [
    ["restarted", restartChild],
    ["stopped", stopChild],
  ] as const
) {
  Deno.test(`children that depend on one that waits start when it is ${deed} by hand`, () => {
    const trace = new Trace();
    const [a, b] = trace.workers("a b");
    const tree = startWorkers("rest_for_one", {
      children: [{ ...a!, intensity: own }, b!],
      trace,
    });
    tree.child("a").send({ type: "boom" });
    trace.take();
    assert.ok(act(tree.root, "a"));
    assert.equal(trace.take(), deed === "restarted" ? "+a +b" : "+b");
    tree.clock.advance(120_000);
    assert.equal(trace.take(), "");
    tree.stop();
  });
}
