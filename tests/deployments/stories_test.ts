// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply } from "rookery";
import {
  assign,
  createMachine,
  enqueueActions,
  forwardTo,
  fromCallback,
  fromPromise,
} from "xstate";
import { saved, SavingNodes } from "../keyed/saved/nodes.ts";
import { stock } from "./computations.ts";
import { stories } from "./stories.ts";

const kinds = {
  durable: { store: undefined },
  saved,
  memory: { store: false },
};

for (const [name, story] of Object.entries(stories)) {
  Deno.test(name, async () => {
    for (const [kind, own] of Object.entries(kinds)) {
      // An actor in memory is lost if its only host refuses it.
      if (kind === "memory" && name.includes("refuses")) continue;
      await using all = new SavingNodes();
      let before: any;
      for (const [machine, options, calls] of story) {
        const node = await all.saving(machine, { ...options, ...own });
        if (before) await all.settle(before.stop());
        before = node;
        await calls({
          kind,
          create: (input) =>
            all.settle((node as any).actor("room", "ann").create(input)),
          ask: (type, fields) => all.ask(node, "ann", { type, ...fields }),
          context: () => all.contextOf(node, "ann"),
        }).catch((cause) => {
          throw new Error(`It fails for the kind ${kind}`, { cause });
        });
      }
    }
  });
}

Deno.test("each stored actor gets its own copy of a new field", async () => {
  await using all = new SavingNodes();
  const tag = assign(({ context }: any) => (context.tags?.push("new"), {}));
  const tagged = (context: object) =>
    createMachine({ context, on: { tag: { actions: tag } } });
  for (const context of [{}, { tags: [] }]) {
    const node = await all.saving(tagged(context), kinds.durable);
    for (const key of "12") await all.ask(node, key, { type: "tag" });
    await all.settle(node.stop());
  }
  assert.deepEqual(await all.storedOf("2"), { tags: ["new"] });
});

Deno.test("host refuses a migrate that reads the version, and takes those of the future", async () => {
  await using all = new SavingNodes();
  const convert = ({ context, ...stored }: any) => ({
    ...stored,
    context: { names: context.name.split(" "), cents: context.euros * 100 },
  });
  const careless = [
    (stored: any, version: string) =>
      version === "1" ? convert(stored) : stored,
    (stored: any, version: string) =>
      version === "2" ? stored : convert(stored),
  ];
  const careful = [
    (stored: any, version: string) =>
      parseInt(version) > 3 ? assert.fail("unknown") : stored,
    (stored: any, _version: string) => {
      for (let { next } = stored.context; next; next = next.next);
      assert.fail("unknown");
    },
  ];
  const second = createMachine({ version: "2" });
  for (const own of Object.values(kinds)) {
    for (const migrate of careless) {
      await assert.rejects(
        all.saving(second, { ...own, migrate }),
        /migrate: must throw for versions that it doesn't know.*"1002"/,
      );
    }
  }
  for (const migrate of careful) await all.saving(second, { migrate });
  await assert.rejects(
    all.saving(createMachine({}), { migrate: careless[0] }),
    /migrate: must throw.*"1000"/,
  );
});

Deno.test("host refuses a migrate without a version, and a later major version without migrate", async () => {
  await using all = new SavingNodes();
  const node = await all.withStore();
  for (const own of Object.values(kinds)) {
    const host = (version?: string, migrate?: unknown) =>
      node.host("room", createMachine({ version } as any), {
        ...saved,
        ...own,
        migrate,
      });
    for (const version of [undefined, "1", "2"]) {
      assert.throws(
        () => host(version, (stored: any) => stored),
        /migrate: takes no version/,
      );
    }
    for (const version of [
      "2",
      "2.0",
      "v3",
      "10.1",
      "999",
      "V2",
      "2-beta",
      "3rc1",
      "4+17",
    ]) {
      assert.throws(() => host(version), /migrate: is needed for version/);
    }
  }
  const others = [
    "0.9",
    "1.2",
    "1000",
    "2027-01-09",
    "9f3c2ab",
    "4410273",
    "1-beta",
    "V1",
    "27-01-09",
    "12e4abc",
    "9-Jan-2027",
  ];
  for (const [n, version] of others.entries()) {
    node.host(`other${n}`, createMachine({ version }));
  }
});

Deno.test("a NaN in a large context fails only its own event of a batch", async () => {
  for (const own of [kinds.durable, kinds.saved]) {
    await using all = new SavingNodes();
    const node = await all.saving(stock(), own),
      ann = node.actor("room", "ann");
    const asks = [1, 1, 299, 1, 299, 2].map((at) =>
      ann.ask({ type: "sell", at })
    );
    const ends = await all.settle(Promise.allSettled(asks));
    assert.deepEqual(
      ends.map((end: any) => /missing field/.test(end.reason?.message)),
      [false, false, true, false, true, false],
    );
    const { items } = await all.contextOf(node, "ann");
    assert.deepEqual([items[1].sold, items[2].sold, items[299]], [3, 1, {}]);
  }
});

