// Starts that fail, above all slowly, and the options that limit their restarts.
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import {
  childOf,
  type ChildSpec,
  type Intensity,
  pool,
  restartChild,
  startChild,
  startTree,
  supervisor,
} from "../../src/otp/mod.ts";
import { VirtualClock } from "../../src/sim/mod.ts";
import { causes } from "./traces.ts";

/** A device whose start blocks the process, and then throws. `failsAfterMs` returns undefined for a start that succeeds. */
function setUp(failsAfterMs: (attempt: number) => number | undefined) {
  const timers = new VirtualClock(), starts = { device: 0, till: 0 };
  let blockedMs = 0;
  const clock = {
    setTimeout: timers.setTimeout.bind(timers),
    clearTimeout: timers.clearTimeout.bind(timers),
    nowMs: () => timers.nowMs() + blockedMs,
  };
  const open = (): void => {
    const ms = failsAfterMs(++starts.device);
    // Ends the loop if the supervisor doesn't.
    if (ms === undefined || starts.device > 100) return;
    blockedMs += ms;
    throw new Error("the device is busy");
  };
  const device = {
    id: "device",
    logic: createMachine({
      entry: open,
      on: { crash: { actions: () => JSON.parse("{") } },
    }),
  };
  const till = {
    id: "till",
    logic: createMachine({ entry: () => void starts.till++ }),
  };
  const start = (
    children: ChildSpec[],
    intensity: Intensity = { restarts: 3, withinMs: 5_000 },
  ) =>
    startTree(
      supervisor({ id: "app", strategy: "one_for_one", intensity, children }),
      { clock },
    );
  return { timers, starts, device, till, start };
}

for (const restarts of [3, Infinity]) {
  for (const owner of ["child", "supervisor"]) {
    Deno.test(`a start that fails slowly backs off and recovers, with ${restarts} restarts for its ${owner}`, () => {
      const { timers, starts, device, till, start } = setUp((n) =>
        n <= 7 ? 2_000 : undefined
      );
      const intensity = { restarts, withinMs: 5_000 }, reasons: string[] = [];
      const tree = owner === "child"
        ? start([till, { ...device, intensity }])
        : start([till, device], intensity);
      const first = restarts === 3 ? 5 : 4;
      assert.equal(starts.device, first);
      tree.lifecycle.subscribe((event) =>
        event.type === "gave_up" && reasons.push(...causes(event.error))
      );
      timers.advance(1_000);
      assert.equal(starts.device, first + 1);
      assert.deepEqual(reasons, [
        "keeps failing to start",
        "the device is busy",
      ]);
      timers.advance(60_000);
      assert.deepEqual(starts, { device: 8, till: 1 });
      // The successful start has ended the series, so the next crash needs no backoff.
      childOf(tree.root, "device")!.send({ type: "crash" });
      assert.equal(starts.device, 9);
      tree.stop();
    });
  }
}

Deno.test("a supervisor gives up once slow failures get fast", async () => {
  const { timers, device, start } = setUp((n) => n <= 6 ? 2_000 : 0);
  const tree = start([device]);
  timers.advance(10_000);
  assert.equal(tree.root.getSnapshot().status, "error");
  await assert.rejects(tree.closed, /gave up: device/);
});

Deno.test("a restart by hand begins a new series of attempts", () => {
  const { starts, device, start } = setUp(() => 2_000);
  const tree = start([device]);
  restartChild(tree.root, "device");
  assert.equal(starts.device, 10);
  tree.stop();
});

Deno.test("startChild outlasts slow failures within the child's budget", () => {
  const { device, start } = setUp((n) => n <= 6 ? 2_000 : undefined);
  const tree = start([]), intensity = { restarts: 3, withinMs: 5_000 };
  assert.equal(
    startChild(tree.root, { ...device, intensity }).getSnapshot().status,
    "active",
  );
  tree.stop();
});

Deno.test("a supervisor that gives up names the first child that kept failing", async () => {
  const { till } = setUp(() => 0);
  const failing = ["database", "cache", "web"].map((id) => (
    { id, logic: createMachine({ entry: () => assert.fail(`no ${id}`) }) }
  ));
  for (
    const strategy of ["one_for_one", "rest_for_one", "one_for_all"] as const
  ) {
    for (const restarts of [0, 1, 2, 3, 4]) {
      const intensity = { restarts, withinMs: 5_000 },
        children = [till, ...failing];
      const tree = startTree(
        supervisor({ id: "app", strategy, intensity, children }),
        { clock: new VirtualClock() },
      );
      assert.deepEqual(await tree.closed.catch(causes), [
        `root gave up: database needed more than ${restarts} restarts within 5000 ms`,
        "no database",
      ]);
    }
  }
});

Deno.test("supervisors and pools refuse unknown and invalid options", () => {
  const { till, start } = setUp(() => 0), { logic } = till;
  const tree = start([till], { restarts: 0, withinMs: 0 });
  const mistakes: readonly (readonly [object, RegExp])[] = [
    [{ restart: "always" }, /option restart: always\. Use permanent, /],
    [{ restart: null }, /option restart: null/],
    [{ intensity: { restarts: 5 } }, /invalid intensity\. Give both numbers/],
    [{ restarts: 3 }, /unknown option "restarts"\. Use .*restart, intensity/],
  ];
  for (const [mistake, message] of mistakes) {
    const error = { name: "TypeError", message };
    const child = { ...till, id: "late", ...mistake };
    assert.throws(() => start([child], { restarts: 0, withinMs: 0 }), error);
    assert.throws(() => startChild(tree.root, child), error);
    assert.throws(() => pool({ logic, ...mistake }), error);
  }
  assert.throws(
    () => start([till], { restarts: 5 } as never),
    /app has an invalid intensity/,
  );
  const spec = { id: "app", strategy: "one_for_one", childs: [till] } as const;
  assert.throws(() => supervisor(spec), /unknown option "childs"/);
  tree.stop();
});
