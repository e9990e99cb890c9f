import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import type { Append } from "rookery/durable";
import { createMachine, forwardTo, fromCallback } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { Fleet, type FleetNode, keysUpTo } from "./fleet.ts";

const harmless: Record<
  string,
  (fleet: Fleet, a: FleetNode, b: FleetNode) => Promise<unknown>
> = {
  "a node that joins": (fleet) => fleet.start(),
  "reading and asking elsewhere": ({ sim }, _a, b) =>
    sim.settle(Promise.all(
      keysUpTo(20).map(async (key) => {
        await b.node.actor("job", key).snapshot();
        assert.equal(
          (await b.node.actor("job", key).ask({ type: "note" })).context.notes,
          1,
        );
      }),
    )),
  "a lost connection": ({ sim }, a, b) =>
    sim.settle(a.node.disconnect(b.node.name)),
  async "a stall just shorter than the lease"(fleet, a) {
    for (const offsetMs of [1_100, 1_490]) {
      await fleet.pass(offsetMs);
      a.clock.sleep();
      await fleet.pass(4_950);
      a.clock.wake();
    }
  },
  async "an outage from which one node returns later"(fleet, a, b) {
    a.link.fails = b.link.fails = () => true;
    await fleet.pass(30_000);
    b.link.fails = () => false;
    await fleet.pass(4_000);
    a.link.fails = () => false;
  },
  async "a store that takes no appends from any node"(fleet, a, b) {
    a.link.fails = b.link.fails = (method) => method === "append";
    await fleet.pass(40_000);
    a.link.fails = b.link.fails = () => false;
  },
  async "a restart of each machine"(fleet, a) {
    for (
      const part of ["/store", "/lease", "/poller", "/scanner", "/cleaner", ""]
    ) {
      assert.ok(
        [...a.node.tree()].some(({ path }) => path === `durable${part}`),
      );
      await a.node.restart(`durable${part}`);
      await fleet.pass(2_000);
    }
  },
};

for (const isConnected of [true, false]) {
  const test = (name: string, check: (fleet: Fleet) => Promise<void>) =>
    Deno.test(`${isConnected ? "connected" : "unconnected, with equal names"}: ${name}`, () =>
      check(new Fleet(isConnected)));

  for (const [name, disturb] of Object.entries(harmless)) {
    test(`${name} repeats no work`, async (fleet) => {
      const [a, b] = await fleet.several(2);
      await a.jobs(20, 20_000);
      await disturb(fleet, a, b);
      await fleet.pass(30_000);
      assert.deepEqual([fleet.runs.length, await fleet.finished()], [20, 20]);
    });
  }

  test("a longer lease covers a longer stall", async (fleet) => {
    const [a] = await fleet.several(2, { lease_ms: 30_000 });
    await a.jobs(20, 1_000);
    a.clock.sleep();
    await fleet.pass(29_000);
    a.clock.wake();
    await fleet.pass(5_000);
    assert.deepEqual([fleet.runs.length, await fleet.finished()], [20, 20]);
  });

  test("the work of a killed node continues in time", async (fleet) => {
    const a = await fleet.start();
    await a.jobs(20, 60_000);
    await fleet.several(2);
    a.kill();
    const ms = await fleet.until(() => fleet.runs.length === 40);
    assert.ok(ms <= (isConnected ? 2_000 : 6_000), `${ms} ms`);
    await fleet.pass(61_000);
    assert.deepEqual([fleet.runs.length, await fleet.finished()], [40, 20]);
  });

  test("a node that wakes from a long stall stops its work, and takes nothing", async (fleet) => {
    const a = await fleet.start();
    await a.jobs(20, 0, "listen");
    const [b] = await fleet.several(1);
    a.clock.sleep();
    await fleet.pass(20_000);
    assert.equal(fleet.listening, 40);
    a.clock.wake();
    await fleet.pass(10_000);
    assert.equal(fleet.listening, 20);
    assert.deepEqual(
      [a.reported("lease_lost").length, b.reported("lease_lost").length],
      [1, 0],
    );
  });

  test("a node that can't append gives up its work and its share", async (fleet) => {
    const a = await fleet.start();
    await a.jobs(20, 10_000);
    const [b] = await fleet.several(1);
    a.link.fails = (method) => method === "append";
    await fleet.pass(25_000);
    assert.equal(await fleet.finished(), 20);
    await b.jobs(40, 0, "note");
  });

  test("stop() lets promises finish, and hands over the next work and callbacks", async (fleet) => {
    const a = await fleet.start();
    await a.jobs(20, 9_000, "twice");
    await fleet.sim.settle(a.node.actor("job", "feed").ask({ type: "listen" }));
    const [b] = await fleet.several(1);
    const asked = b.node.actor("job", "1").ask({ type: "note" });
    assert.ok(await fleet.time(a.node.stop()) <= 3_100);
    await fleet.sim.settle(asked);
    await fleet.pass(10_100);
    assert.deepEqual(
      [fleet.runs.length, await fleet.finished(), fleet.listening],
      [40, 20, 1],
    );
  });
}

