// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine, fromPromise, raise, sendTo } from "xstate";
import { Nodes } from "../../keyed/rooms.ts";
import { kinds, run, withStore } from "./kinds.ts";

const context = () => ({
  rows: [{ count: 0, at: new Date(0) }, { count: 1, at: new Date(1) }],
  byId: new Map([["a", { count: 0 }]]),
  tags: new Set(),
});

const changes: ((context: any) => unknown)[] = [
  (context) => context.added = 1,
  ({ rows }) => rows[0].count++,
  ({ rows }) => delete rows[0].count,
  ({ rows }) => rows.push({}),
  ({ rows }) => rows.pop(),
  ({ rows }) => rows.reverse(),
  ({ rows }) => rows.splice(0, 1),
  ({ rows }) => rows.length = 0,
  ({ rows }) => Object.assign(rows[0], { count: 2 }),
  ({ rows }) => rows[0].at.setUTCHours(1),
  ({ byId }) => byId.get("a").count++,
  ({ byId }) => byId.set("b", {}),
  ({ byId }) => (byId.getOrInsert ?? byId.set).call(byId, "c", {}),
  ({ tags }) => tags.add("b"),
];

const write = ({ context }: any): any => context.rows[0].count++;

/** What a machine does in the state that the event `go` enters. */
const places: Record<string, object> = {
  assign: { entry: assign(write) },
  action: { entry: write },
  async: { entry: (given: unknown) => Promise.resolve(given).then(write) },
  guard: { entry: raise({ type: "on" }), on: { on: { guard: write } } },
  child: {
    invoke: { id: "child", src: "child" },
    after: { 1: { actions: sendTo("child", { type: "go" }) } },
  },
  promise: { invoke: { src: "work", input: ({ context }: any) => context } },
};

function machineWith(state: object): any {
  const child = createMachine({ context, on: { go: { actions: write } } });
  const work = fromPromise(({ input: context }) =>
    Promise.resolve({ context }).then(write)
  );
  return createMachine(
    {
      context,
      initial: "idle",
      states: { idle: { on: { go: "busy" } }, busy: state },
    },
    { actors: { child, work } },
  );
}

for (const kind of kinds) {
  Deno.test(`each change in place throws in a frozen ${kind} actor, its child and its caller, also after a load`, async () => {
    let tries = 0;
    const tryAll = ({ context }: any) => {
      for (const change of changes) {
        assert.throws(() => change(context), TypeError, `${change}`);
      }
      tries++;
      return {};
    };
    const child = createMachine({
      context,
      on: { try: { actions: assign(tryAll) } },
    });
    const machine = createMachine(
      {
        context,
        invoke: { id: "child", src: "child" },
        on: {
          try: { actions: [assign(tryAll), sendTo("child", { type: "try" })] },
        },
      },
      { actors: { child } },
    );
    await using all = new Nodes();
    const settings = withStore();
    for (const expected of [3, 6]) {
      const node = await all.start(settings);
      tryAll(await all.settle(run(node, kind, machine).ask({ type: "try" })));
      assert.equal(tries, expected);
      await all.settle(node.stop());
    }
  });

  Deno.test(`the report of a change in place names the ${kind} actor and the option`, async () => {
    await using all = new Nodes();
    const node = await all.start(withStore());
    for (const [name, state] of Object.entries(places)) {
      run(node, kind, machineWith(state), undefined, name).send({ type: "go" });
    }
    await all.pass(10_000);
    for (const name of Object.keys(places)) {
      const report: any = all.events.find((event: any) =>
        event.reason && (event.actor ?? event.to)?.split("/").includes(name)
      );
      assert.equal(report?.reason.match(/option freeze/g)?.length, 1, name);
    }
  });

  Deno.test(`without freeze, a ${kind} actor and its callers change data in place, beside a frozen twin`, async () => {
    const rowsOf = () =>
      Array.from({ length: 200 }, (_, id) => ({ id, n: 0, at: new Date(0) }));
    const edit = ({ context: { open, fixed } }: any) => {
      fixed[7].at.setTime(++open[7].n);
      return {};
    };
    const machine = createMachine({
      // Immer freezes like this, and leaves dates open.
      context: () => ({
        open: rowsOf(),
        fixed: Object.freeze(rowsOf().map(Object.freeze)),
      }),
      on: { edit: { actions: assign(edit) } },
    });
    await using all = new Nodes();
    const settings = withStore();
    for (const first of [1, kind === "saved" || kind === "durable" ? 3 : 1]) {
      const node = await all.start(settings);
      await all.settle(run(node, kind, machine, undefined, "twin").snapshot());
      const actor = run(node, kind, machine, {});
      for (const n of [first, first + 1]) {
        const { context } = await all.settle<any>(actor.ask({ type: "edit" }));
        assert.deepEqual([context.open[7].n, +context.fixed[7].at], [n, n]);
        context.fixed.reverse()[0].n = context.open[7].n = -1;
      }
      await all.settle(node.stop());
    }
  });
}

