/**
 * A program's mistake fails only its own actor or call, and results are true, for each kind of actor. An unhandled rejection
 * fails the whole file.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply } from "rookery";
import { append } from "rookery/durable";
import { t } from "rookery/erlang";
import { atom, tuple } from "rookery/etf";
import { fromPort } from "rookery/otp";
import { assign, createActor, createMachine, raise, transition } from "xstate";
import * as xstate from "xstate";
import { warnings } from "../../src/problems/from_events.ts";
import { guardOf } from "../../src/inspector/chart/guard.ts";
import { withLimit } from "../../src/xstate/microsteps.ts";
import { reasonOf } from "../../src/protocol/general/reason.ts";
import { Replicas } from "../durable/replicas.ts";
import { textOf } from "../../src/problems/wording.ts";
import { migrating } from "../support/migrations.ts";

const kinds = {
  spawned: undefined,
  keyed: { store: false },
  saved: { store: { everyMs: 100 } },
  durable: {},
};

const rejects = (): any => Promise.reject(new Error("no such article"));

async function running(kind: string, config: any, options: object = {}) {
  const all = new Replicas<any>(), node: any = await all.start();
  const machine = config.transition ? config : createMachine(config);
  const hosted = Reflect.get(kinds, kind);
  if (hosted) node.host("it", machine, { ...hosted, ...options });
  else node.spawn("it", machine, options);
  const actor = hosted ? node.actor("it", "1") : node.actor("it");
  return Object.assign(all, {
    node,
    actor,
    ask: (type: string, options?: object) =>
      all.sim.settle<any>(actor.ask({ type }, options)),
    async log(): Promise<string> {
      await all.sim.advanceAsync(2_000);
      return JSON.stringify(all.events.filter((it) => !("problem" in it)));
    },
  });
}

const increment = assign({ n: ({ context }: any) => context.n + 1 });

/** Takes so many microsteps after `go`. */
const counting = (limit: number) => ({
  context: { n: limit },
  on: { go: { actions: assign({ n: 0 }) } },
  always: {
    guard: ({ context }: any) => context.n < limit,
    actions: increment,
  },
});

const x: any = xstate, go = { type: "go" };
const onGo = (actions: unknown) => ({ on: { go: { actions } } });
const guarded = (guard: unknown) => ({ on: { go: { guard } } });
const isThorough = Deno.env.get("ROOKERY_SEEDS") === "all";

for (const kind of Object.keys(kinds)) {
  if (isThorough || kind === "keyed") {
    Deno.test(`${kind}: a parent that keeps restarting a cycling child fails its call`, async () => {
      let starts = 0;
      const src = x.fromTransition(
        (_: 0, __: unknown, { self }: any) => self.send(go),
        0,
      );
      const onError = {
        guard: () => ++starts < 6,
        target: "on",
        reenter: true,
      };
      await using it = await running(kind, {
        initial: "off",
        states: {
          off: { on: { go: "on" } },
          on: {
            invoke: { id: "child", src, onError },
            entry: x.sendTo("child", go),
          },
        },
      });
      assert.match(await it.ask("go").then(() => "", reasonOf), /100000 steps/);
      assert.equal(starts, 2);
    });
  }

  Deno.test(`${kind}: a step that never comes to rest fails, and says how to allow more`, async () => {
    await using it = await running(kind, counting(110_000));
    assert.match(
      await it.ask("go").then(() => "", reasonOf),
      /100000 microsteps.*maxIterations/,
    );
  });

  Deno.test(`${kind}: the step decides whether an event was handled`, async () => {
    let calls = 0, acted = 0;
    await using it = await running(kind, {
      context: { n: 0 },
      on: {
        first: { guard: () => calls++ === 0, actions: () => acted++ },
        second: { guard: () => calls++ > 0, actions: increment },
        raising: { actions: raise({ type: "unknown" }) },
        forbidden: {},
      },
      always: {
        guard: ({ context, event }: any) => event.type === "any" && !context.n,
        actions: increment,
      },
    });
    await it.ask("first");
    await it.ask("raising");
    calls = 0;
    for (const type of ["second", "forbidden", "unknown"]) {
      await assert.rejects(it.ask(type), { code: "unhandled" });
    }
    assert.deepEqual([(await it.ask("any")).context.n, acted], [1, 1]);
  });

  Deno.test(`${kind}: a reply that rejects fails its ask, or is reported, and the state stays`, async () => {
    await using it = await running(kind, {
      context: { n: 0 },
      on: {
        add: { actions: increment },
        price: { actions: reply(rejects as never) },
        nested: { actions: reply((() => ({ price: rejects() })) as never) },
      },
    });
    await it.ask("add");
    await assert.rejects(it.ask("price"), /no such article|a promise/);
    await assert.rejects(it.ask("nested"), /Promise/);
    assert.doesNotMatch(await it.log(), /no caller/);
    it.actor.send({ type: "price" });
    assert.match(await it.log(), /no caller waits.*no such article/);
    assert.equal((await it.ask("add")).context.n, 2);
  });

  Deno.test(`${kind}: the step decides whether a call from Erlang was handled`, async () => {
    let calls = 0;
    await using it = await running(
      kind,
      { on: { go: { guard: () => ++calls === 2, actions() {} } } },
      { erlang: { go: {}, price: { reply: t.int } } },
    );
    const answers = [], unhandled = tuple(atom("error"), atom("unhandled"));
    for (const type of ["go", "go", "price"].map(atom)) {
      const request = kind === "spawned" ? type : tuple("1", type);
      answers.push(
        await it.sim.settle(
          it.node.erlang.actor(`it@${it.node.name}`).call(request),
        ),
      );
    }
    assert.deepEqual(answers, [unhandled, atom("ok"), unhandled]);
  });

  if (kind === "spawned") continue;

  Deno.test(`${kind}: an input that returns a promise starts no actor`, async () => {
    for (const input of [rejects, () => Promise.resolve(1)]) {
      await using it = await running(kind, { on: { go: {} } }, { input });
      const actor = it.node.actor("it", "1");
      for (
        const call of [() => actor.ask({ type: "go" }), () => actor.snapshot()]
      ) {
        await assert.rejects(
          it.sim.settle(call()),
          /input has returned a promise/,
        );
      }
    }
  });

  if (kind === "keyed") continue;

  Deno.test(`${kind}: a stored actor loads although its input returns a promise`, async () => {
    const config = {
      initial: "a",
      states: { a: { on: { go: "b" } }, b: { on: { go: "c" } }, c: {} },
    };
    await using it = await running(kind, config);
    await it.ask("go");
    await it.sim.settle(it.node.stop());
    const next: any = await it.start();
    next.host("it", createMachine(config), {
      ...Reflect.get(kinds, kind),
      input: rejects,
    });
    const answer = next.actor("it", "1").ask({ type: "go" });
    assert.equal((await it.sim.settle<any>(answer)).value, "c");
  });
}

