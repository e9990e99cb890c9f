/** What work sees through references to a durable actor and its children, and what only looks like a reference. */
// deno-lint-ignore-file no-explicit-any -- the machines' types are not the subject
import assert from "node:assert/strict";
import {
  assign,
  createMachine,
  emit,
  forwardTo,
  fromCallback,
  fromPromise,
  sendTo,
  spawnChild,
  toPromise,
} from "xstate";
import { HeldActor } from "../../src/statecharts/held_actor.ts";
import { job, Site } from "./site.ts";

const unstorable = assign({ f: () => () => {} });
const count = assign({ n: ({ context }: any) => (context.n ?? 0) + 1 });
const child = createMachine({
  initial: "open",
  states: {
    open: { on: { "*": "closed" } },
    closed: { type: "final", entry: emit({ type: "closed" }) },
  },
  output: 7,
});

Deno.test("work that waits for a child is notified of its stored end, and not of a refused one", async () => {
  await using site = new Site();
  const heard: unknown[] = [];
  const src = fromPromise(async ({ input }: any) => {
    input.on("closed", ({ type }: any) => heard.push(type));
    heard.push(await toPromise(input));
  });
  await site.begin(
    job(
      {
        entry: assign({ child: ({ spawn }) => spawn("child", { id: "c" }) }),
        invoke: {
          src,
          input: ({ context }: any) => context.child,
          onDone: "done",
        },
        on: {
          bad: { actions: [forwardTo("c"), unstorable] },
          close: { actions: forwardTo("c") },
        },
      },
      { child },
    ),
  );
  await assert.rejects(site.ask("bad"), /Cannot store/);
  assert.deepEqual([(await site.after(100)).value, heard], ["busy", []]);
  await site.ask("close");
  assert.equal((await site.after(100)).value, "done");
  assert.deepEqual(heard, ["closed", 7]);
});

Deno.test("work that subscribes to its machine gets only stored steps, through a reference of any load", async () => {
  await using site = new Site();
  const seen: number[] = [];
  let top: any, subscription: any;
  const src = fromCallback(({ receive }) =>
    receive(({ self }: any) => void (top = self))
  );
  await site.begin(job({
    invoke: { id: "work", src },
    on: {
      meet: { actions: sendTo("work", ({ self }) => ({ type: "hi", self })) },
      bad: { actions: [count, count, unstorable] },
      add: { actions: count },
    },
  }));
  for (const type of ["bad", "meet", "bad", "add", "bad", "add", "bad"]) {
    await site.ask(type).catch((error) => assert.match(`${error}`, /store/));
    subscription ??= top?.subscribe(({ context }: any) => seen.push(context.n));
  }
  subscription.unsubscribe();
  await site.ask("add");
  assert.deepEqual([seen, top.getSnapshot().context.n], [[1, 2], 3]);
});

Deno.test("data that looks like a stored reference stays data", async () => {
  await using site = new Site();
  const data = ["other", "job/1", "rookery.actor.0", "rookery.actor.data"].map((
    id,
  ) => ({ xstate$$type: 1, id, inner: { xstate$$type: 1, id } }));
  await site.begin(job({
    entry: assign({ data, own: ({ self }) => ({ ...data[0], self }) }),
    on: {
      look: {
        actions: assign({
          own: ({ context, self }: any) => context.own.self === self,
        }),
      },
    },
  }));
  await site.after(9_000);
  assert.deepEqual((await site.ask("look")).context, { data, own: true });
});

for (const id of ["__proto__", "rookery.actor.9"]) {
  Deno.test(`the id ${id} is refused, since its child would get lost`, async () => {
    await using site = new Site();
    await site.deploy(job({ entry: spawnChild("child", { id }) }, { child }));
    await assert.rejects(site.ask("go"), /is reserved. Give the child another/);
  });
}

Deno.test("self.stop() is refused with advice", async () => {
  await using site = new Site();
  const machine = job({ entry: ({ self }: any) => self.stop() });
  await site.begin(machine);
  assert.equal((await site.after(100)).status, "active");
  site.node.spawn("spawned", machine).send({ type: "go" });
  await site.after(100);
  assert.equal(site.crashes.filter((it) => /final state/.test(it)).length, 2);
});

Deno.test("work is notified of a child's end also if the store's answer to that step got lost", async () => {
  const host = {
    wallMs: () => 0,
    newEffectId: () => "",
    created: () => {},
    input: () => {},
    outgoing: () => true,
    report: assert.ifError,
    running: new Map(),
  };
  const machine = createMachine(
    {
      context: ({ spawn }) => ({ child: spawn("child", { id: "c" }) }),
      on: { close: { actions: forwardTo("c") } },
    },
    { actors: { child } },
  );
  const held = new HeldActor("job/1", machine, host, {
    input: undefined,
    lastNumber: 0,
  });
  let output: unknown;
  toPromise((held.snapshot as any).context.child).then((it) => output = it);
  held.send({ type: "close" });
  new HeldActor("job/1", machine, host, held.store(() => true))
    .release(() => true);
  await Promise.resolve();
  assert.equal(output, 7);
});