Deno.test("stop() returns on time with long work, a dead store or a clock that stands still", async () => {
  const fleet = new Fleet();
  const a = await fleet.start({ drain_ms: 2_000 });
  await a.jobs(1, 600_000);
  assert.equal(await fleet.time(a.node.stop()), 2_000);
  const b = await fleet.start();
  await fleet.until(() => fleet.runs.length === 2, 100);
  await b.node.stop();
  const c = await fleet.start();
  await fleet.until(() => fleet.runs.length === 3, 100);
  c.link.isUp = false;
  assert.ok(await fleet.time(c.node.stop()) <= 6_000);
});

Deno.test("work that kills its process is parked, and its neighbours are not", async () => {
  const fleet = new Fleet();
  let last = await fleet.start();
  await last.jobs(30, 3_000);
  await fleet.sim.settle(
    Promise.all(
      keysUpTo(5).map((key) =>
        last.node.actor("job", `feed${key}`).ask({ type: "listen" })
      ),
    ),
  );
  fleet.onStart = (key, kill) =>
    key === "poison" && void fleet.sim.clock.setTimeout(kill, 200);
  last.node.actor("job", "poison").send({ type: "go", ms: 1_000 });
  for (let second = 0; second < 400; second++) {
    await fleet.pass(1_000);
    if (last.link.isUp) continue;
    last.clock.sleep();
    last = await fleet.start();
  }
  assert.equal(await fleet.finished(), 30);
  const parked = await fleet.store.list({ status: "parked", limit: 99 });
  assert.deepEqual(parked.map(({ id }) => id), ["job/poison"]);
  const poison = last.node.actor("job", "poison");
  await assert.rejects(
    fleet.sim.settle(poison.ask({ type: "note" })),
    /its process died or was blocked 7 times/,
  );

  const told = { type: "tell", to: [poison.ref], event: { type: "note" } };
  await fleet.sim.settle(last.node.actor("counter", "1").ask(told));
  await fleet.pass(1_000);
  fleet.onStart = () => {};
  await fleet.sim.settle(poison.retry());
  const after = await fleet.sim.settle(
    poison.waitFor((state) => state.matches("finished")),
  );
  assert.equal(after.context.notes, 1, "the event waited in the inbox");
});

Deno.test("neither hand-overs nor rare crashes delay long work", async () => {
  const fleet = new Fleet();
  let last = await fleet.start({ drain_ms: 0 });
  await last.jobs(1, 36_000_000);
  for (let round = 0; round < 24; round++) {
    if (round < 10) await fleet.sim.settle(last.node.stop());
    else {
      await fleet.pass(310_000);
      last.kill();
      last.clock.sleep();
    }
    last = await fleet.start({ drain_ms: 0 });
    await fleet.until(() => fleet.runs.length === round + 2, 6_000);
  }
});

