import assert from "node:assert/strict";
import { createActor, createMachine, toPromise, waitFor } from "xstate";
import { possibleIn } from "../../src/protocol/messaging/possible.ts";
import { account, secret } from "../support/account.ts";
import { deposit, served } from "./world.ts";

Deno.test("a subscriber's snapshot compares and clones like any other, although a guard needs a payload", async () => {
  await using world = await served();
  for (const actor of [world.own, world.nodes[0].spawn("till", account)]) {
    const asked = await world.settle(actor.ask(deposit));
    const seen = await world.settle(
      actor.waitFor((snapshot) => snapshot.can({ type: "withdraw", cents: 1 })),
    );
    assert.deepEqual(seen, asked);
    assert.deepEqual(structuredClone(seen), { ...asked });
  }
});

Deno.test("XState's waitFor on a reference doesn't get the end of an earlier actor with that key", async () => {
  await using world = await served();
  const { own } = world, { ref } = own;
  const output = toPromise(ref);
  own.send({ type: "close" });
  assert.equal(await world.settle(output), secret);
  await world.settle(own.delete());
  await world.settle(own.create({ owner: "bob" }));
  const end = waitFor(ref, ({ status }) => status === "done");
  own.send({ type: "close" });
  assert.deepEqual(await world.settle(end), await world.settle(own.snapshot()));
});

Deno.test("the process survives an async listener that fails, and reports it", async () => {
  await using world = await served();
  world.own.on("deposited", () => Promise.reject(new Error("no mail")));
  world.own.send(deposit);
  await world.pass();
  assert.ok(
    world.all.events.some((event) =>
      event.type === "listener_failed" && event.reason.includes("no mail")
    ),
  );
});

Deno.test("a guard that logs its event in the background doesn't fail for want of a payload", async () => {
  const logs: Promise<unknown>[] = [];
  const machine = createMachine({
    on: {
      pay: {
        guard({ event }) {
          logs.push(
            new Promise((resolve) => resolve(JSON.stringify(event))),
            Promise.resolve().then(() => event.cents),
          );
          return false;
        },
        actions: () => {},
      },
    },
  });
  assert.deepEqual(possibleIn(createActor(machine).getSnapshot()), [[
    "pay",
    true,
  ]]);
  assert.deepEqual(await Promise.all(logs), ['{"type":"pay"}', undefined]);
});