Deno.test("a timer fails if it makes a NaN in place in a large context, and stores nothing", async () => {
  await using all = new SavingNodes();
  const age = assign(({ context }: any) => {
    for (const item of context.items) item.days++;
    return {};
  });
  const items = [...Array.from({ length: 99 }, () => ({ days: 0 })), {}];
  const states = {
    new: { after: { 100: { target: "old", actions: age } } },
    old: {},
  };
  const shelf = createMachine(
    {
      context: () => ({ items: structuredClone(items) }),
      initial: "new",
      states,
    } as any,
  );
  const node = await all.saving(shelf, kinds.durable);
  await all.settle(node.actor("room", "ann").create());
  await all.pass(500);
  assert.deepEqual(await all.storedOf("ann"), { items });
  const { state } = await all.store.load("room/ann");
  assert.match(state, /missing field context\.items\[\]\.days/);
});

/** Its context has 60,000 values, and only an event with `at` changes it. `seen` counts the steps, and the reads of an item. */
function warehouse(seen: { steps: number; reads: number }): any {
  const last = {
    get id() {
      return seen.reads++, 0;
    },
  };
  const actions = [
    assign(({ context, event }: any) => {
      seen.steps++;
      if (event.at) context.items[event.at].sold += event.count;
      return {};
    }),
    (reply as any)(() => seen.reads),
  ];
  return createMachine({
    context: () => ({ items: [0, { sold: 0 }, ...Array(60_000).fill(0)] }),
    entry: assign(({ context }: any) => ({
      items: context.items.with(0, last),
    })),
    on: { sell: { actions }, return: { actions } },
  } as any);
}

Deno.test("a saved actor copies a large context only at a rate, for each type of event", async () => {
  await using all = new SavingNodes();
  const seen = { steps: 0, reads: 0 };
  const node = await all.saving(warehouse(seen), {
    store: { everyMs: 60_000 },
  });
  const ask = (type: string, at?: number) => all.ask(node, "ann", { type, at });
  for (let n = 0; n < 3; n++) await ask("sell");
  assert.equal(await ask("sell"), await ask("sell"));
  await assert.rejects(ask("return", 1), /lacks event\.count/);
  await all.pass(5_000);
  await assert.rejects(ask("sell", 1), /lacks event\.count/);
});

Deno.test("a durable actor with a large context repeats only the turn that brings a NaN", async () => {
  await using all = new SavingNodes();
  const seen = { steps: 0, reads: 0 };
  const node = await all.saving(warehouse(seen), kinds.durable);
  const stepsOf = async (fields: object): Promise<number> => {
    seen.steps = 0;
    await all.ask(node, "ann", { type: "sell", ...fields });
    return seen.steps;
  };
  await stepsOf({});
  assert.equal(await stepsOf({ at: 1, count: 1 }), 1);
  assert.ok(await stepsOf({ at: 1, count: NaN }) > 1);
  assert.equal(await stepsOf({ at: 1, count: 1 }), 1);
});

Deno.test("a repeated turn gets the events of work as they came, although it has changed them in place", async () => {
  const rows = () => [{ n: 1, mean: NaN }, { n: 2 }, { n: 3 }];
  const actions = assign(({ event }: any) => {
    const queue = event.output ?? event.rows;
    return { current: queue.shift(), queue };
  });
  const sources = [
    fromPromise(() => Promise.resolve(rows())),
    fromCallback(({ sendBack }) => {
      const event = { type: "rows", rows: rows(), about: {} };
      sendBack(Object.assign(event.about, { event }).event);
    }),
  ];
  for (const src of sources) {
    await using all = new SavingNodes();
    const importer = createMachine({
      context: () => ({ sizes: Array(100).fill(0) }),
      invoke: { src, onDone: { actions } },
      on: { rows: { actions } },
    } as any);
    const node = await all.saving(importer, kinds.durable);
    await all.settle(node.actor("room", "ann").create());
    await all.pass(100);
    const { current, queue } = await all.contextOf(node, "ann");
    assert.deepEqual([current, ...queue], rows());
  }
});

Deno.test("a failed step leaves the result of its work as it came", async () => {
  await using all = new SavingNodes();
  let steps = 0;
  const actions = assign(({ event }: any) => {
    const current = event.output.shift();
    if (steps++ === 0) throw new Error("Not yet");
    return { current };
  });
  const src = fromPromise(() => Promise.resolve([1, 2]));
  const importer = createMachine(
    { invoke: { src, onDone: { actions } } } as any,
  );
  const node = await all.saving(importer, kinds.durable);
  await all.settle(node.actor("room", "ann").create());
  await all.pass(3_000);
  assert.deepEqual(await all.contextOf(node, "ann"), { current: 1 });
});

