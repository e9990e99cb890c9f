// deno-lint-ignore-file no-explicit-any -- the machines are untyped, as many programs write them
import assert from "node:assert/strict";
import {
  type AnyActorLogic,
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  fromTransition,
  sendParent,
  sendTo,
  setup,
  toPromise,
} from "xstate";
import { type NodeEvent, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { pair } from "../../support/typed_pair.ts";

async function lone() {
  const sim = simulation({ seed: 1 });
  const events: NodeEvent[] = [];
  const settings = { topologies: {}, durable: { store: new MemoryStore() } };
  const node = await sim.settle(
    startNode(
      settings,
      sim.host("10.0.0.1"),
      (event) => void events.push(event),
    ),
  );
  return {
    node,
    sim,
    crashes: () =>
      events.filter(({ type }) => type === "actor_crashed").map((event) =>
        JSON.stringify(event)
      ),
    sleep: (ms: number) =>
      new Promise<void>((end) => sim.clock.setTimeout(end, ms)),
    [Symbol.asyncDispose]: () => sim.settle(node.stop()),
  };
}

const machine = (config: any): any => createMachine(config);
const onGo = (actions: any, more = {}) =>
  machine({ context: {}, on: { go: { actions } }, ...more });
const go = { type: "go", n: 1 };
const job = machine({
  initial: "a",
  states: {
    a: { on: { go: "b", fail: { actions: () => assert.fail("jam") } } },
    b: { type: "final" },
  },
  output: 4,
});

Deno.test("each spawned actor has its own system ids, and finds those of others", async () => {
  await using world = await lone();
  const { node } = world;
  const seen: string[] = [];
  const audit = fromCallback<any, string>(({ input, receive }) =>
    receive(() => void seen.push(input))
  );
  const tell = ({ system }: any) => system.get("http")?.send(go);
  const order = onGo(tell, {
    initial: "idle",
    states: {
      idle: { on: { open: "open" } },
      open: {
        invoke: {
          src: audit,
          systemId: "http",
          input: ({ self }: any) => self.id,
        },
      },
    },
  });
  const [first, second] = ["first", "second", "idle"].map((name) =>
    node.spawn(name, order)
  );
  for (const actor of [first, second]) actor!.send({ type: "open" });
  node.spawn("other", onGo(tell));
  node.spawn(
    "by_path",
    onGo(sendTo(({ system }) => system.get("actors/second"), go)),
  );
  for (const name of ["first", "second", "idle", "other", "by_path"]) {
    node.actor(name).send(go);
  }
  first!.stop();
  node.actor("other").send(go);
  assert.deepEqual(seen, ["first", "second", "first", "second", "second"]);

  const child = { src: audit, systemId: "one" };
  const lister = node.spawn(
    "lister",
    onGo(assign({ ids: ({ system }: any) => Object.keys(system.getAll()) }), {
      invoke: child,
    }),
  );
  assert.deepEqual((await node.actor(lister.name).ask(go)).context.ids, [
    "one",
  ]);
  assert.throws(
    () => node.spawn("twice", machine({ invoke: [child, child] })),
    ({ cause }: any) => /already exists/.test(cause),
  );
});

Deno.test("a machine may finish in its first step", async () => {
  await using world = await lone();
  const { node, sim } = world;
  let runs = 0;
  const quick = machine({
    entry: () => runs++,
    initial: "a",
    states: { a: { type: "final" } },
    output: 4,
  });
  for (const parent of [node, node, node.supervisor("desk")]) {
    assert.equal(
      (await parent.spawn("quick", quick).snapshot() as any).output,
      4,
    );
    assert.equal(await sim.settle(toPromise(node.actor("quick").ref)), 4);
  }
  assert.equal(runs, 3);
  node.spawn("again", quick, { restart: "permanent" });
  assert.equal(runs, 7);
  assert.deepEqual(world.crashes(), []);
});

/** The oldest supported XState has none. */
const hasRoutes = setup({}).createMachine({
  initial: "a",
  states: { a: { id: "a", route: {} } },
}).root.transitions.has("xstate.route");

Deno.test({
  name: "xstate.route and toPromise work for spawned and durable actors",
  ignore: !hasRoutes,
}, async () => {
  await using world = await lone();
  const { node, sim } = world;
  const routed = setup({ types: { events: {} as { type: "go" } } })
    .createMachine({
      initial: "a",
      states: { a: {}, b: { id: "end", route: {}, type: "final" } },
      output: 4,
    });
  const typed = node.spawn("typed", routed);
  assert.equal(
    (await typed.ask({ type: "xstate.route", to: "#end" })).value,
    "b",
  );
  node.spawn("plain", routed);
  node.host("stored", routed);
  for (const actor of [node.actor("plain"), node.actor("stored", "1")]) {
    const output = toPromise(actor.ref);
    assert.throws(() => actor.send({ type: "xstate.stop" }), TypeError);
    actor.send({ type: "xstate.route", to: "#end" });
    assert.equal(await sim.settle(output), 4);
    assert.equal(await sim.settle(toPromise(actor.ref)), 4);
  }
});

Deno.test("another node learns of an actor's end, however soon or late it comes", async () => {
  await using nodes = await pair();
  const { a, b, pass, settle, failure } = nodes;
  for (const ms of [0, 70_000]) {
    b.spawn("job", job);
    await pass(100);
    const actor = a.actor("job");
    const crashed = toPromise(actor.ref);
    actor.send({ type: "fail" });
    assert.equal((await failure(crashed)).message, "jam");
    await pass(100);
    const ends = Promise.all([
      toPromise(actor.ref),
      actor.waitFor(({ status }) => status === "done", { timeoutMs: 80_000 })
        .then(({ output }) => output),
    ]);
    await pass(ms);
    actor.send(go);
    assert.deepEqual(await settle(ends), [4, 4]);
  }
});

Deno.test("copying or recording an event is no promise to reply", async () => {
  await using world = await lone();
  const { node, sim } = world;
  const log = node.spawn("log", fromTransition((_, event: any) => event, {}));
  const copies: ((event: any) => unknown)[] = [
    (event) => event,
    (event) => ({ ...event }),
    (event) => ({ ...Object.freeze(event) }),
    ({ type, ...rest }) => ({ type, ...rest }),
    (event) => Object.assign({}, event),
    (event) => Object.fromEntries(Object.entries(event)),
    (event) => JSON.parse(JSON.stringify(event)),
    (event) => (log.send({ type: "seen", event, copy: { ...event } }), event),
    (event) => {
      const copy: any = {};
      for (const key in event) copy[key] = event[key];
      return copy;
    },
  ];
  for (const [i, copy] of copies.entries()) {
    node.spawn(`copy${i}`, onGo(assign({ last: ({ event }) => copy(event) })));
    const actor = node.actor(`copy${i}`);
    actor.subscribe(() => {});
    for (const _time of [1, 2]) {
      await sim.advanceAsync(1);
      assert.deepEqual((await sim.settle<any>(actor.ask(go))).context, {
        last: go,
      }, `${copy}`);
    }
  }
  assert.deepEqual((await log.snapshot()).context, {
    type: "seen",
    event: go,
    copy: go,
  });
});

Deno.test("an actor can answer beside a copy, through it, or by passing it on", async () => {
  await using world = await lone();
  const { node, sim, sleep } = world;
  const later = (reply: any) => void sleep(50).then(() => reply(7));
  const child = {
    id: "child",
    src: onGo(({ event }: any) => later(event.reply)),
  };
  const invoking = (
    work: (input: any) => unknown,
    copy = (event: any) => ({ ...event }),
  ) =>
    machine({
      initial: "a",
      states: {
        a: { on: { go: "b" } },
        b: {
          invoke: {
            input: ({ event }: any) => copy(event),
            src: fromPromise(({ input }) => sleep(50).then(() => work(input))),
            onDone: "a",
          },
        },
      },
    });
  const logics: AnyActorLogic[] = [
    onGo(({ event: { type: _type, n: _n, reply, ..._rest } }: any) =>
      later(reply)
    ),
    onGo(({ event }: any) => (Object.keys(event), later(event.reply))),
    onGo((
      { event }: any,
    ) => (Object.keys(Object.freeze(event)), later(event.reply))),
    onGo((
      { event }: any,
    ) => (later(event.reply), JSON.stringify({ ...event }))),
    onGo(({ event }: any) => event.reply(sleep(50).then(() => 7))),
    onGo(sendTo("child", ({ event }) => ({ ...event, more: 1 })), {
      invoke: child,
    }),
    invoking(
      (input) => input.reply(7),
      (event) => ({ ...event, reply: event.reply }),
    ),
  ];
  for (const [i, logic] of logics.entries()) {
    node.spawn(`actor${i}`, logic);
    for (const _time of [1, 2]) {
      assert.equal(
        await sim.settle(node.actor(`actor${i}`).ask(go)),
        7,
        `logic ${i}`,
      );
    }
  }
  node.spawn("silent", invoking(() => {}));
  assert.equal(
    (await sim.settle<any>(node.actor("silent").ask(go))).value,
    "b",
  );
});

Deno.test("an async action that rejects fails like one that throws", async () => {
  await using world = await lone();
  const { node, sim, sleep, crashes } = world;
  const failing = () => sleep(50).then(() => assert.fail("no mail"));
  node.spawn("top", onGo([assign({ n: 1 }), failing])).send(go);
  node.spawn(
    "parent",
    machine({
      initial: "a",
      states: {
        a: { invoke: { src: machine({ entry: failing }), onError: "failed" } },
        failed: {},
      },
    }),
  );
  const ended = node.spawn("reused", onGo(failing));
  ended.send(go);
  ended.stop();
  node.spawn("reused", job, { restart: "temporary" });
  await sim.advanceAsync(100);
  const snapshot = (name: string) =>
    sim.settle<any>(node.actor(name).snapshot());
  assert.deepEqual((await snapshot("top")).context, {});
  assert.equal((await snapshot("parent")).value, "failed");
  assert.equal((await snapshot("reused")).status, "active");
  for (const name of ["top", "reused"]) {
    assert.match(crashes().join("\n"), new RegExp(`actors/${name}.*no mail`));
  }
});

Deno.test("a child that makes its parent finish completes its own step first", async () => {
  await using world = await lone();
  const seen: string[] = [];
  const log = fromCallback(({ receive }) => {
    receive(({ type }) => seen.push(type));
    return () => seen.push("closed");
  });
  const src = machine({
    invoke: { id: "log", src: log },
    after: {
      10: { actions: [sendParent(go), sendTo("log", { type: "bye" })] },
    },
  });
  world.node.spawn(
    "parent",
    machine({
      invoke: { src },
      initial: "a",
      states: { a: { on: { go: "b" } }, b: { type: "final" } },
    }),
  );
  await world.sim.advanceAsync(100);
  assert.deepEqual(seen, ["bye", "closed"]);
});

Deno.test("a machine that is being stopped takes no events from its children", async () => {
  const steps: string[] = [];
  const log = ({ event }: any) => void steps.push(event.type);
  const watcher = machine({
    on: { bye: { actions: log } },
    invoke: [{
      src: fromTransition((n: number) => n + 1, 0),
      onSnapshot: { actions: log },
    }, {
      src: fromCallback(({ sendBack }) => () => sendBack({ type: "bye" })),
    }],
  });
  const crashing = onGo(() => assert.fail("broken"), {
    invoke: { src: watcher },
  });
  {
    await using site = await lone();
    site.node.spawn("stopped", watcher);
    const actor = site.node.spawn("crashed", crashing, {
      restart: "temporary",
    });
    assert.equal(steps.splice(0).length, 2);
    actor.send(go);
    await site.sim.advanceAsync(10);
    assert.match(site.crashes().join(), /broken/);
    assert.deepEqual(steps, []);
  }
  assert.deepEqual(steps, []);
});

Deno.test("a node that stops waits for async actions", async () => {
  await using world = await lone();
  let isSent = false;
  world.node.spawn(
    "mail",
    onGo(() => world.sleep(900).then(() => isSent = true)),
  ).send(go);
  await world.sim.settle(world.node.stop());
  assert.ok(isSent);
});

Deno.test("any number but NaN works as a delay, on the real clock too", async () => {
  await using node = await startNode({ topologies: {} });
  const soon = [-1, -Infinity, 0.5],
    never = [2 ** 31, Number.MAX_SAFE_INTEGER, Infinity];
  for (const ms of [...soon, ...never]) {
    // A busy host may fire two short timers in either order, so only one of them is short.
    const other = soon.includes(ms) ? 60_000 : 20;
    const actor = node.spawn(
      "timer",
      setup({ delays: { odd: () => ms, other } }).createMachine({
        initial: "a",
        states: {
          a: { after: { odd: "fired", other: "other" } },
          fired: {},
          other: {},
        },
      }),
    );
    const { value } = await actor.waitFor(({ value }) => value !== "a");
    assert.equal(value, soon.includes(ms) ? "fired" : "other", `${ms}`);
    actor.stop();
  }
});
