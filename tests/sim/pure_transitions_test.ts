/**
 * All machines of a node have pure transitions, so that steps can be previewed, replayed and tested without an actor.
 *
 * @module
 */
// Must be the first import.
import { checks, problems, steps } from "../support/pure_transitions.ts";
import assert from "node:assert/strict";
import { assign, createActor, setup } from "xstate";
import { runNode } from "../../src/node.ts";
import { crash } from "../../src/otp/mod.ts";
import { key, multicast, textField, Worlds } from "../overlays/worlds.ts";
import { settled } from "../support/settled.ts";
import { cluster } from "../support/sim_cluster.ts";
import { connecting } from "../support/sim_distribution.ts";
import { isFullRun } from "../support/sim_scenario.ts";

if (!isFullRun) checks.repeatsMax = 10;

function assertPure(machines: readonly string[]): void {
  assert.deepEqual([...problems], []);
  const missing = machines.filter((machine) => !steps.has(machine));
  assert.deepEqual(missing, [], "each of them took a step");
}

Deno.test("the machines of discovery, the distribution and supervision have pure transitions", async () => {
  await using formed = await cluster(
    3,
    { seed: 1 },
    {
      ...connecting({ connect: ["n2@10.0.0.2", "gone@10.0.0.9"] }),
      http: { port: 8_080 },
      inspector: true,
    },
  );
  const { sim, members: [a, b] } = formed;
  sim.advance(10_000);
  const viewers = `rookery_inspector@${b.name}`;
  await settled(sim, a.node.erlang.actor(viewers).call("?").catch(() => {}));
  for (let crashes = 0; crashes < 5; crashes++) {
    for (const path of ["distribution/epmd", "topologies/gossip/beacon"]) {
      crash(b.node.root.system.get(path), new Error("test"));
    }
    sim.advance(100);
  }
  const nameless = runNode(
    { topologies: { gossip: {} } },
    { world: sim.host("10.0.0.4") },
  );
  await (await settled(sim, nameless)).stop();
  sim.network.partition([[a.address]]);
  sim.advance(200_000);
  assertPure([
    ...[
      "identity",
      "peers",
      "peer",
      "beacon",
      "socket",
      "http_listener",
      "inspector",
    ],
    ...["connections", "connection", "processes", "listener", "epmd"],
    ...["node", "topologies", "topology", "distribution"],
  ]);
});

Deno.test("the machines of overlays and their clients have pure transitions", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const { node: other } = await world.node("10.0.0.2", multicast());
  const client = await world.client("10.0.0.1", "printer");
  const events = client.subscribe(["chat"]);
  await world.sim.advanceAsync(5_000);
  other.overlays.publish("office", "chat", textField("hello"));
  await world.sim.advanceAsync(5_000);
  await other.stop();
  await world.sim.advanceAsync(120_000);
  const unicast = { ip: "10.0.0.1", port: 6666, symmetric_key: key };
  await world.done(node.overlays.reconfigure("office", unicast));
  await world.sim.advanceAsync(5_000);
  events.close();
  assertPure([
    ...["multicast", "bridge", "members", "member", "subscriptions"],
    ...["unicast", "streams", "overlay_client"],
  ]);
});

Deno.test("a transition that changes a table while XState decides is reported", () => {
  const types = { context: {} as { names: Set<string>; count: number } };
  const impure = setup({ types }).createMachine({
    id: "impure",
    context: { names: new Set(), count: 0 },
    on: {
      add: {
        actions: assign(({ context }) => ({
          count: context.names.add(`n${context.names.size}`).size,
        })),
      },
    },
  });
  createActor(impure).start().send({ type: "add" });
  const [changed, differs] = problems;
  assert.match(changed!, /^impure on add changes a Set/);
  assert.match(differs!, /^impure on add did/);
  problems.clear();
});