Deno.test("the limit of a cycle spares bursts and separate calls, and a parent can raise it", async () => {
  let count = 0;
  const src = x.fromCallback(({ receive, self }: any) =>
    receive(({ rounds, burst = 0 }: any) => {
      count++;
      if (rounds > 0) self.send({ ...go, rounds: rounds - 1 });
      while (burst-- > 0) self.send({ ...go, rounds: 3 });
    })
  );
  await using it = await running("spawned", {
    options: { maxIterations: 101_000 },
    invoke: { id: "child", src },
    ...onGo(x.forwardTo("child")),
  });
  for (const size of [{ rounds: 101_000 }, { rounds: 9 }, { burst: 40_000 }]) {
    await it.sim.settle(it.actor.ask({ ...go, ...size }));
  }
  assert.equal(count, 261_012);
});

Deno.test("a cycle that multiplies its events fails once a million wait", async () => {
  let rounds = 0;
  const reducer = x.fromTransition((_: 0, __: unknown, { self }: any) => {
    if (++rounds > 120) return;
    for (let left = 10_000; left > 0; left--) self.send(go);
  }, 0);
  await using it = await running("spawned", reducer);
  assert.match(await it.ask("go").then(() => "", reasonOf), /1000000 events/);
  assert.equal(rounds, 102);
});

Deno.test("a machine that has run keeps its definition, and the labels of its guards", async () => {
  const isOpen = () => true;
  const config = {
    entry: Object.freeze(x.raise(go)),
    on: { go: [{ guard: () => !isOpen() }, { guard: isOpen }] },
  };
  const machine = createMachine(config);
  await using _ = await running("spawned", machine);
  assert.equal(config.on.go[1]!.guard, isOpen);
  assert.deepEqual(
    machine.root.transitions.get("go")!.map(({ guard }) => guardOf(guard)),
    [{ type: "inline", code: "!isOpen()" }, { type: "named", name: "isOpen" }],
  );
});

Deno.test("a promise that rejects outside a step is reported, once for each promise", async () => {
  let promise: unknown;
  const machine = x.createMachine(
    guarded({ type: "isOpen", params: () => promise ??= rejects() }),
    { guards: { isOpen: () => true } },
  );
  await using it = await running("spawned", machine);
  await it.start();
  await it.sim.settle(it.node.stop());
  for (const _ of "12") {
    createActor(machine).getSnapshot().can(go);
    assert.equal((await it.log()).match(/no such article/g)?.length, 1);
  }
});

for (
  const [kind, message, code] of [
    ["saved", /refused "go"/, "survived"],
    ["keyed", /crashed while handling "go"/, "crashed"],
  ] as const
) {
  Deno.test(`${kind}: the reports of a throw say whether the actor has survived`, async () => {
    await using it = await running(kind, onGo(() => assert.fail("too low")));
    const lines: string[] = [];
    it.node.events.subscribe(warnings({ warn: (text) => lines.push(text) }));
    await assert.rejects(it.ask("go"), { code: "exit", message });
    assert.match(await it.log(), /actor_crashed/);
    assert(lines[0]!.endsWith(textOf({ code, reason: "too low" })), lines[0]);
  });
}

