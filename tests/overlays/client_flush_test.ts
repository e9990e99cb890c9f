/**
 * A client's `flush()` waits for the subscribers of its own events, and for no others.
 *
 * @module
 */
import assert from "node:assert/strict";
import { count, picture, Town, town } from "./town.ts";
import { Run } from "./trial/run.ts";

const sale = { type: "sale" } as const;

/** A camera and a till are clients of a node that has just started. An archive needs seconds for the camera's pictures. */
async function shop() {
  const it = new Town();
  const start = (host: number, member_name: string, eachMs: number) =>
    it.node(it.slowed(it.host(host), { eachMs }), { member_name });
  const pictures = count(await start(2, "archive", 10), "picture");
  const sales = count(await start(3, "printer", 2), "sale");
  await it.wait(3_000);
  // The node learns of the subscribers only after its clients have published.
  it.sim.network.partition([["10.0.0.1"]]);
  it.at(it.now() + 120, () => it.sim.network.heal());
  await it.node(it.host(1));
  const camera = town.via(await it.client(it.host(1)));
  const till = town.via(await it.client(it.host(1)));
  const flush = () =>
    till.flush().then((silent) => ({
      silent,
      sales: sales.events,
      pictures: pictures.events,
    }));
  return { it, camera, till, flush };
}

for (const ageMs of [0, 3_000]) {
  Deno.test(`a flush doesn't wait for a neighbour's slow subscriber, ${ageMs} ms after the node's start`, async () => {
    const { it, camera, till, flush } = await shop();
    await it.wait(ageMs);
    camera.publish(picture(200_000));
    await it.wait(30);
    till.publish(sale);
    assert.deepEqual(await it.sim.settle(flush()), {
      silent: [],
      sales: 1,
      pictures: 0,
    });
  });
}

Deno.test("a flush doesn't wait for a neighbour's slow subscriber if its own subscriber restarts meanwhile", async () => {
  const { it, camera, till, flush } = await shop();
  const run = new Run(it.sim, "10.0.0.1", false);
  const named = { member_name: "display", secret: "its own" };
  count(await it.client(run.world(), named), "sale");
  await it.wait(1_000);
  run.end(it.now());
  camera.publish(picture(200_000));
  await it.wait(30);
  till.publish(sale);
  const flushed = flush();
  await it.wait(100);
  const next = count(await it.client(it.host(1), named), "sale");
  assert.equal((await it.sim.settle(flushed)).pictures, 0);
  await it.wait(10);
  assert.equal(next.events, 1);
});

Deno.test("a flush covers the client's events, and names only silent subscribers", async () => {
  const { it, camera, till, flush } = await shop(), { sim } = it;
  for (let n = 0; n < 40; n++) till.publish(picture(2_000));
  assert.deepEqual(await sim.settle(flush()), {
    silent: [],
    sales: 0,
    pictures: 40,
  });

  camera.publish(picture(200_000));
  await it.wait(30);
  till.publish(sale);
  const flushed = flush();
  await it.wait(1);
  till.publish(picture(10));
  const { silent, sales } = await sim.settle(flushed);
  assert.deepEqual([silent, sales], [[], 1]);
  assert.deepEqual(await sim.settle(flush()), {
    silent: [],
    sales: 1,
    pictures: 42,
  });

  sim.network.partition([["10.0.0.2"]]);
  till.publish(picture(10));
  assert.deepEqual((await sim.settle(flush())).silent, ["archive"]);
});

Deno.test("a flush names the silent subscriber that loses an event if the client's node is then killed", async () => {
  const it = new Town(), { sim } = it;
  const printer = await it.node(it.host(2), { member_name: "printer" });
  const sales = count(printer, "sale");
  const run = new Run(sim, "10.0.0.1", false);
  await it.node(run.world(), { member_name: "shop" });
  const till = town.via(await it.client(it.host(1)));
  await it.wait(3_000);
  sim.network.partition([["10.0.0.2"]]);
  till.publish(sale);
  assert.deepEqual(await sim.settle(till.flush()), ["printer"]);

  run.end(it.now());
  await it.node(it.host(1), { member_name: "shop" });
  sim.network.heal();
  till.publish(sale);
  await it.wait(10_000);
  // The reference states this limit: only the killed node had the first sale.
  assert.deepEqual(sales, { events: 1, gaps: 0 });
});
