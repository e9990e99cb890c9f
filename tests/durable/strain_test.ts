import assert from "node:assert/strict";
import { type Append, MemoryStore } from "rookery/durable";
import { assign, createMachine, fromPromise } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { Fleet, type FleetNode, keysUpTo } from "./fleet.ts";
import { someOf } from "../support/sim_scenario.ts";

/** Nodes whose store takes `delayMs` for each call. */
function slowFleet(
  delayMs: (method: string, given: unknown[]) => number,
): Fleet {
  const store = intercepted(new MemoryStore(), async (call, method, given) => {
    const ms = delayMs(String(method), given);
    if (ms > 0) {
      await new Promise<void>((done) => fleet.sim.clock.setTimeout(done, ms));
    }
    return call();
  });
  const fleet = new Fleet(false, store);
  return fleet;
}

for (const delayMs of someOf("slow stores", [500, 1_500])) {
  Deno.test(`on a store that takes ${delayMs} ms, only the work of a killed node repeats`, async () => {
    let isSlow = false;
    const fleet = slowFleet(() => isSlow ? delayMs : 0);
    const [a] = await fleet.several(2);
    await a.jobs(5, 600_000);
    isSlow = true;
    await fleet.pass(60_000);
    assert.equal(fleet.runs.length, 5);
    a.kill();
    await fleet.until(() => fleet.runs.length === 10, 90_000);
  });
}

Deno.test("a node that is often blocked takes over the work of a killed one", async () => {
  const fleet = new Fleet();
  const [a, b] = await fleet.several(2, { lease_ms: 30_000 });
  await a.jobs(5, 600_000);
  a.kill();
  for (let round = 0; round < 6; round++) {
    await fleet.pass(10_000);
    b.clock.sleep();
    await fleet.pass(2_500);
    b.clock.wake();
  }
  assert.equal(fleet.runs.length, 10);
});

Deno.test("a patient caller gets its answer through a slow store", async () => {
  let delayMs = 0;
  const fleet = slowFleet(() => delayMs);
  const [a, b] = await fleet.several(2);
  await a.jobs(1, 600_000);
  delayMs = 1_500;
  const { context } = await fleet.sim.settle(
    b.node.actor("job", "0").ask({ type: "note" }, { timeoutMs: 50_000 }),
  );
  assert.equal(context.notes, 1);
});

Deno.test("a burst of sent events arrives, although the store needs 20 s for it", async () => {
  const fleet = slowFleet((method, [batch]) =>
    method === "append" ? (batch as Append[]).length * 5 : 0
  );
  const a = await fleet.start();
  for (const [part, count] of [3_500, 500].entries()) {
    for (const key of keysUpTo(count)) {
      a.node.actor("counter", `${part}.${key}`).send({ type: "add" });
    }
    await fleet.pass(4_000);
  }
  await fleet.pass(15_000);
  assert.equal((await fleet.store.counts("counter"))[0]!.count, 4_000);
  assert.deepEqual(a.reported("message_dropped"), []);
});

Deno.test("a burst of sent events is given up in time if the store is dead", async () => {
  const fleet = new Fleet();
  const a = await fleet.start({ hosts: false });
  await fleet.several(1);
  a.link.isUp = false;
  for (const key of keysUpTo(3_000)) {
    a.node.actor("counter", key).send({ type: "add" });
  }
  await fleet.pass(10_500);
  assert.ok(a.reported("message_dropped").length > 0);
  assert.ok(
    await fleet.time(a.node.stop()) <= 1_100,
    "none is left to deliver",
  );
});