Deno.test("a failing store is an event, a state, not ready, and the cause of errors", async () => {
  const fleet = new Fleet(true);
  const a = await fleet.start({ http: { local_token: false } });
  const caller = await fleet.start({
    hosts: false,
    durable: undefined as never,
  });
  await fleet.pass(6_000);
  const ready = async () =>
    (await a.node.http!.fetch(new Request("http://localhost/readyz"))).status;
  assert.equal(await ready(), 200);
  a.link.fails = (method) => method === "append";
  for (const { node } of [a, caller]) {
    const asked = node.actor("counter", "1").ask(
      { type: "add" },
      { id: "once" },
    );
    await assert.rejects(
      fleet.sim.settle(asked),
      (error: Error) => /disk full/.test(`${error.cause}`),
    );
  }
  assert.match(
    JSON.stringify(a.reported("store_failed")),
    /^\[\{[^{]*"reason":"disk full"\}\]$/,
  );
  assert.match(
    JSON.stringify(
      [...a.node.tree()].find(({ path }) => path === "durable/store"),
    ),
    /failing/,
  );
  assert.equal(await ready(), 503);
  a.link.fails = () => false;
  assert.equal(
    await fleet.sim.settle(
      a.node.actor("counter", "1").ask({ type: "add" }, { id: "once" }),
    ),
    1,
  );
  assert.equal(await ready(), 200);
});

Deno.test("a row that the store refuses fails alone, and keeps the result of its work", async () => {
  const fleet = new Fleet();
  const a = await fleet.start();
  await a.jobs(20, 1_000);
  a.link.fails = (method, [batch]) =>
    method === "append" && (batch as Append[]).some(({ id }) => id === "job/7");
  await fleet.pass(20_000);
  assert.equal(await fleet.finished(), 19);
  assert.deepEqual(a.reported("store_failed"), []);
  assert.match(
    JSON.stringify(a.reported("store_warning")),
    /job\/7: disk full/,
  );
  a.link.fails = () => false;
  await fleet.pass(5_000);
  assert.deepEqual([fleet.runs.length, await fleet.finished()], [20, 20]);
});

Deno.test("events for a callback reach it during a hand-over", async () => {
  const fleet = new Fleet();
  const [a, b] = await fleet.several(2);
  let received = 0;
  const feed = createMachine({
    invoke: {
      id: "socket",
      src: fromCallback(({ receive }) => receive(() => received++)),
    },
    on: { write: { actions: forwardTo("socket") } },
  });
  for (const { node } of [a, b]) node.host("feed", feed);
  await a.jobs(1, 3_000);
  const write = ({ node }: FleetNode) =>
    node.actor("feed", "1").ask({ type: "write" });
  await fleet.sim.settle(write(a));
  await fleet.pass(1_000);
  const asked = write(b);
  await fleet.pass(0);
  await fleet.sim.settle(Promise.all([asked, a.node.stop()]));
  assert.equal(received, 2);
});

Deno.test("an actor that can't be loaded is tried again slowly", async () => {
  const fleet = new Fleet();
  const [a, b] = await fleet.several(2);
  a.link.fails = b.link.fails = (method, [id]) =>
    method === "load" && id === "counter/bad";
  const bad = a.node.actor("counter", "bad");
  fleet.calls = {};
  a.node.actor("counter", "1").send({
    type: "tell",
    to: [bad.ref],
    event: { type: "add" },
  });
  await fleet.pass(20_000);
  assert.ok(fleet.calls.load! <= 12, `${fleet.calls.load} loads`);
  a.link.fails = b.link.fails = () => false;
  await fleet.sim.settle(bad.waitFor(({ context }) => context.n === 1));
});

Deno.test("a lease whose first renewal fails is taken again under a new id, and leaves no row", async () => {
  let renewals = 0;
  const store = intercepted(
    new MemoryStore(),
    (call, method) =>
      method === "renewLease" && ++renewals === 1
        ? call().then(() => Promise.reject(new Error("The answer was lost")))
        : call(),
  );
  const fleet = new Fleet(false, store);
  await fleet.start();
  await fleet.pass(1_000);
  const ids = (await store.renewLease!("", "")).map(({ id }) => id);
  assert.deepEqual(ids.map((id) => id.split(".")[1]), ["2"]);
});
