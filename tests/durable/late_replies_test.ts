// deno-lint-ignore-file no-explicit-any -- the machines keep untyped events
import assert from "node:assert/strict";
import { postpone, reply } from "rookery";
import { effectId, fromDurable, type HostOptions } from "rookery/durable";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
  raise,
  sendTo,
  spawnChild,
} from "xstate";
import { z } from "zod";
import { desk, outcomeOf } from "./desk.ts";
import { Fleet, keysUpTo } from "./fleet.ts";
import { RewindingStore } from "./rewinding_store.ts";

const patient = { timeoutMs: 7_200_000 };
const keep = assign(({ event }: any) => ({ caller: event.reply }));
const clear = assign({ caller: undefined });
const wait = (name: string) => ({ type: "wait", name });

/** One node that hosts a machine under the type `it`. */
async function hosting(
  machine: AnyStateMachine = desk,
  options: HostOptions<AnyStateMachine> = {},
  fleet = new Fleet(),
) {
  const start = async () => {
    const started = await fleet.start({ hosts: false, warnings: false });
    started.node.host("it", machine, options as never);
    return { ...started, actor: started.node.actor("it", "1") };
  };
  const settle = <Value>(work: Promise<Value>) => fleet.sim.settle(work);
  const holder = async () =>
    (await fleet.store.readHeads!(["it/1"]))[0]!.holder;
  return { ...await start(), fleet, settle, start, holder };
}

function sleep({ sim }: Fleet, ms: number): Promise<void> {
  return new Promise((resolve) => sim.clock.setTimeout(resolve, ms));
}

/** Keeps the caller of `save`, invokes work that returns "saved", and then runs `done`. */
function saving(
  done: any,
  work: () => Promise<unknown> = () => Promise.resolve(),
) {
  const src = fromPromise(() => work().then(() => "saved"));
  return createMachine({
    context: {},
    initial: "idle",
    states: {
      idle: { on: { save: { target: "saving", actions: keep } } },
      saving: { invoke: { src, onDone: { target: "idle", actions: done } } },
    },
  } as any);
}

const withTo = reply(({ event }: any) => event.output, {
  to: ({ context }: any) => context.caller,
});
const byHand = ({ context, event }: any) => context.caller(event.output);

Deno.test("one machine answers late in all four kinds, with `to` or in a custom action", async () => {
  const { node, settle } = await hosting();
  for (const [form, done] of Object.entries({ withTo, byHand })) {
    const machine = saving([done, clear]);
    const actors: any[] = [node.spawn(form, machine)];
    const kinds = {
      keyed: { store: false },
      saved: { store: { everyMs: 100 } },
      durable: {},
    };
    for (const [kind, options] of Object.entries(kinds)) {
      node.host(form + kind, machine, options as never);
      actors.push(node.actor(form + kind, "1"));
    }
    for (const actor of [...actors, ...actors]) {
      assert.equal(
        await settle(actor.ask({ type: "save" })),
        "saved",
        actor.name,
      );
    }
  }
});

Deno.test("the event that causes an answer passes the owed request, and gets its snapshot", async () => {
  for (const options of [{ store: false }, { store: { everyMs: 100 } }, {}]) {
    const { actor, settle } = await hosting(desk, options as never);
    const [text, snapshot] = await settle(Promise.all([
      actor.ask(wait("ann")),
      actor.ask({ type: "answer", name: "ann", text: "yes" }),
    ]));
    assert.deepEqual([text, snapshot.value], ["yes", "open"]);
  }
});

Deno.test("a retry takes no step, and gets the first answer after 300 other ids and a restart", async () => {
  const { node, actor, fleet, settle, start } = await hosting();
  const first = actor.ask(wait("ann"), { id: "a" });
  await settle(
    assert.rejects(first, { code: "timeout", message: /still owes the reply/ }),
  );
  for (const id of keysUpTo(300)) {
    await settle(actor.ask({ type: "note" }, { id }));
  }
  await settle(node.stop());
  const next = (await start()).actor;
  const retry = () => next.ask(wait("ann"), { id: "a" }), waiting = retry();
  await fleet.pass(3_000);
  for (const text of ["yes", "no"]) {
    await settle(next.ask({ type: "answer", name: "ann", text }));
  }
  assert.deepEqual(
    [await settle(waiting), await settle(retry())],
    ["yes", "yes"],
  );
  assert.equal((await settle(next.snapshot())).context.steps, 301);
});

