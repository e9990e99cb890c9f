// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine, fromCallback, sendTo, setup } from "xstate";
import { add, room, saved, SavingNodes } from "./nodes.ts";
import { migrating } from "../../support/migrations.ts";

const counter = createMachine({
  context: { n: 0 },
  initial: "counting",
  states: { counting: { after: { 60_000: "over" } }, over: {} },
  on: { add: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
});

Deno.test("children, their timers, and values that JSON lacks survive a death", async () => {
  await using all = new SavingNodes();
  const machine = setup({ actors: { counter } }).createMachine({
    context: ({ spawn }) => ({
      child: spawn("counter", { id: "child" }),
      kept: undefined as unknown,
    }),
    on: {
      keep: { actions: assign({ kept: ({ event }) => event.value }) },
      add: { actions: sendTo("child", add) },
      read: {
        actions: ({ context: { child, kept }, event }) => {
          const { value, context } = child.getSnapshot();
          event.reply([value, context.n, kept]);
        },
      },
    },
  });
  const value = new Map<unknown, unknown>([
    [new Date(5), new Set([-0, NaN, 2n ** 70n, undefined])],
    ["\ud800", JSON.parse('{"__proto__":1,"$":"undefined","was":"reply"}')],
    ["/reply", new Uint8Array([1, 2])],
  ]);
  const first = await all.saving(machine), read = { type: "read" };
  await all.ask(first, "1", { type: "keep", value });
  await all.pass(2_000);
  // Only the child changes.
  first.actor("room", "1").send(add);
  await all.pass(1_100);
  all.isolate(first);
  const second = await all.saving(machine);
  await all.pass(15_000);
  assert.deepEqual(await all.ask(second, "1", read), ["counting", 1, value]);
  await all.pass(45_000);
  assert.deepEqual(await all.ask(second, "1", read), ["over", 1, value]);
  all.cut.clear();
});

const before = createMachine({
  id: "room",
  context: { n: 0 },
  initial: "open",
  states: { open: {}, closed: {} },
  on: { add: { actions: assign({ n: 1 }) } },
});

/** Later versions of that machine that start something, with their options. */
const starting: Record<string, readonly [states: object, options?: object]> = {
  "a new delay": [{ open: { after: { 30_000: "closed" } } }],
  "a timer from migrate": [
    { open: { on: { close: "closed" } } },
    {
      migrate: migrating((stored: any) => ({
        ...stored,
        timers: [{ event: { type: "close" }, dueAtMs: 8e12 }],
      })),
    },
  ],
};

for (const [what, [states, options]] of Object.entries(starting)) {
  for (const way of ["loaded", "moved"]) {
    Deno.test(`${what} is saved without an event, if the key was ${way}`, async () => {
      await using all = new SavingNodes();
      const { config } = before as any;
      const after = createMachine({
        ...config,
        states: { ...config.states, ...states },
      });
      const first = await all.saving(before);
      await all.ask(first, "1", add);
      await all.pass(10);
      if (way === "loaded") await all.settle(first.stop());
      const second = await all.saving(after, options);
      await all.settle(first.stop());
      await all.contextOf(second, "1");
      await all.pass(1_100);
      const { machine } = JSON.parse((await all.store.load("room/1")).state);
      assert.equal(machine.timers.length, 1);
    });
  }
}

Deno.test("what a callback reports as it starts again is saved, and only if that is a change", async () => {
  await using all = new SavingNodes();
  let report = 1;
  const machine = setup({
    actors: {
      line: fromCallback(({ sendBack }) => sendBack({ type: "up", report })),
    },
  }).createMachine({
    context: { n: 0, report: 0 },
    invoke: { src: "line" },
    on: {
      add: { actions: assign({ n: 1 }) },
      up: { actions: assign({ report: ({ event }) => event.report }) },
    },
  });
  const first = await all.saving(machine);
  await all.ask(first, "1", add);
  await all.settle(first.stop());
  for (const [next, saves] of [[2, 1], [2, 0]]) {
    report = next!;
    const node = await all.saving(machine);
    await all.contextOf(node, "1");
    await all.pass(1_100);
    assert.deepEqual(await all.storedOf("1"), { n: 1, report });
    assert.deepEqual(all.metric(node, "saves_total"), [saves, 0]);
    await all.settle(node.stop());
  }
});

Deno.test("a shorter everyMs applies as soon as the type is replaced", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(room, { store: { everyMs: 3_600_000 } });
  for (const _ of "12") await all.ask(node, "1", add), await all.pass(10);
  node.host("room", room, { ...saved, replace: true });
  await all.pass(100);
  await all.ask(node, "1", add);
  await all.pass(1_100);
  assert.equal((await all.storedOf("1")).n, 3);
});

Deno.test("events that leave a key without a row unchanged don't each encode its state", async () => {
  await using all = new SavingNodes();
  let encodings = 0;
  const node = await all.saving(
    createMachine({
      context: { n: 0, kept: {} },
      entry: assign({
        kept: {
          get field() {
            return encodings++, 1;
          },
        },
      }),
      on: {
        read: { actions: ({ event }) => event.reply(1) },
        add: { actions: assign({ n: 1 }) },
      },
    }),
    { store: { everyMs: 60_000 } },
  );
  for (let left = 100; left > 0; left--) {
    await all.ask(node, "1", { type: "read" });
    await all.pass(10);
  }
  assert.ok(encodings > 0 && encodings < 25, `${encodings}`);
  node.actor("room", "1").send(add);
  await all.pass(260);
  assert.equal((await all.storedOf("1")).n, 1);
});

Deno.test("a step is saved although its state has the same text as the earlier version's", async () => {
  await using all = new SavingNodes();
  const machineOf = (version: string) =>
    createMachine({ ...counter.config, version, states: { counting: {} } });
  const migrate = migrating((stored, version) => {
    const n = Number(stored.context.n) - (version === "1" ? 1 : 0);
    return { ...stored, context: { n } };
  });
  for (const version of ["1", "2"]) {
    const node = await all.saving(machineOf(version), { migrate });
    await all.ask(node, "a", add);
    await all.settle(node.stop());
  }
  const node = await all.saving(machineOf("2"), { migrate });
  assert.deepEqual(await all.contextOf(node, "a"), { n: 1 });
});
