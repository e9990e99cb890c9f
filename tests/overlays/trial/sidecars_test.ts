/**
 * The trial of named clients whose hosts are deployed again and again. Each deployment keeps the node's name, the host's
 * address or both, and a host may get the former address of another one.
 *
 * - A client gets the event that was published while it was away, or a gap.
 * - The client of another host gets each event once and no gap, even if it has the same name.
 *
 * @module
 */
import assert from "node:assert/strict";
import { connectOverlay } from "../../../mod.ts";
import { scenario } from "../../support/sim_scenario.ts";
import { Cloud, ipOf, publish, symmetric_key, town } from "../cloud.ts";

const changes = ["new address", "freed address", "name", "nothing"] as const;

/** Each run begins with these deployments, which chance rarely produces. */
const opening = [
  { index: 0, closesFirst: true, change: "new address" },
  { index: 0, closesFirst: false, change: "new address" },
  { index: 1, closesFirst: true, change: "freed address" },
  { index: 1, closesFirst: true, change: "name" },
] as const;

async function play(seed: number, seeds: string | undefined) {
  const cloud = new Cloud(seed), { sim } = cloud;
  const pick = <Item>(items: readonly Item[]) =>
    items[Math.floor(sim.random.next() * items.length)]!;

  async function start(host: number, name: string) {
    const node = await cloud.start(host, { seeds, member_name: name });
    const client = await sim.settle(connectOverlay(
      { overlay: "town", symmetric_key, member_name: "sidecar" },
      { ...sim.host(ipOf(host)), warn() {} },
    ));
    const got: (number | "gap")[] = [];
    town.via(client).on("tick", ({ n }) => void got.push(n), {
      onMissed: () => void got.push("gap"),
    });
    await cloud.wait(3_000);
    return { host, name, node, client, got };
  }

  cloud.list(0);
  const publisher = await cloud.start(0, { seeds });
  const pods = [await start(1, "a"), await start(2, "b")];
  let freeHost = 3;
  for (let n = 0; n < 10; n++) {
    const { index, closesFirst, change } = opening[n] ?? {
      index: pick([0, 1]),
      closesFirst: pick([true, false]),
      change: pick(changes),
    };
    const old = pods[index]!, other = pods[1 - index]!;
    if (closesFirst) await sim.settle(old.client.close());
    await cloud.wait(100);
    await cloud.stop(old.node);
    if (!closesFirst) await sim.settle(old.client.close());
    await cloud.wait(1_000);
    publish(publisher, n);

    if (change === "new address") freeHost = 10 + n;
    const host = change.endsWith("address") ? freeHost : old.host;
    if (host !== old.host) freeHost = old.host;
    const next = await start(host, change === "name" ? `pod ${n}` : old.name);
    pods[index] = next;
    assert.deepEqual(
      { n, change, next: next.got.splice(0), other: other.got.splice(0) },
      { n, change, next: [closesFirst ? "gap" : n], other: [n] },
    );
  }
}

scenario(
  "with seeds, a named client is recognised after each deployment",
  (seed) => play(seed, "web"),
  { count: 4 },
);

scenario(
  "with multicast, a named client is recognised after each deployment",
  (seed) => play(seed, undefined),
  { count: 4 },
);