Deno.test("a caller learns at once why no answer can come, and so does its retry", async () => {
  const ends: [string, RegExp, (actor: any) => unknown][] = [
    [
      "exit",
      /finished before it replied/,
      (actor) => actor.send({ type: "finish" }),
    ],
    [
      "unanswered",
      /without an answer\. Add the action `reply` .* dropped or overwrote/,
      (actor) => actor.send({ type: "drop" }),
    ],
    [
      "unanswered",
      /dropped or overwrote/,
      (actor) => outcomeOf(actor.ask(wait("ann"))),
    ],
    ["exit", /was deleted before its reply/, (actor) => actor.delete()],
    ["parked", /disk full/, (actor) => actor.send({ type: "fail" })],
  ];
  for (const [code, message, end] of ends) {
    const { actor, fleet, settle } = await hosting();
    const ask = () => actor.ask(wait("ann"), { id: "a", ...patient });
    const checked = assert.rejects(ask(), { code, message });
    await fleet.pass(100);
    end(actor);
    // Work is retried for a while before its actor is parked.
    if (code === "parked") await fleet.pass(3_600_000);
    assert.ok(await fleet.time(checked) < 1_000, `${message}`);
    await settle(assert.rejects(ask(), { code }));
  }
});

Deno.test("a reply that the same turn overwrites fails its request, and doesn't pass for a snapshot", async () => {
  const { actor, settle } = await hosting();
  const events = [wait("ann"), wait("ann"), { type: "serve" }];
  const [first, second] = await settle(
    Promise.all(events.map((event) => outcomeOf(actor.ask(event)))),
  );
  assert.deepEqual([first, second], ["unanswered", "ann"]);
});

Deno.test("a reply is found wherever the state keeps it", async () => {
  const places: Record<
    string,
    [(reply: unknown, old: any) => unknown, (kept: any) => any]
  > = {
    map: [(it) => new Map([["a", it]]), (kept) => kept.get("a")],
    set: [(it) => new Set([it]), (kept) => [...kept][0]],
    deep: [(it) => [[[[[[it]]]]]], (kept) => kept.flat(6)[0]],
    pushed: [(it, list) => (list.push(it), list), (kept) => kept[0]],
  };
  for (const [name, [put, take]] of Object.entries(places)) {
    const { actor, settle } = await hosting(createMachine({
      context: () => ({ kept: [] as unknown }),
      on: {
        wait: {
          actions: assign(({ context, event }) => ({
            kept: put(event.reply, context.kept),
          })),
        },
        serve: {
          actions: reply(() => name, {
            to: ({ context }: any) => take(context.kept),
          }),
        },
      },
    }));
    const [answer] = await settle(
      Promise.all([actor.ask({ type: "wait" }), actor.ask({ type: "serve" })]),
    );
    assert.equal(answer, name);
  }
});

Deno.test("a reply in a child is owed until that child ends", async () => {
  const clerk = createMachine({
    context: ({ input }: any) => ({ caller: input }),
    initial: "busy",
    states: { busy: { after: { 3_000: "gone" } }, gone: { type: "final" } },
  });
  const { actor, fleet } = await hosting(createMachine(
    {
      on: {
        wait: {
          actions: spawnChild("clerk", {
            id: "clerk",
            input: ({ event }: any) => event.reply,
          }),
        },
      },
    },
    { actors: { clerk } },
  ));
  const tookMs = await fleet.time(
    assert.rejects(actor.ask({ type: "wait" }), { code: "unanswered" }),
  );
  assert.ok(tookMs >= 3_000, `${tookMs} ms`);
});

