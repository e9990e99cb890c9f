/**
 * Messages in Elixir's forms arrive, or the node says why they don't.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { t } from "rookery/erlang";
import { atom, Float, text, tuple } from "rookery/etf";
import { eventsOf } from "../support/sim_distribution.ts";
import { pair } from "../support/typed_pair.ts";

const orders = { placed: { id: t.int } };

Deno.test("broadcasts arrive once and in order, also right after pubsub() and after a new connection", async () => {
  await using nodes = await pair();
  const { a, b, pass, settle } = nodes, heard: number[] = [];
  a.pubsub("Shop.PubSub", orders).subscribe(
    "orders",
    ({ id }) => heard.push(id),
  );
  await pass(30_000);
  const place = (id: number) =>
    b.pubsub("Shop.PubSub", orders).broadcast("orders", { type: "placed", id });
  for (const id of [1, 2, 3, 4]) {
    place(id);
    await pass(1);
  }
  await pass(30_000);
  await settle(b.disconnect(a.name));
  await settle(b.connect(a.name).then(() => place(5)));
  await pass(1_000);
  assert.deepEqual(heard, [1, 2, 3, 4, 5]);
});

Deno.test("a node that has never answered the scope gets no broadcasts", async () => {
  await using nodes = await pair();
  const pubsub = nodes.b.pubsub("Shop.PubSub");
  await nodes.pass(30_000);
  const before = nodes.b.nodes()[0]!.bytesOut;
  pubsub.broadcast("orders", "x".repeat(10_000));
  await nodes.pass(100);
  assert.ok(nodes.b.nodes()[0]!.bytesOut - before < 10_000);
});

Deno.test("a broadcast that has a described tag but doesn't fit is reported once", async () => {
  await using nodes = await pair();
  const pubsub = nodes.a.pubsub("Shop.PubSub", orders);
  pubsub.subscribe("orders", () => {});
  pubsub.subscribe("orders", () => {});
  for (const tag of ["placed", "other"]) {
    nodes.b.pubsub("Shop.PubSub").broadcast("orders", tuple(atom(tag), null));
  }
  await nodes.pass(5_000);
  assert.deepEqual(
    eventsOf(nodes.cluster.members[0], "message_dropped").map((
      { to, event, reason, count },
    ) => [to, event, reason, count]),
    [["topic orders", "placed", "no event fits: {placed,nil}", 1]],
  );
});

Deno.test("a described field named type is refused, and leaves its name free", async () => {
  await using nodes = await pair();
  const { a } = nodes, idle = createMachine({});
  const erlang = { mail: { type: t.text } };
  const calls = [
    () => a.spawn("mailer", idle, { erlang }),
    () => a.host("room", idle, { store: false, erlang }),
    () => a.process(`mailer@${a.name}`, erlang),
    () => a.pubsub("Shop.PubSub", { ...orders, ...erlang }),
  ];
  for (const call of calls) assert.throws(call, /^TypeError: .*"mail".*Rename/);
  a.spawn("mailer", idle);
  a.host("room", idle, { store: false });
  await nodes.settle(a.actor("room", "1").snapshot());
});

Deno.test("a float in a function's argument is a number in JSON, and stays a float in the result", async () => {
  await using nodes = await pair();
  const { a, b, settle } = nodes;
  a.functions({
    Prices: {
      json: (value: unknown) => JSON.stringify(value),
      same: (value: unknown) => value,
    },
  });
  const call = (name: string) =>
    settle(
      b.erlang.rpc(a.name, "Elixir.Prices", name, [[19.99, new Float(2)]]),
    );
  assert.equal(text(await call("json")), "[19.99,2]");
  assert.deepEqual(await call("same"), [new Float(19.99), new Float(2)]);
});
