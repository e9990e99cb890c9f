/**
 * With `seeds`, a member at a node's own address may be its killed run, or a node in another private network.
 *
 * @module
 */
import assert from "node:assert/strict";
import { count, filtered, Town, town } from "./town.ts";
import { Run } from "./trial/run.ts";
import { someOf } from "../support/sim_scenario.ts";

const sale = { type: "sale" } as const;

for (const [seed, downMs] of someOf(
  "times of being down",
  [[1, 300], [3, 9_000]] as const,
)) {
  Deno.test(`a node that was down for ${downMs} ms refuses neither its own events nor its client's backlog`, async () => {
    const it = new Town(seed), settings = { seeds: ["10.0.0.1", "10.0.0.2"] };
    const listeners = [];
    for (const host of [1, 2]) {
      listeners.push(count(await it.node(it.host(host), settings), "sale"));
    }
    const first = new Run(it.sim, "10.0.0.3", false);
    count(await it.node(first.world(), settings), "sale");
    const till = town.via(await it.client(it.host(3)));
    await it.wait(6_000);
    first.end(it.now());
    for (let n = 0; n < 600; n++) till.publish(sale);
    await it.wait(downMs);
    const node = await it.node(it.host(3), settings), reasons: string[] = [];
    listeners.push(count(node, "sale"));
    node.events.subscribe((event) => {
      if (event.type === "digests_refused") reasons.push(event.reason);
    });
    await it.wait(8_000);
    for (let n = 0; n < 600; n++) town.via(node).publish(sale);
    await it.wait(8_000);
    assert(!reasons.includes("rate_limited"));
    assert.deepEqual(listeners.map(({ events }) => events), [
      1_200,
      1_200,
      1_200,
    ]);
  });
}

Deno.test("a seed relays between two nodes with the same private address", async () => {
  const it = new Town(), settings = { seeds: ["10.0.0.1"] };
  const shared = "172.17.0.2", nat = "10.0.0.9";
  // Others see `nat`, and get through only after this host has sent to them. To itself, it is `shared`.
  const contacted = new Set(["127.0.0.1"]);
  const behindNat = filtered(it.sim.host(nat), {
    receive(pass, bytes, from) {
      if (from.address === nat) pass(bytes, { ...from, address: shared });
      else if (contacted.has(from.address)) pass(bytes, from);
    },
    send(pass, bytes, to) {
      if (to.address === shared) return pass(bytes, { ...to, address: nat });
      contacted.add(to.address);
      if (to.address !== nat) pass(bytes, to);
    },
  });
  count(await it.node(it.host(1), settings), "sale");
  const sales = count(await it.node(it.sim.host(shared), settings), "sale");
  await it.wait(5_700);
  const till = town.via(await it.node(behindNat, settings));
  await it.wait(6_000);
  for (let n = 0; n < 50; n++) {
    till.publish(sale);
    await it.wait(300);
  }
  await it.wait(6_000);
  assert.equal(sales.events, 50);
});
