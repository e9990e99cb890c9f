/** Lists and `rookery durable check` while a state is renamed, as in docs/guides/durable_machines.md. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { type ByKey, type Node, startNode } from "rookery";
import { setup } from "xstate";
import { ran } from "../cli/client_world.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { host, migrate, orderOf } from "./renamed_machines.ts";
import { Replicas } from "./replicas.ts";
import { unchanged } from "../support/migrations.ts";

const machines = fileURLToPath(new URL("renamed_machines.ts", import.meta.url));

async function keysIn(node: Node, state: string): Promise<string[]> {
  const { actors } = await node.list("order", { state });
  assert.equal(await node.count("order", { state }), actors.length);
  return actors.map(({ key }) => key).sort();
}

async function rename(store: string): Promise<void> {
  const settings = { topologies: {}, durable: { store }, warnings: false };
  const check = () =>
    ran(
      ["durable", "check", machines, "--store", store],
      () => assert.fail(),
    );
  {
    await using before = await startNode(settings);
    before.host("order", orderOf("1", "cooking"));
    await before.actor("order", "a").create();
    await before.actor("order", "b").ask({ type: "pay" });
    await before.actor("order", "c").ask({ type: "serve" });
    await assert.rejects(keysIn(before, "meal.preparing"), /has no state/);
  }
  const { code, out } = await check();
  assert.deepEqual([code, ...out], [0, "order: 3 fit"]);

  await using node = await startNode(settings);
  const warnings: string[] = [];
  node.events.subscribe((event) => {
    if (event.type === "store_warning") warnings.push(event.message);
  });
  const ofStates = () => warnings.filter((text) => text.includes("no state"));
  host(node);
  await node.actor("order", "a").ask({ type: "pay" });
  assert.deepEqual(await keysIn(node, "meal.preparing"), ["a", "b"]);
  assert.deepEqual(ofStates(), []);

  assert.deepEqual(await keysIn(node, "meal.cooking"), []);
  assert.deepEqual(await keysIn(node, "meal.misspelt"), []);
  assert.equal(ofStates().length, 1);
  assert.deepEqual((await check()).out, ["order: 3 fit"]);
}

Deno.test("in SQLite, a renamed state is listed by its new name", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await rename(`${folder}/orders.db`);
});

Deno.test({
  name: "in PostgreSQL, a renamed state is listed by its new name",
  ignore: needs("postgres"),
}, async () => {
  await using server = await PostgresServer.start();
  await rename(await server.newDatabase());
});

Deno.test("the types refuse an old name, and accept a cast", async () => {
  const guest = setup({}).createMachine({
    initial: "resting",
    states: { resting: {} },
  });
  await using all = new Replicas<{ guest: ByKey<typeof guest> }>();
  const node = await all.start();
  node.host("guest", guest, { migrate: unchanged });
  const counts = Promise.all([
    // @ts-expect-error: The machine has no such state.
    node.count("guest", { state: "waiting" }),
    node.count("guest", { state: "waiting" as "resting" }),
  ]);
  assert.deepEqual(await all.sim.settle(counts), [0, 0]);
});

Deno.test("a saved type with migrate can be listed by a name that no actor has", async () => {
  await using all = new Replicas();
  const node = await all.start();
  const store = { everyMs: 100 };
  node.host("order", orderOf("2", "preparing"), { migrate, store });
  await all.sim.settle(node.actor("order", "a").ask({ type: "pay" }));
  await all.sim.advanceAsync(1_000);
  assert.deepEqual(await all.sim.settle(keysIn(node, "meal.cooking")), []);
  assert.deepEqual(await all.sim.settle(keysIn(node, "meal.preparing")), ["a"]);
});
