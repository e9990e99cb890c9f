/**
 * What keys, their callers and other nodes notice of a move or a stop.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { refTo } from "rookery/durable";
import { assign, createMachine, fromCallback, sendTo } from "xstate";
import { add, handOver, Nodes, room } from "./rooms.ts";

Deno.test("a node without a cookie warns once of another node, if it hosts keys", async () => {
  await using all = new Nodes();
  const warnings = () => all.seen("distribution_warning").length;
  const node = await all.start({});
  node.keyed.discovered("other@10.0.0.9");
  node.host("room", room, { store: false });
  node.keyed.discovered(node.name);
  assert.equal(warnings(), 0);
  for (const name of "ab") node.keyed.discovered(`${name}@10.0.0.9`);
  assert.equal(warnings(), 1);
});

Deno.test("a reply that is given after a move also answers a repetition of its request", async () => {
  await using all = new Nodes();
  const machine = createMachine({
    context: { waiting: undefined as any },
    on: {
      wait: { actions: assign({ waiting: ({ event }) => event.reply }) },
      answer: { actions: ({ context }) => context.waiting("late") },
    },
  });
  const old = await all.host(machine);
  const actor = (await all.start()).actor("room", "1");
  const wait = () => actor.ask({ type: "wait" }, { id: "a", timeoutMs: 3e4 });
  const asked = wait();
  await all.until(() => old.keyed.count("room") === 1);
  await handOver(all, old, machine);
  await all.settle(actor.ask({ type: "answer" }));
  assert.equal(await all.settle(asked), "late");
  assert.equal(await all.settle(wait()), "late");
});

Deno.test("a key that crashes on arrival sends none of the events of that start", async () => {
  await using all = new Nodes();
  const sending = (...types: string[]) =>
    createMachine({
      invoke: {
        src: fromCallback(({ sendBack }) => {
          for (const type of types) sendBack({ type });
        }),
      },
      on: {
        greet: { actions: sendTo(() => refTo("hall", "1") as any, add) },
        crash: { actions: () => assert.fail("as ordered") },
      },
    });
  const old = await all.host(sending());
  await all.settle(old.actor("room", "1").snapshot());
  const next = await all.start();
  next.host("hall", room, { store: false });
  await all.settle(next.actor("hall", "1").ask(add));
  next.host("room", sending("greet", "crash"), { store: false });
  await all.settle(old.stop());
  assert.ok(all.seen("actor_crashed").length > 0);
  assert.equal(await all.settle(next.actor("hall", "1").ask(add)), 2);
});

Deno.test("a host that stops still answers the messages that a slow link brings after its last key has left", async () => {
  await using all = new Nodes();
  const old = await all.host(), actor = (await all.start()).actor("room", "1");
  await all.settle(actor.ask({ type: "work" }));
  await all.host();
  const slow = { delayMsMin: 300, delayMsMax: 300 };
  all.sim.network.setLink("10.0.0.2", "10.0.0.1", slow);
  const stopped = old.stop(), asked: Promise<number>[] = [];
  for (let left = 50; left > 0; left--) {
    asked.push(actor.ask(add).catch(({ code }: any) => code));
    await all.pass(100);
  }
  await all.settle(stopped);
  assert.deepEqual(
    await all.settle(Promise.all(asked)),
    asked.map((_, at) => at + 1),
  );
});

Deno.test("a node with keys to move stops although nobody advances its simulated clock", async () => {
  await using all = new Nodes();
  const old = await all.host();
  await all.settle(old.actor("room", "1").ask(add));
  await all.host();
  await all.settle(old.actor("room", "1").ask({ type: "work" }));
  const beganMs = all.sim.clock.nowMs();
  await old.stop();
  assert.equal(all.sim.clock.nowMs(), beganMs);
});
