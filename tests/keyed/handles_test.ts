// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { reply } from "rookery";
import { add, Nodes } from "./rooms.ts";

const echo = createMachine({
  on: {
    echo: { actions: reply(({ event }: any) => event.value as never) },
    never: { actions: ({ event }) => void event.reply },
    add: { actions: () => {} },
  },
});

Deno.test("a request with an id doesn't keep its key once the caller has given up", async () => {
  await using all = new Nodes();
  const node = await all.host(echo, { idleMs: 1_000 }, {});
  const asked = node.actor("room", "1")
    .ask({ type: "never" }, { id: "a", timeoutMs: 100 });
  await assert.rejects(all.settle(asked), { code: "timeout" });
  await all.pass(1_300);
  assert.equal(node.keyed.count("room"), 0);
});

Deno.test("long replies don't displace a request that was answered with a snapshot", async () => {
  await using all = new Nodes();
  const actor = (await all.host(echo, {}, {})).actor("room", "1");
  await actor.ask(add, { id: "first" });
  await actor.ask({ type: "echo", value: "x".repeat(70_000) }, { id: "long" });
  assert.equal((await actor.ask(add, { id: "first" })).status, "active");
});

Deno.test("a report of who is present waits for the first host", async () => {
  await using all = new Nodes();
  const node = await all.start({}), actor = node.actor("room", "1");
  const reported = actor.reportPresent(["ann"]);
  await all.pass(100);
  const note = assign({ ids: ({ event }: any) => event.present });
  const machine = createMachine({
    on: { "rookery.presence": { actions: note } },
  } as any);
  node.host("room", machine, { store: false });
  await all.settle(reported);
  assert.deepEqual((await actor.snapshot()).context.ids, ["ann"]);
});

Deno.test("observations whose time is over before a host is known yield nothing", async () => {
  await using all = new Nodes();
  const actor = (await all.start({})).actor("room", "1");
  const seen = Array.fromAsync(actor.observations("snapshots", -Infinity));
  assert.deepEqual(await all.settle(seen), []);
});