Deno.test("an owed reply doesn't park a parent whose transition for a durable child throws once", async () => {
  let calls = 0;
  const flaky = assign(() => {
    if (++calls === 1) throw new Error("not yet");
    return {};
  });
  const { node, actor, settle } = await hosting(createMachine({
    context: {},
    initial: "idle",
    states: {
      idle: { on: { save: { target: "saving", actions: keep } } },
      saving: {
        invoke: {
          src: "clerk",
          onDone: { target: "idle", actions: [flaky, withTo] },
        },
      },
    },
  } as any, { actors: { clerk: fromDurable("clerk") } }));
  node.host(
    "clerk",
    createMachine({
      output: "saved",
      initial: "done",
      states: { done: { type: "final" } },
    }),
  );
  assert.equal(await settle(actor.ask({ type: "save" }, patient)), "saved");
  assert.equal(calls, 2);
});

Deno.test("a reply that is called after its actor has left the memory is reported, and stays owed", async () => {
  let caller: (answer: string) => void;
  const { actor, fleet, settle, reported } = await hosting(
    saving(({ context }: any) => caller = context.caller),
  );
  await settle(outcomeOf(actor.ask({ type: "save" })));
  await fleet.pass(300_000);
  caller!("too late");
  await fleet.pass(100);
  const [report] = reported("actor_crashed") as any[];
  assert.match(JSON.stringify(report), /Cannot reply so late/);
  assert.equal((await settle(actor.waiting())).owedReplies, 1);
});

Deno.test("owed replies cause no further walk of the state", async () => {
  let reads = 0;
  const probe = {
    get value() {
      return reads++, 1;
    },
  };
  const readsFor = async (isKept: boolean) => {
    const { actor, fleet, settle } = await hosting(createMachine({
      context: { waiting: [] as unknown[], old: {} },
      entry: assign({ old: { probe } }),
      on: {
        wait: {
          actions: [
            // Both variants keep the function, which slows the encoder in the same way.
            assign(({ context, event }) => ({
              waiting: [...context.waiting, event.reply],
            })),
            ...isKept ? [] : [reply(() => 1 as never)],
          ],
        },
        note: { actions: [assign({}), reply(() => 1 as never)] },
      },
    }));
    await settle(actor.ask({ type: "note" }));
    reads = 0;
    for (const _ of keysUpTo(50)) {
      outcomeOf(actor.ask({ type: "wait" }, { timeoutMs: 50 }));
    }
    await fleet.pass(100);
    for (const _ of keysUpTo(10)) await settle(actor.ask({ type: "note" }));
    return reads;
  };
  const prompt = await readsFor(false);
  assert.ok(prompt > 10);
  assert.equal(await readsFor(true), prompt);
});

Deno.test("a waiting caller adds no read to other requests, and gets its answer without delay, also on another node", async () => {
  const fleet = new Fleet(true),
    { node, actor, settle } = await hosting(desk, {}, fleet);
  const outsider = await fleet.start({
    hosts: false,
    durable: undefined as never,
  });
  await fleet.pass(6_000);
  for (const caller of [node, outsider.node]) {
    const answer = caller.actor("it", "1").ask(wait("ann"));
    await fleet.pass(100);
    fleet.calls = {};
    for (const _ of keysUpTo(50)) {
      await settle(actor.ask({ type: "note" }));
      await fleet.pass(5);
    }
    // The poller reads heads too.
    assert.ok(
      (fleet.calls.readHeads ?? 0) < 10,
      `${fleet.calls.readHeads} reads`,
    );
    actor.send({ type: "serve" });
    assert.ok(await fleet.time(answer) < 20);
  }
});

Deno.test("1,000 answers in one step displace neither each other nor an id", async () => {
  const { actor, settle } = await hosting(desk);
  const note = () => settle(actor.ask({ type: "note" }, { id: "early" }));
  await note();
  const names = keysUpTo(1_000);
  const answers = Promise.all(names.map((name) => actor.ask(wait(name))));
  actor.send({ type: "serve" });
  assert.deepEqual(await settle(answers), names);
  assert.equal((await note()).context.steps, 1_001);
});

