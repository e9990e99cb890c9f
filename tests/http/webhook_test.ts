import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { account } from "../support/account.ts";
import { as, RestWorld, users } from "./rest_world.ts";

const HOUR_MS = 3_600_000;

/** Delivers a webhook of 5 cents twice, with many other requests and six hours between, and returns the balance. */
async function afterRedelivery(options: object): Promise<number> {
  await using world = await RestWorld.start(
    users,
    undefined,
    undefined,
    {},
    { durable: { store: new MemoryStore() } },
  );
  world.node.host("account", account, options);
  const post = (call: string, json: object, id: string) =>
    world.ask("POST", `/v1/actors/account/${call}?key=shop`, {
      as: as.root,
      json,
      headers: { "idempotency-key": id },
    });
  const deliver = async () => {
    const event = { type: "deposit", cents: 5 };
    assert.equal((await post("send", event, "evt_81")).status, 200);
  };
  await deliver();
  for (let n = 0; n < 400; n++) {
    const shop = world.node.actor("account", "shop");
    await world.done(shop.ask({ type: "balance" }, { id: `evt ${n}` }));
  }
  await world.sim.advanceAsync(6 * HOUR_MS);
  await deliver();
  return (await post("ask", { type: "balance" }, "last")).json;
}

Deno.test("a webhook that is delivered again hours later counts once at a busy actor", async () => {
  assert.equal(await afterRedelivery({}), 5);
  assert.equal(await afterRedelivery({ keepIdsMs: 0 }), 10);
});
