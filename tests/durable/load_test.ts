import assert from "node:assert/strict";
import { type Append, MemoryStore } from "rookery/durable";
import { isFullRun, someOf } from "../support/sim_scenario.ts";
import { Fleet, keysUpTo } from "./fleet.ts";

/** More than the 1,024 messages that may wait for one actor, and the 1,000 senders that it remembers. */
const recipients = isFullRun ? 10_000 : 1_300;

Deno.test(`one step sends to ${recipients} actors, and each of them answers once`, async () => {
  const fleet = new Fleet();
  const [{ node }] = await fleet.several(2);
  const total = node.actor("counter", "total");
  const to = keysUpTo(recipients).map((key) => node.actor("counter", key).ref);
  await fleet.sim.settle(
    total.ask({
      type: "tell",
      to,
      event: { type: "tell", to: [total.ref], event: { type: "add" } },
    }),
  );
  await fleet.pass(10_000);
  assert.equal(
    (await fleet.sim.settle(total.snapshot())).context.n,
    recipients,
  );
  assert.ok(fleet.calls.load! < 1.2 * recipients, `${fleet.calls.load} loads`);
});

for (const isConnected of someOf("at rest", [true, false])) {
  Deno.test(`subscribers and long work read no states at rest (${isConnected ? "" : "un"}connected)`, async () => {
    const fleet = new Fleet(isConnected);
    const [a, b] = await fleet.several(3);
    await a.jobs(300, 3_600_000);
    let seen = 0;
    for (const key of keysUpTo(600)) {
      b.node.actor("job", key).subscribe(() => seen++);
    }
    await fleet.pass(30_000);
    fleet.calls = {};
    await fleet.pass(60_000);
    assert.deepEqual(Object.keys(fleet.calls).sort(), [
      "findDeleted",
      "findFree",
      "findOverdue",
      "pollNews",
      "readFloor",
      "readHeads",
      "removeExpired",
      "renewLease",
    ]);
    // Every 15 s, the numbers of the watched actors are read in three groups.
    assert.ok(fleet.calls.readHeads! <= 12, `${fleet.calls.readHeads}`);
    assert.deepEqual(
      await fleet.store.findFree!({
        types: ["job"],
        untilMs: Infinity,
        limit: 1,
      }),
      [],
    );
    await a.jobs(600, 0, "note");
    await fleet.pass(1_000);
    assert.equal(seen, 1_200);
  });
}

Deno.test("a burst of timers wakes few actors at a time, and long work takes no place", async () => {
  const fleet = new Fleet();
  const a = await fleet.start();
  const count = isFullRun ? 2_000 : 500;
  await a.jobs(count, 24 * 3_600_000, "later");
  await fleet.pass(59_000);
  fleet.calls = {};
  let waking = 0;
  fleet.onStart = () =>
    waking = Math.max(waking, fleet.calls.load! - fleet.runs.length);
  await fleet.pass(1_100);
  assert.deepEqual([fleet.runs.length, fleet.calls.load], [count, count]);
  assert.ok(waking <= 64, `${waking} at once`);
});

Deno.test("a burst starts about 2,000 pieces of long work a second, and short work at once", async () => {
  const starts = [], count = isFullRun ? 3_000 : 2_200;
  for (const workMs of [3_600_000, 10]) {
    const fleet = new Fleet();
    const a = await fleet.start();
    await a.jobs(count, workMs, "later");
    await fleet.pass(60_500);
    starts.push(fleet.runs.length);
    await fleet.pass(1_000);
    assert.equal(fleet.runs.length, count);
  }
  assert.ok(starts[0]! >= 2_000 && starts[0]! <= 2_064, `${starts[0]} started`);
  assert.equal(starts[1], count);
});

Deno.test("kept replies and an unchanged large state are not written again", async () => {
  const fleet = new Fleet();
  const a = await fleet.start();
  let last!: Append;
  a.link.fails = (method, [batch]) => {
    if (method === "append") last = (batch as Append[])[0]!;
    return false;
  };
  const actor = a.node.actor("counter", "1");
  const echo = { type: "echo", text: "x".repeat(1_000) };
  await actor.ask(echo);
  const before = JSON.stringify(last).length;
  for (const id of keysUpTo(256)) await actor.ask(echo, { id });
  await actor.ask(echo);
  assert.ok(JSON.stringify(last).length < 1.1 * before);

  await actor.ask({ type: "keep", text: "x".repeat(200_000) });
  assert.ok(!last.commit!.keepsState);
  for (const options of [{}, { id: "new" }]) {
    await actor.ask({ type: "echo", text: "" }, options);
    assert.ok(last.commit!.keepsState);
  }
});

Deno.test("at twice its rate, a node answers at that rate and refuses the rest as busy", async () => {
  class Slow extends MemoryStore {
    override async append(batch: readonly Append[]) {
      await new Promise<void>((done) =>
        fleet.sim.clock.setTimeout(done, batch.length * 2)
      );
      return super.append(batch);
    }
  }
  const fleet = new Fleet(false, new Slow());
  const { node } = await fleet.start();
  const failures = new Set();
  let answered = 0;
  const seconds = isFullRun ? 24 : 12;
  for (let tick = 0; tick < 10 * seconds; tick++) {
    for (const key of keysUpTo(100)) {
      node.actor("counter", `${tick}.${key}`).ask({ type: "add" }).then(
        () => answered++,
        ({ code }) => failures.add(code),
      );
    }
    await fleet.pass(100);
  }
  assert.deepEqual([...failures], ["busy"]);
  assert.ok(answered >= 0.9 * seconds * 500, `${answered} answered`);
});
