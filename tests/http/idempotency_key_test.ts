import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { served } from "../serve/world.ts";
import { account } from "../support/account.ts";
import { as, RestWorld, users } from "./rest_world.ts";

const deposit = { type: "deposit", cents: 1 } as const;

/** The keys in a row name one id. */
const equalKeys = [
  ['"a"', "a", '"a"'],
  ["b", '"b"'],
  ['c"\\ /%%', '"c\\"\\\\ /%%"'],
  // These aren't quoted strings.
  ['"a'],
  ['"a"b"'],
  ['"\\u0061"'],
];

const kinds = {
  durable: {},
  saved: { store: { everyMs: 1_000 } },
  "in-memory": { store: false },
} as const;

async function restWith(options: object) {
  const world = await RestWorld.start(
    users,
    undefined,
    undefined,
    {},
    { durable: { store: new MemoryStore() } },
  );
  world.node.host("account", account, options);
  const own = world.node.actor("account", "1");
  return {
    post: async (key: string): Promise<number> =>
      (await world.ask("POST", "/v1/actors/account/ask?key=1", {
        as: as.root,
        json: deposit,
        headers: { "idempotency-key": key },
      })).status,
    call: (id: string) => world.done(own.ask(deposit, { id })),
    balance: () => world.done(own.ask({ type: "balance" })),
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

for (const [kind, options] of Object.entries(kinds)) {
  Deno.test(`REST: a quoted Idempotency-Key equals the bare one (${kind})`, async () => {
    await using rest = await restWith(options);
    for (const [at, keys] of equalKeys.entries()) {
      for (const key of keys) assert.equal(await rest.post(key), 200, key);
      assert.equal(await rest.balance(), at + 1, String(keys));
    }
    assert.equal(await rest.post('""'), 422);
    // In code, quotes are a part of the id.
    await rest.call("a");
    assert.equal(await rest.balance(), equalKeys.length);
    await rest.call('"a"');
    assert.equal(await rest.balance(), equalKeys.length + 1);
  });

  Deno.test(`REST: a retry finds a receipt whose id has the quotes, as in a store of 0.13.0 (${kind})`, async () => {
    await using rest = await restWith(options);
    for (const id of ['"a"', '"b/%"']) await rest.call(id);
    for (const key of ['"a"', '"b/%"', '"a"']) {
      assert.equal(await rest.post(key), 200);
    }
    assert.equal(await rest.balance(), 2);
  });
}

Deno.test("REST: a retry finds a quoted id that only keepIdsMs has kept", async () => {
  await using rest = await restWith({ keepIdsMs: 3_600_000 });
  await rest.call('"a"');
  for (let n = 0; n < 400; n++) await rest.call(`other ${n}`);
  assert.equal(await rest.post('"a"'), 200);
  assert.equal(await rest.balance(), 401);
});

Deno.test("serve: a quoted Idempotency-Key equals the bare one, and finds a receipt of 0.13.0", async () => {
  await using world = await served();
  const post = async (key: string): Promise<number> =>
    (await world.post("ask", { event: deposit }, { "idempotency-key": key }))
      .status;
  const balance = () => world.settle(world.own.ask({ type: "balance" }));
  for (const [at, keys] of equalKeys.entries()) {
    for (const key of keys) assert.equal(await post(key), 200, key);
    assert.equal(await balance(), at + 1, String(keys));
  }
  assert.equal(await post('""'), 400);

  const id = JSON.stringify(["serve", "ann", "deposit", '"old"']);
  await world.settle(world.own.ask(deposit, { id }));
  assert.equal(await post('"old"'), 200);
  assert.equal(await balance(), equalKeys.length + 1);
});
