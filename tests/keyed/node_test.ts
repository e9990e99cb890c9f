import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { MemoryStore } from "rookery/durable";
import { t } from "rookery/erlang";
import { Atom } from "rookery/etf";
import { add, Nodes, room } from "./rooms.ts";

Deno.test("a node that stops hosts no further type", async () => {
  await using all = new Nodes();
  const node = await all.start({}), stopped = node.stop();
  const refuses = () =>
    assert.throws(() => node.host("room", room, { store: false }), {
      code: "stopped",
      message: "Cannot host room: the node was stopped",
    });
  refuses();
  await all.settle(stopped);
  refuses();
});

Deno.test("a node that stops doesn't warn of a durable singleton that it couldn't create", async () => {
  await using all = new Nodes();
  const node = await all.start({ durable: { store: new MemoryStore() } });
  const input = () => assert.fail("as ordered");
  node.host("room", room, { singleton: "main", input });
  await all.settle(node.stop());
  await all.pass(100);
  assert.deepEqual(all.seen("store_warning"), []);
});

Deno.test("actors that start after a host get no events that are meant for its supervisor", async () => {
  await using all = new Nodes();
  const node = await all.host(room, {}, {}), heard: string[] = [];
  node.spawn(
    "listener",
    createMachine({
      on: { "*": { actions: ({ event }) => void heard.push(event.type) } },
    }),
  );
  await all.pass(10);
  assert.deepEqual(heard, []);
});

Deno.test("Erlang processes find the hosts of a type in the group with its name", async () => {
  await using all = new Nodes();
  const node = await all.host(room, { erlang: { add: { reply: t.int } } }, {});
  node.host("hall", room, { store: false });
  const count = (type: string) =>
    node.erlang.groups().members(new Atom(type)).length;
  assert.deepEqual([count("room"), count("hall")], [1, 0]);
});

Deno.test("a key reaches a spawned actor with sendTo", async () => {
  await using all = new Nodes();
  const node = await all.host(room, {}, {});
  const counter = node.spawn("counter", room);
  await node.actor("room", "1")
    .ask({ type: "tell", to: counter.ref, events: [add, add] });
  await all.pass(10);
  assert.equal(await all.settle(counter.ask(add)), 3);
});
