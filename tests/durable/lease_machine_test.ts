import assert from "node:assert/strict";
import { leaseMachine } from "../../actors/durable/lease.ts";
import { assertCompleteChart } from "../actors/chart.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

function shown({ node }: FleetNode): string {
  return [...node.tree()].find(({ path }) => path === "durable/lease")!.state;
}

Deno.test("the chart of the lease is complete", () => {
  assertCompleteChart(leaseMachine, ["healthy", "waiting", "troubled"]);
});

Deno.test("the tree shows a lease as held, doubted and lost, also after a restart of its machine", async () => {
  const fleet = new Fleet();
  const a = await fleet.start();
  await fleet.pass(60_000);
  assert.equal(shown(a), "heldAlone");
  await fleet.several(1);
  assert.equal(shown(a), "held");
  a.link.fails = () => true;
  await fleet.pass(4_400);
  assert.equal(shown(a), "held");
  await fleet.pass(700);
  assert.equal(shown(a), "doubted");
  await a.node.restart("durable/lease");
  assert.equal(shown(a), "doubted");
  await fleet.pass(5_000);
  a.link.fails = (method) => method === "takeLease";
  await fleet.pass(2_000);
  assert.equal(shown(a), "lost");
  a.link.fails = () => false;
  await fleet.pass(1_000);
  assert.equal(shown(a), "held");
});

Deno.test("a node that had the store to itself doubts its lease if it can't renew after another one came", async () => {
  const fleet = new Fleet();
  const a = await fleet.start();
  await fleet.pass(20_000);
  a.link.fails = () => true;
  await fleet.start();
  await fleet.pass(4_900);
  assert.equal(shown(a), "held");
  await fleet.pass(200);
  assert.equal(shown(a), "doubted");
});

for (const end of ["is killed", "stops"]) {
  Deno.test(`restarts together outlast a dead predecessor, although each ${end} sooner`, async () => {
    const fleet = new Fleet(), settings = { lease_ms: 15_000 };
    const first = await fleet.start(settings);
    await first.jobs(1, 60_000);
    first.kill();
    const runs = [];
    while (runs.length < 4) {
      // Time in which nobody watches proves nothing: the store may have been down.
      await fleet.pass(60_000);
      const next = await fleet.start(settings);
      await fleet.pass(4_600);
      runs.push(fleet.runs.length);
      if (end === "stops") await fleet.sim.settle(next.node.stop());
      else next.kill();
    }
    assert.deepEqual(runs, [1, 1, 1, 2]);
  });
}

Deno.test("a renewal makes the stored silence void", async () => {
  const fleet = new Fleet();
  const a = await fleet.start();
  await a.jobs(1, 60_000);
  for (let round = 0; round < 3; round++) {
    a.link.fails = () => true;
    const other = await fleet.start();
    await fleet.pass(4_000);
    await fleet.sim.settle(other.node.stop());
    a.link.fails = () => false;
    await fleet.pass(1_000);
  }
  assert.deepEqual([fleet.runs.length, a.reported("lease_lost")], [1, []]);
});
