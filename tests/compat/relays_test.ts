/**
 * A unicast node relays events to nodes of 0.5.0, although they resemble gossiperl's daemons.
 *
 * @module
 */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { gathered, key } from "../overlays/worlds.ts";
import { needsRelease, releaseFolder, seventhRelease } from "./checkout.ts";

const setups = [
  { from: "old", to: "old", cipher: "aes-256-cbc", isCut: false },
  { from: "old", to: "old", cipher: "aes-256-cbc", isCut: true },
  { from: "old", to: "old", cipher: "aes-256-gcm", isCut: true },
  { from: "old", to: "new", cipher: "aes-256-cbc", isCut: true },
  { from: "new", to: "old", cipher: "aes-256-cbc", isCut: true },
] as const;

for (const { from, to, cipher, isCut } of setups) {
  const path = isCut ? "only through a hub" : "directly";
  Deno.test({
    name:
      `an event arrives once if ${from} reaches ${to} ${path}, with ${cipher}`,
    ignore: needsRelease(seventhRelease),
  }, async () => {
    const { href } = pathToFileURL(`${releaseFolder(seventhRelease)}/mod.ts`);
    const old: typeof startNode = (await import(href)).startNode;
    const sim = simulation({ seed: 1 }), racks = { default: ["10.0.0.1"] };
    const start = async (age: "old" | "new", ip: string) => {
      const bus = { ip, port: 6666, symmetric_key: key, cipher, racks };
      const settings = { topologies: {}, overlays: { bus } };
      const starting = (age === "old" ? old : startNode)(
        settings,
        sim.host(ip),
      );
      return (await sim.settle(starting)).overlays;
    };
    sim.network.setLink("10.0.0.2", "10.0.0.3", { lossRate: Number(isCut) });
    sim.network.setLink("10.0.0.3", "10.0.0.2", { lossRate: Number(isCut) });
    (await start("new", "10.0.0.1")).subscribe("bus", ["chat"]);
    const publisher = await start(from, "10.0.0.2");
    const got = gathered(
      (await start(to, "10.0.0.3")).subscribe("bus", ["chat"]),
    );
    await sim.advanceAsync(30_000);
    publisher.publish("bus", "chat", []);
    await sim.advanceAsync(6_000);
    assert.equal(got.length, 1);
  });
}
