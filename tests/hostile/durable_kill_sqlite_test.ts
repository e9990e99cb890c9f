import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { loneHost, segment } from "../support/netns.ts";
import { Actors, killNodes } from "./durable_kill.ts";

const ignore = needs("ip");

Deno.test({
  name: "durable actors in SQLite keep their promises while nodes are killed",
  ignore,
}, async () => {
  await using host = await loneHost();
  await using actors = new Actors();
  await killNodes(actors, host);
});

Deno.test({
  name:
    "no work repeats when a host loses its connections, but still reaches the store",
  ignore,
}, async () => {
  await using lan = await segment(4);
  const [caller, ...hosts] = lan.hosts;
  await using actors = new Actors();
  await Promise.all(hosts.map((host) => actors.host(host)));
  const { longestMs, repeatedRuns } = await actors.check(
    caller!,
    10,
    async () => {
      await hosts[0]!.interfaceDown();
    },
  );
  assert.ok(longestMs > 2_000, "the host had no actors");
  assert.equal(repeatedRuns, 0);
});