Deno.test("enqueue refuses a request id, so it never drops an event as a repetition", async () => {
  await using it = await running("durable", {
    context: { n: 0 },
    ...onGo(increment),
  });
  await assert.rejects(
    it.sim.settle(it.actor.enqueue(go, { id: "a" })),
    /Invalid options for enqueue/,
  );
  await it.log();
  assert.equal((await it.ask("go", { id: "a" })).context.n, 1);
});

Deno.test("the limit of microsteps applies to each event, and a machine can raise it", async () => {
  await using below = await running("keyed", counting(51_000));
  for (const _ of "12") assert.equal((await below.ask("go")).context.n, 51_000);
  const options = { maxIterations: Infinity };
  await using above = await running("keyed", { ...counting(100_100), options });
  assert.equal((await above.ask("go")).context.n, 100_100);
});

Deno.test("the limit of microsteps covers the start of a child, and a preview", async () => {
  const src = createMachine({ ...counting(110_000), context: { n: 0 } } as any);
  await using it = await running("spawned", {
    initial: "on",
    states: { on: { invoke: { src, onError: "failed" } }, failed: {} },
  });
  assert.equal((await it.sim.settle<any>(it.actor.snapshot())).value, "failed");
  const machine = createMachine(counting(110_000) as any);
  const before = withLimit(createActor(machine).getSnapshot());
  assert.throws(() => transition(machine, before, { type: "go" }), /100000/);
});

Deno.test("a reply that fails after its caller has left is reported, unless it was only aborted", async () => {
  const after = (fail: (signal: AbortSignal) => unknown) => ({
    actions: ({ event: { reply } }: any) =>
      reply(
        new Promise((_, reject) =>
          reply.signal.onabort = () => reject(fail(reply.signal))
        ),
      ),
  });
  await using it = await running("spawned", {
    on: {
      aborts: after(({ reason }) => reason),
      fails: after(() => new Error("too late")),
      // Hosts of durable actors have an error of this name, which is no failure.
      named: after(() => Object.assign(new Error("own"), { name: "TryAgain" })),
    },
  });
  await assert.rejects(it.ask("aborts"), { code: "timeout" });
  assert.doesNotMatch(await it.log(), /no caller/);
  await assert.rejects(it.ask("fails"), { code: "timeout" });
  assert.match(await it.log(), /no caller waits.*too late/);
  await assert.rejects(it.ask("named"), { code: "timeout" });
  assert.match(await it.log(), /no caller waits.*own/);
});

const handedOver: Record<string, (it: any) => unknown> = {
  "a listener for events": ({ node }) => {
    node.events.subscribe(rejects);
    node.spawn(
      "other",
      createMachine({ after: { 1: { actions: () => assert.fail() } } } as any),
      { restart: "temporary" },
    );
  },
  "a reducer's first state": ({ node }) =>
    node.spawn("other", x.fromTransition(() => 0, rejects)),
  "an observer of a reference": ({ actor }) => actor.ref.subscribe(rejects),
  "a port": ({ node }) => {
    node.spawn(
      "port",
      fromPort(() => ({ receive: rejects, [Symbol.dispose]() {} })),
    );
    node.actor("port").send({ type: "any" });
  },
};

for (const [name, handOver] of Object.entries(handedOver)) {
  Deno.test(`${name} that rejects is reported`, async () => {
    await using it = await running("spawned", {});
    handOver(it);
    assert.match(await it.log(), /no such article/);
  });
}

Deno.test("an entry of a log or a migration that rejects fails its call", async () => {
  await using it = await running("durable", {
    version: "1",
    on: { note: { actions: append("notes", rejects) } },
  });
  await assert.rejects(it.ask("note"), /Promise/);
  await it.sim.settle(it.node.stop());
  const next: any = await it.start();
  next.host("it", createMachine({ version: "2" }), {
    migrate: migrating(rejects),
  });
  const asked = next.actor("it", "1").ask({ type: "note" });
  await assert.rejects(it.sim.settle(asked), /`migrate` must return/);
});

Deno.test("a rejection that a plain actor's program handles doesn't end the process after a node has stopped", async () => {
  const actions = x.assign({ n: ({ event }: any) => event.promise });
  const machine = x.createMachine(onGo(actions)),
    plain = x.createActor(machine).start();
  const early = Promise.withResolvers(), late = Promise.withResolvers();
  await using all = new Replicas<any>();
  const node: any = await all.start();
  node.spawn("it", machine);
  plain.send({ ...go, promise: early.promise });
  await all.sim.settle(node.stop());
  late.promise.catch = () => assert.fail("a stopped node hides the rejection");
  plain.send({ ...go, promise: late.promise });
  assert.equal(plain.getSnapshot().status, "active");
  for (const { promise, reject } of [early, late]) {
    reject(new Error("handled"));
    await assert.rejects(promise, /handled/);
  }
  await all.sim.advanceAsync(1);
});