Deno.test("long answers reach another node in parts", async () => {
  const fleet = new Fleet(true),
    { actor, settle } = await hosting(desk, {}, fleet);
  const { node } = await fleet.start({
    hosts: false,
    durable: undefined as never,
  });
  await fleet.pass(6_000);
  // Together, they exceed what one message between nodes may have.
  const names = keysUpTo(140), length = 250_000;
  const answers = Promise.all(names.map(async (name) => {
    const answer = await node.actor("it", "1").ask(wait(name), patient);
    return [answer.trimEnd(), answer.length];
  }));
  await fleet.pass(1_000);
  actor.send({ type: "serve", length });
  assert.deepEqual(await settle(answers), names.map((name) => [name, length]));
});

Deno.test("an answer that is too long or no data fails only its own request", async () => {
  for (
    const [text, message] of [
      ["x".repeat(2e6), /the limit is 262144/],
      [() => {}, /it is a function/],
    ] as const
  ) {
    const { actor, settle } = await hosting(
      saving(reply(() => text, { to: ({ context }: any) => context.caller })),
    );
    await settle(assert.rejects(actor.ask({ type: "save" }), { message }));
    assert.equal((await settle(actor.snapshot())).value, "idle");
  }
});

Deno.test("a reply beyond the limit is refused as busy, and its id may come again", async () => {
  const { actor, fleet, settle } = await hosting(createMachine({
    context: { waiting: [] as unknown[] },
    initial: "open",
    on: {
      wait: {
        actions: assign(({ context, event }) => ({
          waiting: [...context.waiting, event.reply],
        })),
      },
      drop: {
        actions: assign(({ context }) => ({
          waiting: context.waiting.slice(1),
        })),
      },
      later: postpone,
    },
    states: { open: {} },
  }));
  // A postponed request doesn't count.
  outcomeOf(actor.ask({ type: "later" }, patient));
  for (let n = 1; n <= 2_000; n++) {
    outcomeOf(actor.ask({ type: "wait" }, patient));
    // A node lets only so many messages wait for their step.
    if (n % 500 === 0) await fleet.pass(100);
  }
  const ask = () => actor.ask({ type: "wait" }, { id: "a" });
  await settle(
    assert.rejects(ask(), {
      code: "busy",
      message: /owes 2000 replies already/,
    }),
  );
  assert.equal((await settle(actor.snapshot())).context.waiting.length, 2_000);
  await settle(actor.ask({ type: "drop" }));
  await fleet.pass(100);
  await settle(assert.rejects(ask(), { message: /still owes the reply/ }));
  const { owedReplies, postponed } = await settle(actor.waiting());
  assert.deepEqual([owedReplies, postponed], [2_000, 1]);
});

Deno.test("waiting() counts the owed replies, also of callers that have left", async () => {
  const { actor, settle } = await hosting();
  await settle(
    Promise.all(["ann", "bob"].map((name) => outcomeOf(actor.ask(wait(name))))),
  );
  const { owedReplies, text } = await settle(actor.waiting());
  assert.equal(owedReplies, 2);
  assert.match(text, /\. Owed replies: 2$/);
  await settle(actor.ask({ type: "serve" }));
  assert.equal("owedReplies" in await settle(actor.waiting()), false);
});

Deno.test("a promised answer that never settles fails its request after ten minutes, and frees its actor", async () => {
  const never = ({ context }: any) => context.caller(new Promise(() => {}));
  for (const done of [[never, clear], [never]]) {
    const { actor, fleet, holder } = await hosting(saving(done));
    const checked = assert.rejects(
      actor.ask({ type: "save" }, patient),
      /did not settle within 10 minutes/,
    );
    await fleet.pass(590_000);
    assert.ok(await holder());
    assert.ok(await fleet.time(checked) < 11_000);
    assert.equal(await holder(), null);
  }
});

