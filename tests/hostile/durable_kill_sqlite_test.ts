import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { loneHost, segment } from "../support/netns.ts";
import { inSoak } from "../support/soak.ts";
import { Actors, faults, killNodes } from "./durable_kill.ts";

const ignore = needs("ip");

Deno.test(
  inSoak({
    name: "durable actors in SQLite keep their promises while nodes are killed",
    ignore,
  }, faults.includes("SQLite")),
  async () => {
    await using host = await loneHost();
    await using actors = new Actors();
    await killNodes(actors, host);
  },
);

Deno.test(
  inSoak({
    name:
      "no work repeats when a host loses its connections, but still reaches the store",
    ignore,
  }, faults.includes("cut")),
  async () => {
    await using lan = await segment(4);
    const [caller, ...hosts] = lan.hosts;
    await using actors = new Actors();
    const nodes = await Promise.all(hosts.map((host) => actors.host(host)));
    const { longestMs, repeatedRuns } = await actors.check(
      caller!,
      10,
      async () => {
        // Random node names decide the placement, so any given host may have no actors. Cut off one that runs work.
        const working = await Promise.any(nodes.map(async (node, index) => {
          await node.waitFor(/^working/);
          return hosts[index]!;
        }));
        await working.interfaceDown();
      },
    );
    assert.ok(
      longestMs > 2_000,
      `the cut delayed no call: the longest took ${longestMs} ms`,
    );
    assert.equal(repeatedRuns, 0);
  },
);
