import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { kinds } from "../postpone/cluster.ts";
import { shop } from "../postpone/pages.ts";
import { as, RestWorld, type Sent, users } from "./rest_world.ts";

const stores = {
  keyed: { store: false },
  saved: { store: { everyMs: 20 } },
  durable: {},
} as const;

for (const kind of kinds) {
  Deno.test(`REST refuses an ask to a full actor with 503, and withdraws one whose connection closes or times out (${kind})`, async () => {
    await using world = await RestWorld.start(
      users,
      undefined,
      undefined,
      {},
      { durable: { store: new MemoryStore() }, warnings: false },
    );
    if (kind === "named") world.node.spawn("shop", shop, { postponedMax: 3 });
    else world.node.host("shop", shop, { ...stores[kind], postponedMax: 3 });
    const path = `/v1/actors/shop/ask?${
      kind === "named" ? "" : "key=1&"
    }timeout_ms=`;
    const ask = (json: object, timeoutMs = 20_000, more: Sent = {}) =>
      world.send("POST", path + timeoutMs, { as: as.root, json, ...more });
    const buy = (item: string) => ({ type: "buy", item });
    await world.done(ask({ type: "note", item: "" }));
    const connection = new AbortController();
    const closed = ask(buy("a"), 20_000, { signal: connection.signal });
    const late = ask(buy("b"), 2_000), patient = ask(buy("c"));
    await world.sim.advanceAsync(1_000);

    const refused = await world.done(ask(buy("d")));
    assert.equal(refused.status, 503);
    assert.match((await refused.json()).detail, /busy.*postponedMax/);
    assert.equal((await world.done(late)).status, 504);
    connection.abort();
    await world.done(closed);
    await world.sim.advanceAsync(100);
    await world.done(ask({ type: "open" }));
    assert.equal(await (await world.done(patient)).json(), "c");
  });
}