Deno.test("a promise as a second answer doesn't hold the actor", async () => {
  const never = ({ context }: any) => context.caller(new Promise(() => {}));
  const { actor, fleet, settle, holder } = await hosting(
    saving([withTo, never]),
  );
  assert.equal(await settle(actor.ask({ type: "save" })), "saved");
  await fleet.pass(100);
  assert.equal(await holder(), null);
});

Deno.test("a promised answer is stored although its caller has left, or its node stops", async () => {
  for (const [ms, stops] of [[120_000, false], [1_000, true]] as const) {
    const fleet = new Fleet();
    const promise = ({ context }: any) =>
      context.caller(sleep(fleet, ms).then(() => "late"));
    const { node, actor, settle, start } = await hosting(
      saving(promise),
      {},
      fleet,
    );
    await settle(
      outcomeOf(actor.ask({ type: "save" }, { id: "a", timeoutMs: 100 })),
    );
    if (!stops) await fleet.pass(ms);
    await settle(node.stop());
    assert.equal(
      await settle((await start()).actor.ask({ type: "save" }, { id: "a" })),
      "late",
    );
  }
});

Deno.test("a node that joins doesn't fail a request that a custom action is about to answer", async () => {
  const fleet = new Fleet(true);
  const promise = ({ context }: any) =>
    context.caller(sleep(fleet, 1_000).then(() => "late"));
  const { node, settle, start } = await hosting(
    saving([promise, clear], () => sleep(fleet, 5_000)),
    {},
    fleet,
  );
  const keys = keysUpTo(20);
  const answers = Promise.all(
    keys.map((key) => outcomeOf(node.actor("it", key).ask({ type: "save" }))),
  );
  await fleet.pass(100);
  await start();
  assert.deepEqual(await settle(answers), keys.map(() => "late"));
});

Deno.test("ids are kept for requests that were answered late, dropped or postponed", async () => {
  const machine = createMachine({
    context: { steps: 0 },
    initial: "busy",
    on: {
      wait: {
        actions: [
          keep,
          assign(({ context }: any) => ({ steps: context.steps + 1 })),
        ],
      },
      answer: {
        actions: reply(() => "yes", {
          to: ({ context }: any) => context.caller,
        }),
      },
      drop: { actions: clear },
      note: { actions: assign({}) },
    },
    states: {
      busy: {
        on: {
          add: postpone,
          odd: postpone,
          open: "open",
        },
      },
      open: {
        on: {
          add: {
            actions: [
              assign(({ context }: any) => ({ steps: context.steps + 1 })),
              reply(() => "added" as never),
            ],
          },
          learn: "wise",
        },
      },
      wise: { on: { odd: { actions: reply(() => "now" as never) } } },
    },
  } as any);
  const repeat = async (types: string[], id: string, options = {}) => {
    const { actor, fleet, settle } = await hosting(machine, options);
    const ask = () => outcomeOf(actor.ask({ type: types[0]! }, { id }));
    const first = ask();
    for (const type of types.slice(1)) {
      await fleet.pass(100).then(() => actor.send({ type }));
    }
    await settle(first);
    await settle(
      Promise.all(
        keysUpTo(100).map((id) => actor.ask({ type: "note" }, { id })),
      ),
    );
    for (const id of keysUpTo(320)) {
      await settle(actor.ask({ type: "note" }, { id: `later ${id}` }));
    }
    return [
      await first,
      await settle(ask()),
      (await settle(actor.snapshot())).context.steps,
    ];
  };
  const keepIds = { keepIdsMs: 60_000 };
  assert.deepEqual(await repeat(["wait", "answer"], effectId({})), [
    "yes",
    "yes",
    1,
  ]);
  assert.deepEqual(await repeat(["wait", "answer"], "a", keepIds), [
    "yes",
    "yes",
    1,
  ]);
  assert.deepEqual(await repeat(["wait", "drop"], "a", keepIds), [
    "unanswered",
    "unanswered",
    1,
  ]);
  assert.deepEqual(await repeat(["add", "open"], effectId({})), [
    "added",
    "added",
    1,
  ]);
  assert.deepEqual(await repeat(["add", "open"], "a"), ["added", "added", 1]);
  assert.deepEqual(await repeat(["odd", "open", "learn"], "a", keepIds), [
    "unhandled",
    "unhandled",
    0,
  ]);
});

