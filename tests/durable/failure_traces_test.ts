import assert from "node:assert/strict";
import * as v from "valibot";
import { assign, createMachine, fromPromise, setup, spawnChild } from "xstate";
import { failureText } from "../../src/inspector/page/words/failure_text.ts";
import { Replicas } from "./replicas.ts";

Deno.test("the history notes refused events that have no caller", async () => {
  await using all = new Replicas();
  const { sim } = all, node = await all.start(), web = await all.start();
  const fail = (): object => assert.fail("Unknown plan");
  const machine = createMachine({
    on: { "bill.*": { actions: assign(fail) } },
  });
  const accepts = v.object({
    type: v.pipe(v.string(), v.notValue("spam", "No spam")),
  });
  node.host("plan", machine, { accepts });
  const actor = node.actor("plan", "1");
  await sim.settle(
    actor.schedule("hourly", { cron: "2 * * * *" }, { type: "bill.hourly" }),
  );
  await assert.rejects(sim.settle(actor.ask({ type: "bill.asked" })));
  for (const type of ["bill.once", "ignored", "spam"]) {
    await sim.settle(web.actor("plan", "1").enqueue({ type }));
  }
  await sim.advanceAsync(150_000);
  const texts = (await all.store.history("plan/1", { limit: 99 }))
    .map(({ event }) => JSON.parse(event))
    .flatMap((payload) => failureText({ type: payload.type, payload }) ?? []);
  assert.match(
    texts.sort().join("\n"),
    /^bill.hourly: .*Unknown plan\nbill.once: .*Unknown plan\nspam: .*No spam.*$/,
  );
});

Deno.test("the error about a full state counts its finished children", async () => {
  await using all = new Replicas();
  const node = await all.start(), actor = node.actor("starter", "1");
  const sync = fromPromise(() => Promise.resolve());
  node.host(
    "starter",
    setup({ actors: { sync } }).createMachine({
      on: {
        run: { actions: spawnChild("sync", { id: ({ event }) => event.id }) },
        fill: { actions: assign({ text: "x".repeat(300_000) }) },
      },
    }),
  );
  for (
    const text of [
      /\d\. Put/,
      /1 finished child, .*stopChild/,
      /2 finished children/,
    ]
  ) {
    await assert.rejects(all.sim.settle(actor.ask({ type: "fill" })), text);
    await all.sim.settle(actor.ask({ type: "run", id: text.source }));
    await all.sim.advanceAsync(100);
  }
});

Deno.test("both errors of waitFor say that it can miss a state", async () => {
  await using all = new Replicas();
  const node = await all.start();
  node.host(
    "order",
    createMachine({
      initial: "open",
      states: {
        open: { after: { 5_000: "closed" } },
        closed: { type: "final" },
      },
    }),
  );
  const actor = node.actor("order", "1");
  await all.sim.settle(actor.create());
  for (const code of ["timeout", "exit"]) {
    const wait = actor.waitFor(() => false, { timeoutMs: 3_000 });
    await assert.rejects(all.sim.settle(wait), { code, message: /can miss/ });
  }
});