Deno.test("a repeated turn has its actions, events, timers, work and late replies once", async () => {
  await using all = new SavingNodes();
  const seen: string[] = [];
  const note = assign(({ context, event }: any) => ({
    log: [...context.log, [event.type, NaN]],
  }));
  const go = enqueueActions(({ enqueue, event, self }: any) => {
    enqueue.assign({ owed: () => event.reply });
    enqueue(() => seen.push("action"));
    enqueue.sendTo("ear", { type: "heard" });
    enqueue.sendTo(self, { type: "own" });
    enqueue.raise({ type: "tick" }, { delay: 50 });
    enqueue.spawnChild("job", { id: "job" });
  });
  const answer = ({ context }: any) => context.owed(context.log.length);
  const ear = fromCallback(({ receive }) => {
    seen.push("start");
    receive(({ type }) => seen.push(type));
  });
  const job = fromPromise(() => Promise.resolve(seen.push("job")));
  const machine = createMachine({
    context: () => ({ sizes: Array(100).fill(0), log: [] }),
    invoke: { id: "ear", src: ear },
    on: {
      go: { actions: [note, go] },
      own: { actions: note },
      "xstate.done.actor.job": { actions: note },
      tick: { actions: [note, answer] },
    },
  } as any, { actors: { job } });
  const node = await all.saving(machine, kinds.durable);
  await all.settle(node.actor("room", "ann").create());
  for (const n of [4, 8]) {
    assert.equal(await all.ask(node, "ann", { type: "go" }), n);
  }
  await all.pass(500);
  assert.equal((await all.contextOf(node, "ann")).log.length, 8);
  assert.equal(
    seen.sort().join(" "),
    "action action heard heard job job start",
  );
});

Deno.test("a busy saved actor goes on copying for the events that change it in place, also in a child", async () => {
  const machines = [
    (inner: any) => inner,
    (src: any) =>
      createMachine({
        context: () => ({ sizes: Array(60_000).fill(0) }),
        invoke: { id: "child", src },
        on: { sell: { actions: forwardTo("child") } },
      }),
  ];
  for (const around of machines) {
    await using all = new SavingNodes();
    const node = await all.saving(around(warehouse({ steps: 0, reads: 0 })));
    const sell = (count?: number) =>
      all.ask(node, "ann", { type: "sell", at: 1, count });
    for (let n = 0; n < 3; n++) {
      await sell(1);
      await all.pass(1_100);
    }
    await assert.rejects(sell(), /lacks event\.count/);
  }
});

Deno.test("the copies of a saved parent leave the rate of its child alone", async () => {
  await using all = new SavingNodes();
  const node = await all.saving(createMachine({
    context: () => ({ sizes: Array(60_000).fill(0) }),
    invoke: { id: "child", src: stock() },
    on: { sell: { actions: forwardTo("child") } },
  }));
  const sell = (at: number) => all.ask(node, "ann", { type: "sell", at });
  for (let n = 0; n < 2; n++) await sell(-1);
  await assert.rejects(sell(299), /missing field/);
});

Deno.test("a host without migrate refuses a migrated state whose version only begins like its own", async () => {
  for (const [old, next] of [["2027-Q1", "2027-Q2"], ["1-alpha", "1-beta"]]) {
    await using all = new SavingNodes();
    const on = { go: { actions: (reply as any)(() => 1) } };
    const migrate = (stored: any, version: string) => {
      if (version !== old) throw new Error(`Unknown version ${version}`);
      return stored;
    };
    const newer = await all.saving(createMachine({ version: next, on }), {
      ...kinds.durable,
      migrate,
    });
    await all.ask(newer, "ann", { type: "go" });
    await all.settle(newer.stop());
    const older = await all.saving(
      createMachine({ version: old, on }),
      kinds.durable,
    );
    await assert.rejects(
      all.ask(older, "ann", { type: "go" }),
      /whose host has the option migrate/,
    );
  }
});

Deno.test("the search for NaN ends in a cycle", async () => {
  await using all = new SavingNodes();
  const link = assign(() => {
    const ring: any = {};
    return { ring: Object.assign(ring, { ring }) };
  });
  const on = { link: { actions: [link, (reply as any)(() => "linked")] } };
  const node = await all.saving(createMachine({ on } as any), kinds.memory);
  assert.equal(await all.ask(node, "ann", { type: "link" }), "linked");
});

Deno.test("a timer in memory goes on, and runs its assign once, if it computes with a field that isn't set yet", async () => {
  await using all = new SavingNodes();
  let calls = 0;
  const tick = assign(({ context }: any) => ({
    ticks: ++calls,
    ages: [...context.ages, 9 - context.since],
  }));
  const after = { 100: { target: "on", reenter: true, actions: tick } };
  const context = { ticks: 0, ages: [] }, states = { on: { after } };
  const gauge = createMachine({ context, initial: "on", states } as any);
  const node = await all.saving(gauge, kinds.memory);
  await all.contextOf(node, "ann");
  await all.pass(350);
  const { ticks, ages } = await all.contextOf(node, "ann");
  assert.deepEqual([ticks, ages], [3, [NaN, NaN, NaN]]);
});