Deno.test("after the database has gone back, a caller whose request is lost gets an error, and any other its answer", async () => {
  for (const link of ["unaware", "connection"] as const) {
    const past = new RewindingStore();
    const { actor, fleet, settle } = await hosting(
      desk,
      {},
      new Fleet(false, past[link]()),
    );
    const ask = (name: string) =>
      outcomeOf(actor.ask(wait(name), { id: name, ...patient }));
    const kept = ask("ann");
    await fleet.pass(100);
    const { writes } = past, lost = ask("bob");
    await fleet.pass(100);
    past.goBack(past.writes - writes);
    assert.ok(await fleet.time(lost) < 20_000);
    assert.match(String(await lost), /the database has lost the event/);
    const again = ask("bob");
    await settle(actor.ask({ type: "serve" }));
    assert.deepEqual(await settle(Promise.all([kept, again])), ["ann", "bob"]);
  }
});

Deno.test("an abort ends only the wait, and a stop fails the callers that still wait", async () => {
  const { node, actor, fleet, settle } = await hosting();
  const controller = new AbortController(), { signal } = controller;
  const aborted = assert.rejects(actor.ask(wait("ann"), { signal }), {
    name: "AbortError",
  });
  const stopped = outcomeOf(actor.ask(wait("bob"), patient));
  await fleet.pass(100);
  controller.abort();
  await aborted;
  assert.equal((await settle(actor.waiting())).owedReplies, 2);
  await settle(node.stop());
  assert.equal(await stopped, "stopped");
});

Deno.test("a machine that keeps a request's event, or only looks at its reply, owes nothing", async () => {
  const endless = fromPromise(() => new Promise(() => {}));
  const on = {
    keep: { actions: assign({ last: ({ event }: any) => event }) },
    copy: { actions: assign({ last: ({ event }: any) => ({ ...event }) }) },
    strip: {
      actions: assign(({ event: { reply: _, ...last } }: any) => ({ last })),
    },
    look: {
      guard: ({ event }: any) => typeof event.reply === "function",
      actions: assign({}),
    },
    delay: {
      actions: raise(({ event }: any) => ({ ...event, type: "keep" }), {
        delay: 60_000,
      }),
    },
    input: ".whole",
    brief: { actions: [keep, clear] },
  };
  const { actor, fleet, settle } = await hosting(createMachine({
    context: {},
    initial: "idle",
    states: {
      idle: {},
      whole: { invoke: { src: endless, input: ({ event }: any) => event } },
    },
    on,
  } as any));
  for (const type of Object.keys(on)) {
    const outcome = actor.ask({ type }).then(
      ({ status }: any) => status,
      ({ code }: any) => code,
    );
    const hasRead = ["strip", "look", "brief"].includes(type);
    assert.equal(
      await settle(outcome),
      hasRead ? "unanswered" : "active",
      type,
    );
    assert.doesNotMatch(
      (await fleet.store.load("it/1"))!.state,
      /owed|"was"/,
      type,
    );
  }
});

Deno.test("other functions and a reply for another actor are refused, and their step is undone", async () => {
  const count = assign(({ context }: any) => ({ n: context.n + 1 }));
  const { node, actor, settle } = await hosting(createMachine({
    context: { n: 0 },
    on: {
      wrap: {
        actions: [
          count,
          assign(({ event }: any) => ({
            caller: (it: unknown) => event.reply(it),
          })),
        ],
      },
      pass: {
        actions: [
          count,
          sendTo(
            (): any => node.actor("it", "2").ref,
            ({ event }: any) => ({ type: "save", back: event.reply }),
          ),
        ],
      },
    },
  } as any));
  await settle(
    assert.rejects(
      actor.ask({ type: "wrap" }),
      /Cannot store .*caller: it is a function/,
    ),
  );
  await settle(
    assert.rejects(
      actor.ask({ type: "pass" }),
      /Cannot send back: it is a function/,
    ),
  );
  assert.deepEqual((await settle(actor.snapshot())).context, { n: 0 });
});

