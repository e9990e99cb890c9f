/**
 * Rookery nodes register with EPMD, or serve it if the host has none.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Beam } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { type Host, type RunningProcess, segment } from "../support/netns.ts";
import { inSoak, takingTurns } from "../support/soak.ts";
import { connectedPair } from "./beam_pair.ts";

const ignore = needs("ip", "erl", "elixir", "epmd");

/** The gate has the takeover, and one of these two owners of EPMD. */
const inTurn = takingTurns("interop beam epmd", 2);

Deno.test(
  inTurn({
    name: "a Rookery node registers with its host's EPMD until it ends",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using _epmd = await startEpmd(lan.host(0));
    await using rookery = await PlainNode.start(lan.host(0));
    await rookery.waitFor("epmd_registered");
    assert.match(await epmdNames(lan.host(0)), /^name rookery at port \d+$/m);
    await using beam = await Beam.start(lan.host(1));
    assert.equal(await beam.eval(`Node.connect(:"${rookery.node}")`), "true");
    await rookery.kill();
    assert.doesNotMatch(await epmdNames(lan.host(0)), /^name rookery/m);
  },
);

Deno.test(
  inTurn({
    name: "BEAM nodes on any host can use the EPMD that a Rookery node serves",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    await using rookery = await PlainNode.start(lan.host(0));
    await rookery.waitFor("epmd_serving");
    await using local = await Beam.start(lan.host(0), { name: "local" });
    const { message } = await rookery.waitFor("distribution_warning", {
      reason: "epmd_needed",
    });
    assert.match(String(message), /node local uses .* "epmd -daemon"/);
    await using remote = await Beam.start(lan.host(1), { name: "remote" });
    assert.deepEqual(
      (await epmdNames(lan.host(0))).match(/^name \w+/gm)?.toSorted(),
      ["name local", "name rookery"],
    );
    assert.equal(await remote.eval(`Node.connect(:"${local.node}")`), "true");
    assert.equal(await remote.eval(`Node.connect(:"${rookery.node}")`), "true");
    assert.equal(await local.eval(`Node.ping(:"${rookery.node}")`), ":pong");
    // EPMD removes nodes that have ended.
    await local.kill();
    assert.doesNotMatch(await epmdNames(lan.host(0)), /^name local/m);
  },
);

Deno.test({
  name:
    "a Rookery node serves EPMD when the real one ends, and stops after `epmd -kill`",
  ignore,
}, async () => {
  await using lan = await segment(2);
  const host = lan.host(0);
  await using first = await startEpmd(host);
  await using rookery = await PlainNode.start(host);
  await rookery.waitFor("epmd_registered");
  first.kill("SIGKILL");
  await first.status;
  await rookery.waitFor("epmd_serving");
  await using beam = await Beam.start(lan.host(1));
  assert.equal(await beam.eval(`Node.connect(:"${rookery.node}")`), "true");

  await host.run(["epmd", "-kill"]);
  await using _second = await startEpmd(host);
  await rookery.waitFor("epmd_registered");
  assert.match(await epmdNames(host), /^name rookery at port \d+$/m);
  assert.equal(await beam.eval(`Node.ping(:"${rookery.node}")`), ":pong");
});

// In the gate, sim/distribution_epmd_test.ts shares an EPMD, and the previous test takes one over.
Deno.test(
  inSoak({
    name:
      "two Rookery nodes on one host share the EPMD that one of them serves",
    ignore,
  }),
  async () => {
    await using pair = await connectedPair();
    const { beam, rookery, lan } = pair;
    await using second = await PlainNode.start(lan.host(0), { name: "second" });
    await second.waitFor("epmd_registered");
    assert.equal(await beam.eval(`Node.connect(:"${second.node}")`), "true");
    await rookery.kill();
    await second.waitFor("epmd_serving");
    await beam.eval(`Node.disconnect(:"${second.node}")`);
    assert.equal(await beam.eval(`Node.connect(:"${second.node}")`), "true");
  },
);

/** Starts a real EPMD and waits until it answers. */
async function startEpmd(host: Host): Promise<RunningProcess> {
  const epmd = host.spawn(["epmd"]);
  for (let round = 0; round < 100; round++) {
    if (await epmdNames(host).then(() => true, () => false)) return epmd;
  }
  throw new Error("EPMD doesn't answer");
}

/** The output of `epmd -names`. */
function epmdNames(host: Host): Promise<string> {
  return host.run(["epmd", "-names"]);
}
