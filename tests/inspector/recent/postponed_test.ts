import assert from "node:assert/strict";
import { postpone } from "rookery";
import { recentEvents } from "rookery/inspector";
import { MemoryStore } from "rookery/durable";
import { fromPromise } from "xstate";
import { ran, root } from "../../cli/client_world.ts";
import { Cluster, kinds, startActor } from "./cluster.ts";

const shop = {
  initial: "closed",
  states: {
    closed: { on: { buy: postpone, quit: "over" } },
    over: { type: "final" },
  },
};

function start(cluster: Cluster): ReturnType<Cluster["start"]> {
  const durable = { store: new MemoryStore() };
  return cluster.start({ recent_details: true, durable });
}

async function recent(cluster: Cluster, ...args: string[]): Promise<string> {
  const { out, err } = await ran(["recent", ...args, ...root], cluster.send);
  return `${out.join("\n")}\n${err}`;
}

for (const kind of kinds) {
  Deno.test(`recent shows what waits, and why an ask was never taken (${kind})`, async () => {
    await using cluster = new Cluster();
    const { sim } = cluster;
    const actor = startActor(await start(cluster), kind, "shop", shop);
    await sim.settle(actor.snapshot());
    const ask = (n: number, timeoutMs: number): Promise<string> =>
      actor.ask({ type: "buy", n }, { timeoutMs })
        .catch((error: { code: string }) => error.code);
    const asks = [ask(1, 1_000)];
    await sim.advanceAsync(10);
    asks.push(ask(2, 60_000), ask(3, 60_000));
    await sim.advanceAsync(3_000);
    const waiting = await recent(cluster, "shop");
    assert.equal(waiting.match(/buy +postponed in closed/g)?.length, 3);
    assert.match(
      waiting,
      /withdrawn in closed \(The caller gave up\) +{"n":1}/,
    );
    assert.match(waiting, /: shop(\/1)? has 2 "buy" postponed, since 20/);
    assert.doesNotMatch(await recent(cluster, "other"), /postponed/);
    assert.match(await recent(cluster, '"n":3'), /has 2 "buy" postponed/);
    assert.match(await recent(cluster, '"n":2'), /has 2 "buy" postponed/);
    assert.doesNotMatch(await recent(cluster, '"n":1'), /has 2 "buy"/);

    actor.send({ type: "quit" });
    const codes = await sim.settle(Promise.all(asks));
    assert.deepEqual(codes, ["timeout", "exit", "exit"]);
    const troubles = await recent(cluster, "--troubles");
    assert.deepEqual(troubles.match(/withdrawn|dropped|postponed|{"n":\d}/g), [
      ...["withdrawn", '{"n":1}'],
      ...["dropped", '{"n":2}'],
      ...["dropped", '{"n":3}'],
    ]);
  });

  Deno.test(`only --troubles names postpone for an event that a busy state has ignored (${kind})`, async () => {
    await using cluster = new Cluster();
    const node = await start(cluster);
    const src = fromPromise(() =>
      new Promise<void>((end) => cluster.sim.clock.setTimeout(end, 1_000))
    );
    const actor = startActor(node, kind, "account", {
      initial: "idle",
      states: {
        idle: { on: { deposit: "saving" } },
        saving: { invoke: { src, onDone: "idle" } },
      },
    });
    actor.send({ type: "deposit" });
    actor.send({ type: "deposit" });
    await assert.rejects(
      cluster.sim.settle(actor.ask({ type: "deposit" })),
      (error: Error) => !error.message.includes("postpone"),
    );
    await cluster.sim.advanceAsync(2_000);
    const advice = (await recent(cluster, "--troubles")).match(/.*postpone.*/g);
    assert.equal(advice?.length, 1);
    assert.match(advice[0], /double click.*on: { deposit: postpone }$/);
    const others = [
      await recent(cluster),
      recentEvents([node]),
      ...cluster.log,
    ];
    assert.doesNotMatch(others.join(), /postpone/);
  });
}

Deno.test("an ignored event is listed although a mistake in its machine prevents advice", async () => {
  await using cluster = new Cluster();
  const node = await start(cluster);
  startActor(node, "named", "door", {
    initial: "shut",
    states: { shut: {}, rare: { initial: "typo", states: { one: {} } } },
  }).send({ type: "knock" });
  await cluster.sim.advanceAsync(100);
  assert.match(recentEvents([node]), /knock +ignored/);
});

Deno.test("the guard of postpone never shows as a false one", async () => {
  await using cluster = new Cluster();
  const node = await start(cluster);
  startActor(node, "named", "door", {
    initial: "shut",
    states: {
      shut: { on: { pass: { ...postpone, target: "opening" } } },
      opening: { on: { "*": postpone }, after: { 100: "open" } },
      open: { on: { pass: "shut" } },
    },
  }).send({ type: "pass" });
  await cluster.sim.advanceAsync(1_000);
  assert.match(recentEvents([node]), /open → shut/);
  assert.doesNotMatch(recentEvents([node]), /canWait|false/);
});