Deno.test("a prompt reply takes one append and no read, and stores nothing for late ones", async () => {
  const fleet = new Fleet(), { node } = await fleet.start();
  const add = (options = {}) =>
    fleet.sim.settle(node.actor("counter", "1").ask({ type: "add" }, options));
  await add();
  fleet.calls = {};
  for (const id of keysUpTo(50)) await add().then(() => add({ id }));
  const { append, load, readHeads, readReceipts } = fleet.calls;
  assert.deepEqual(
    [append, load, readHeads, readReceipts],
    [100, undefined, undefined, undefined],
  );
  assert.doesNotMatch(
    (await fleet.store.load("counter/1"))!.state,
    /owed|rookery\.reply/,
  );
});

Deno.test("an answer that an actor gives as it finishes reaches its caller, although the actor is deleted at once", async () => {
  const { actor, fleet, settle } = await hosting(createMachine({
    context: {},
    initial: "open",
    states: {
      open: { on: { pay: { target: "paying", actions: keep } } },
      paying: {
        invoke: {
          src: fromPromise(() => sleep(fleet, 500).then(() => "paid")),
          onDone: { target: "paid", actions: withTo },
        },
      },
      paid: { type: "final" },
    },
  } as any));
  const { node: caller } = await fleet.start({ hosts: false, warnings: false });
  await fleet.sim.advanceAsync(5_000);
  await settle(actor.create());
  const deleted = actor.result().then(() => actor.delete());
  const asked = caller.actor("it", "1").ask({ type: "pay" });
  assert.deepEqual(await settle(Promise.all([asked, deleted])), [
    "paid",
    undefined,
  ]);
});

Deno.test("a kept reply outlasts a context schema that passes it on", async () => {
  const context = z.object({ caller: z.custom().optional() });
  const approve = reply(() => "yes", {
    to: ({ context }: any) => context.caller,
  });
  const { node, fleet, settle, start } = await hosting(
    createMachine({
      context: {},
      on: { request: { actions: keep }, approve: { actions: approve } },
    } as any),
    { context },
  );
  const { node: caller } = await fleet.start({ hosts: false, warnings: false });
  const asked = caller.actor("it", "1").ask({ type: "request" }, patient);
  await fleet.sim.advanceAsync(5_000);
  await settle(node.stop());
  await settle((await start()).actor.ask({ type: "approve" }));
  assert.equal(await settle(asked), "yes");
});

Deno.test("an answer that its caller has fetched isn't written again", async () => {
  const { actor, fleet, settle } = await hosting(
    saving([withTo, clear], (): Promise<void> => sleep(fleet, 100)),
  );
  const tags: string[] = [], { store } = fleet as any;
  const append = store.append.bind(store);
  store.append = (...given: any[]) => {
    tags.push(...JSON.stringify(given).match(/"body":"[^}]*saved/g) ?? []);
    return append(...given);
  };
  for (let left = 3; left > 0; left--) {
    await settle(actor.ask({ type: "save" }));
  }
  assert.equal(tags.length, 3);
});

Deno.test("after a kill, a promised answer fails its request, although the state still has the reply", async () => {
  const never = reply(() => new Promise(() => {}), {
    to: ({ context }: any) => context.caller,
  });
  const { fleet, settle, start, kill } = await hosting(saving(never));
  const { node: caller } = await fleet.start({ hosts: false, warnings: false });
  const asked = caller.actor("it", "1").ask({ type: "save" }, patient);
  const outcome = asked.catch((error) => error.code);
  await fleet.sim.advanceAsync(5_000);
  kill();
  await start();
  assert.equal(await settle(outcome), "unanswered");
});
