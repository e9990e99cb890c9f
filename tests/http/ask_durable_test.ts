import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { account } from "../support/account.ts";
import { as, RestWorld, users } from "./rest_world.ts";

Deno.test("REST reaches a durable actor by key, and succeeds only once the event is stored", async () => {
  const store = new MemoryStore();
  const world = await RestWorld.start(
    users,
    undefined,
    undefined,
    {},
    { durable: { store } },
  );
  world.node.host("account", account);
  const deposit = { type: "deposit", cents: 5 };
  const post = (path: string, json: object = deposit, id?: string) =>
    world.ask("POST", `/v1/${path}`, {
      as: as.root,
      json,
      headers: id === undefined ? {} : { "idempotency-key": id },
    });
  for (const _ of [1, 2]) {
    const { status, json } = await post(
      "actors/account/send?key=a%2Fb",
      deposit,
      "once",
    );
    assert.deepEqual([status, json], [200, { stored: true }]);
    assert.match((await store.load("account/a/b"))!.state, /"cents":5,/);
  }
  assert.equal(
    (await post("actors/account/ask?key=a/b", { type: "balance" })).json,
    5,
  );
  for (
    const [status, path, type] of [
      [422, "actors/account/send", "close"],
      [422, "actors/account/ask", "close"],
      [422, "actors/account/send?key=", "close"],
      [422, "groups/account/send?key=1", "close"],
      [422, "actors/account/ask?key=1&timeout_ms=1s", "close"],
      [422, "actors/account/send?key=1", "fail"],
      [409, "actors/account/send?key=1", "unknown"],
      [200, "actors/account/send?key=1", "close"],
      [409, "actors/account/send?key=1", "close"],
      [404, "actors/acount/send?key=1&timeout_ms=50", "close"],
    ] as const
  ) {
    assert.equal(
      (await post(path, { type })).status,
      status,
      `${path} ${type}`,
    );
  }
  assert.equal(
    (await post("actors/account/ask?key=2", deposit, "")).status,
    422,
  );

  store.append = () => Promise.reject(new Error("disk full"));
  const late = await post("actors/account/send?key=2&timeout_ms=300");
  assert.equal(late.status, 504);
  assert.match(late.json.detail, /within 300 ms/);
  await world.done(world.node.stop());
});
