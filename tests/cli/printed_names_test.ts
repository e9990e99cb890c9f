/**
 * Commands take the names that `rookery top` prints.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { withoutStar } from "../../src/cli/printed_names.ts";
import { users } from "../http/rest_world.ts";
import { Cluster, startActor } from "../inspector/recent/cluster.ts";
import { ran } from "./client_world.ts";

Deno.test("only a star that stands for a whole key or child is removed", () => {
  const printed = ["it/*", "it/*/part-*", "it/* (render)", "it"];
  assert.deepEqual(printed.map(withoutStar), ["it", "it", "it", "it"]);
  const others = ["it/7", "it/*7", "it-*", "/*"];
  assert.deepEqual(others.map(withoutStar), others);
});

Deno.test("actors, chart and recent take the names that top prints", async () => {
  await using all = new Cluster();
  const node = await all.start({ recent_events: true });
  const config = { on: { add: { actions() {} } } };
  const cart = startActor(node, "keyed", "cart", config);
  for (const actor of [cart, node.spawn("worker-7", createMachine(config))]) {
    await all.sim.settle(actor.ask({ type: "add" }));
  }
  const output = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await all.sim.settle(ran(
      [...args, "--token", users.read_token],
      (request) =>
        node.http!.fetch(request, { address: "127.0.0.1", port: 50_000 }),
    ));
    assert.equal(code, 0, err);
    return out.join("\n");
  };
  assert.match(await output("actors", "worker-7/*"), /worker-7/);
  assert.match(await output("chart", "worker-7"), /^stateDiagram/);
  assert.match(await output("recent", "cart/*"), /cart\/1 .*add/);
  assert.match(await output("recent", "worker-*"), /worker-7 .*add/);
});
