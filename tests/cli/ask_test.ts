import assert from "node:assert/strict";
import type { NodeSettings } from "rookery";
import { fromDurable, MemoryStore } from "rookery/durable";
import { createMachine } from "xstate";
import { appendOf } from "../durable/append_of.ts";
import { account } from "../support/account.ts";
import { counter } from "../processes/typed/actors.ts";
import { RestWorld } from "../http/rest_world.ts";
import { asked, root } from "./client_world.ts";

Deno.test("ask prints the reply, or the new snapshot, as JSON", async () => {
  await using world = await RestWorld.start();
  world.node.spawn("counter", counter);
  const add = ["ask", "counter", '{"type": "add", "n": 5}', ...root];
  const { code, out } = await asked(world, ...add);
  assert.equal(code, 0);
  assert.equal(JSON.parse(out.join("\n")).context.count, 5);
  assert(out.length > 1, "not indented");
  assert.equal((await asked(world, ...add, "--json")).out.length, 1);
  for (const event of ['{"type": "get"}', "get"]) {
    const { out } = await asked(world, "ask", "counter", event, ...root);
    assert.deepEqual(out, ["10"]);
  }
});

Deno.test("send prints nothing unless the event might be dropped", async () => {
  await using world = await RestWorld.start();
  world.node.spawn("counter", counter);
  const add = '{"type": "add", "n": 5}';
  const sent = await asked(world, "send", "counter", add, ...root);
  assert.deepEqual(sent, { code: 0, out: [], err: "" });
  assert.deepEqual(
    (await asked(world, "ask", "counter", "get", ...root)).out,
    ["5"],
  );
  const early = await asked(world, "send", "late", add, ...root);
  assert.equal(early.code, 0);
  assert.match(early.err, /^late is busy or not running yet/);
});

Deno.test("with --group, one member of the group gets the event", async () => {
  await using world = await RestWorld.start();
  for (const name of ["one", "other"]) {
    world.node.spawn(name, counter, { groups: ["counters"] });
  }
  for (const command of ["ask", "send"]) {
    const add = [command, "counters", '{"type": "add", "n": 1}', "--group"];
    assert.equal((await asked(world, ...add, ...root)).code, 0);
  }
  const counts = await Promise.all(
    ["one", "other"].map((name) =>
      world.done(world.node.actor(name).ask({ type: "get" }))
    ),
  );
  assert.equal(counts[0] + counts[1], 2);
});

Deno.test("a missing actor ends the command with 1, invalid JSON with 2", async () => {
  await using world = await RestWorld.start();
  const nobody = await asked(world, "ask", "nobody", "get", ...root);
  assert.equal(nobody.code, 1);
  assert.match(nobody.err, /^error: nobody is not running/);
  const wrong = await asked(world, "ask", "nobody", "{type: get}", ...root);
  assert.equal(wrong.code, 2);
  assert.match(wrong.err, /^error: Cannot parse the event: invalid JSON/);
});

Deno.test("with --key and --id, a durable actor gets the event once", async () => {
  const world = await RestWorld.start(
    undefined,
    undefined,
    undefined,
    {},
    { durable: { store: new MemoryStore() } },
  );
  world.node.host("account", account);
  const key = ["--key", "a&b=+ é"];
  const send = [
    "send",
    "account",
    '{"type": "deposit", "cents": 5}',
    "--id",
    "once",
    ...root,
  ];
  assert.deepEqual(await asked(world, ...send, ...key), {
    code: 0,
    out: [],
    err: "",
  });
  assert.deepEqual((await asked(world, ...send, ...key, "--json")).out, [
    '{"stored":true}',
  ]);
  assert.equal(
    await world.done(
      world.node.actor("account", key[1]).ask({ type: "balance" }),
    ),
    5,
  );
  // As in code, quotes are a part of the id.
  await asked(world, ...send.with(4, '"once"'), ...key);
  assert.equal(
    await world.done(
      world.node.actor("account", key[1]).ask({ type: "balance" }),
    ),
    10,
  );
  const toGroup = await asked(world, ...send, "--group");
  assert.match(toGroup.err, /--id doesn.t work with --group/);
  const late = await asked(
    world,
    "ask",
    "nobody",
    "get",
    "--timeout-ms",
    "70",
    ...key,
    ...root,
  );
  assert.match(late.err, /waited 70 ms/);
  await world.done(world.node.stop());
});

Deno.test("ask and send take the names that the inspector shows", async () => {
  await using world = await hosting();
  const run = (...args: string[]) => asked(world, ...args, ...root);
  const add = '{"type": "add", "n": 5}';
  for (const type of ["room", "order"]) {
    for (const key of ["a/b", "-ä ?#%2F", "20240101x", "20240101", "1.0.4"]) {
      await run("send", type, add, `--key=${key}`);
      const { out } = await run("ask", `${type}/${key}`, "get");
      assert.deepEqual(out, ["5"], key);
    }
    await run("send", type, add, "--key", "202401029");
    assert.deepEqual((await run("ask", `${type}/20240102`, "get")).out, ["0"]);
  }
  const spawn = await run("ask", "counter/9.9.9", "get");
  assert.match(spawn.err, /counter\/9\.9\.9 is not running/);
  assert.match((await run("ask", "a/b", "get", "--group")).err, /group a\/b/);
  await world.done(world.node.stop());
});

Deno.test("ask and send take the short name of a child, unless it is unclear", async () => {
  const store = new MemoryStore();
  await using world = await hosting({ durable: { store } });
  const { node } = world;
  const run = (...args: string[]) => asked(world, ...args, ...root);
  const actors = { order: fromDurable("order") };
  node.host("top", createMachine({ invoke: { src: "order" } }, { actors }));
  await world.done(node.actor("top", "1").create());
  await world.sim.advanceAsync(1_000);
  const { id } = (await store.list({ type: "order", limit: 1 }))[0]!;
  const name = `order/${id.slice(-36, -28)}`;
  await run("send", name, '{"type": "add", "n": 5}');
  assert.deepEqual((await run("ask", id, "get")).out, ["5"]);
  const { state } = (await store.load(id))!;
  await store.append([appendOf(`${id}0`, { state })]);
  const unclear = await run("ask", name, "get");
  assert.equal(unclear.code, 2);
  assert.match(unclear.err, /fits several actors/);
  await world.done(node.stop());

  await using blind = await hosting({ inspector: false });
  const { err } = await asked(blind, "ask", name, "get", ...root);
  assert.match(err, /may be the short name of a child/);
  await blind.done(blind.node.stop());
});

Deno.test("chart and actors take the names that the inspector shows", async () => {
  await using world = await hosting();
  const run = (...args: string[]) => asked(world, ...args, ...root);
  const chart = await run("chart", "actors/counter");
  for (const name of ["counter", "room", "room/a/b", "order", "order/42"]) {
    assert.deepEqual(await run("chart", name), chart, name);
  }
  assert.match((await run("actors", "counter")).out[1]!, /^actors\/counter /);
  await world.done(world.node.stop());
});

/** A node that has a counter of each kind. */
async function hosting(more: NodeSettings = {}): Promise<RestWorld> {
  const world = await RestWorld.start(
    undefined,
    undefined,
    undefined,
    {},
    { durable: { store: new MemoryStore() }, ...more },
  );
  world.node.spawn("counter", counter);
  world.node.host("room", counter, { store: false });
  world.node.host("order", counter);
  return world;
}