Deno.test("asks that wait for a killed node make no others fail", async () => {
  const fleet = new Fleet();
  const [a, b] = await fleet.several(2);
  await a.jobs(2_000, 600_000);
  a.kill();
  const asked: Promise<unknown>[] = keysUpTo(2_000).map((key) =>
    b.node.actor("job", key).ask({ type: "note" })
  );
  const failures = new Set();
  for (const key of keysUpTo(30)) {
    await fleet.pass(200);
    asked.push(
      b.node.actor("counter", key).ask({ type: "add" }).catch(({ code }) =>
        failures.add(code)
      ),
    );
  }
  await fleet.sim.settle(Promise.all(asked));
  assert.deepEqual([...failures], []);
});

Deno.test("work that waits for its trial after crashes is not loaded again and again", async () => {
  const fleet = new Fleet();
  let last = await fleet.start();
  await last.jobs(200, 600_000);
  for (let crashes = 1; crashes <= 4; crashes++) {
    await fleet.until(() => fleet.runs.length === crashes * 200);
    last.kill();
    last.clock.sleep();
    last = await fleet.start();
  }
  fleet.calls = {};
  // These trials begin once the process is 30 s old.
  await fleet.until(() => fleet.runs.length === 1_000, 90_000);
  assert.ok(fleet.calls.load! <= 600, `${fleet.calls.load} loads`);
});

Deno.test("work that blocks its process for ever is parked, and its neighbours finish", async () => {
  const fleet = new Fleet();
  const nodes: FleetNode[] = await fleet.several(2, { lease_ms: 1_000 });
  await nodes[0]!.jobs(20, 3_000);
  let blocked = 0;
  fleet.onStart = (key, kill) => {
    if (key !== "poison") return;
    const { clock, link } = nodes.find((node) => node.kill === kill)!;
    clock.sleep();
    link.isUp = false;
    blocked++;
  };
  nodes[0]!.node.actor("job", "poison").send({ type: "go", ms: 1_000 });
  for (let second = 0; second < 120; second++) {
    await fleet.pass(1_000);
    if (nodes.length < blocked + 2) {
      nodes.push(await fleet.start({ lease_ms: 1_000 }));
    }
  }
  const parked = await fleet.store.list({ status: "parked", limit: 99 });
  assert.deepEqual(
    [parked.map(({ id }) => id), await fleet.finished()],
    [[
      "job/poison",
    ], 20],
  );
});

Deno.test("an assign that kills its process on the result of work is parked", async () => {
  const fleet = new Fleet();
  const start = async (): Promise<FleetNode> => {
    const started = await fleet.start({ hosts: false, lease_ms: 1_000 });
    const kill = assign(() => (started.kill(), {}));
    const src = fromPromise(() => Promise.resolve());
    started.node.host(
      "parser",
      createMachine({ invoke: { src, onDone: { actions: kill } } }),
    );
    return started;
  };
  let last = await start();
  last.node.actor("parser", "1").send({ type: "go" });
  let deaths = 0;
  // The last three trials each wait until their process is 30 s old.
  for (let second = 0; second < 190; second++) {
    await fleet.pass(1_000);
    if (last.link.isUp) continue;
    deaths++;
    last.clock.sleep();
    last = await start();
  }
  const parked = await fleet.store.list({ status: "parked", limit: 9 });
  assert.deepEqual([deaths, parked.map(({ id }) => id)], [7, ["parser/1"]]);
});

Deno.test("a message for a holder that has just stopped is soon sent again", async () => {
  let isSlow = false;
  const store = intercepted(new MemoryStore(), async (call, method) => {
    const result = await call();
    if (method !== "load" || !isSlow) return result;
    isSlow = false;
    await new Promise<void>((done) => fleet.sim.clock.setTimeout(done, 1_500));
    return result;
  });
  const fleet = new Fleet(false, store);
  const a = await fleet.start();
  await a.jobs(1, 7_000);
  const [b] = await fleet.several(1);
  const stopped = a.node.stop();
  await fleet.pass(800);
  isSlow = true;
  const asked = b.node.actor("job", "0").ask({ type: "note" });
  const ms = await fleet.time(Promise.all([stopped, asked]));
  assert.ok(!isSlow && ms <= 2_500, `${ms} ms`);
});
