import assert from "node:assert/strict";
import { counter } from "./fleet.ts";
import { Replicas } from "./replicas.ts";

Deno.test("a type whose singleton has an invalid key is not hosted, so the call can be made again", async () => {
  await using replicas = new Replicas();
  const node = await replicas.start();
  assert.throws(
    () => node.host("counter", counter, { singleton: "" }),
    /Invalid key/,
  );
  node.host("counter", counter, { singleton: "main" });
  const asked = node.actor("counter", "main").ask({ type: "add" });
  assert.equal(await replicas.sim.settle(asked), 1);
});