Deno.test("a change in place rejects its ask with the name of the option, and its durable step is undone", async () => {
  await using all = new Nodes();
  const change = ({ context, event }: any): any => changes[event.at]!(context);
  const machine = createMachine({
    context,
    on: { change: { actions: assign(change) } },
  });
  const actor = run(await all.start(withStore()), "durable", machine);
  for (const at of changes.keys()) {
    await assert.rejects(all.settle(actor.ask({ type: "change", at })), {
      name: "TypeError",
      message: /option freeze/,
      stack: /option freeze/,
    });
  }
  const last = await all.settle<any>(actor.snapshot());
  assert.deepEqual(last.context, context());
});

Deno.test("the problem of a guard that writes shows the guard's own line", async () => {
  await using all = new Nodes();
  const node = await all.start();
  run(node, "named", machineWith(places.guard!)).send({ type: "go" });
  assert.match(
    JSON.stringify(await all.settle(node.problems())),
    /"at \S*write/,
  );
});

Deno.test("work that is retried after a change in place names the option", async () => {
  await using all = new Nodes();
  const node = await all.start(withStore());
  const options = { freeze: true, work: { work: { attempts: 99 } } };
  run(node, "durable", machineWith(places.promise!), options)
    .send({ type: "go" });
  await all.until(() => all.seen("actor_suspended").length > 0);
  assert.match(all.seen("actor_suspended")[0].reason, /option freeze/);
});

Deno.test("other errors, and those of actors without the option, keep their messages", async () => {
  await using all = new Nodes();
  const node = await all.start(withStore());
  const refuse = ({ event }: any): never => {
    throw new TypeError(event.message);
  };
  const machine = createMachine({ on: { go: { actions: refuse } } });
  const messages = ["No such row", "Cannot assign to read only property"];
  for (const [at, message] of messages.entries()) {
    const actor = run(node, "durable", machine, { freeze: !at }, `type${at}`);
    await all.settle(actor.ask({ type: "go", message }));
  }
  await all.pass(100);
  const reasons = all.seen("actor_crashed").map(({ reason }) => reason);
  assert.deepEqual(reasons, messages.map((it) => `an action failed: ${it}`));
});

Deno.test("services, bytes, getters, cycles and kept requests still work in a frozen context", async () => {
  const calls: number[] = [], ring: unknown[] = [];
  ring.push(ring);
  const machine = createMachine({
    context: {
      service: { calls, call: () => calls.push(1) },
      ring,
      bytes: new Uint8Array(1),
      meter: {
        get calls() {
          return calls.length;
        },
      },
      next: { type: "answer" },
    } as any,
    on: {
      wait: {
        actions: assign({ kept: ({ event }: any) => event.reply && event }),
      },
      go: { actions: raise(({ context }: any) => context.next) },
      answer: {
        actions: ({ context: { kept, bytes, service } }: any) =>
          kept.reply(bytes[0] = service.call()),
      },
    },
  });
  await using all = new Nodes();
  const desk = run(await all.start(), "named", machine);
  for (const n of [1, 2]) {
    const waiting = desk.ask({ type: "wait" });
    const { bytes, meter } = (await desk.ask({ type: "go" })).context;
    assert.deepEqual([await waiting, bytes[0], meter.calls], [n, n, n]);
  }
});

Deno.test("freeze must be true or false", async () => {
  await using all = new Nodes();
  const node = await all.start(withStore());
  for (const kind of kinds) {
    assert.throws(
      () => run(node, kind, createMachine({}), { freeze: "false" }),
      /freeze.*true or false/,
    );
  }
});
