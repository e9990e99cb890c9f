import assert from "node:assert/strict";
import { defineOverlay, fromHandlers, publishTo, registerClass } from "rookery";
import { inspect } from "node:util";
import {
  Actor,
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
  emit,
  not,
  raise,
  sendParent,
  sendTo,
  spawnChild,
} from "xstate";
import { previewOf } from "../../../src/inspector/watch/preview.ts";

Deno.test("a preview lists what built-in actions would send, but not the timers of states", () => {
  const child = createMachine({});
  const machine = createMachine({
    invoke: { id: "bell", src: child },
    initial: "idle",
    states: {
      idle: { on: { go: "busy" } },
      busy: {
        invoke: { id: "worker", src: child },
        after: { 1_000: "idle" },
        entry: [
          sendTo("bell", () => ({ type: "ring" })),
          sendTo("worker", { type: "begin" }),
          raise({ type: "remind" }, { delay: 50 }),
          emit({ type: "begun" }),
          publishTo(defineOverlay("house"), { type: "noise" }),
          { type: "note", params: { event: { type: "unsent" } } },
        ],
      },
    },
  });
  const actor = createActor(machine).start();
  const preview = previewOf(
    machine,
    actor.getSnapshot(),
    { type: "go" },
    undefined,
  );
  actor.stop();
  assert.deepEqual("reason" in preview ? preview : preview.sends, [
    "ring to bell",
    "begin to worker",
    "remind to itself after 50 ms",
    "begun to its listeners",
    "noise to overlay house",
  ]);
});

Deno.test("a preview invents neither a recipient nor a failure for actors that it can't reach", () => {
  const machine = createMachine({
    on: {
      log: {
        actions: sendTo(({ system }) => system.get("audit"), { type: "note" }),
      },
      report: { actions: sendParent({ type: "note" }) },
    },
  });
  const state = createActor(machine).getSnapshot();
  const said = (type: string): unknown => {
    const preview = previewOf(machine, state, { type }, undefined);
    return "reason" in preview ? preview.reason : preview.sends;
  };
  assert.deepEqual(said("log"), ["note to an actor"]);
  assert.equal(
    said("report"),
    "The actor would send to its parent, which a dry run can't reach",
  );
});

/** The changes as `path: before > after`, or why there is no preview. */
function previewed(
  machine: AnyStateMachine,
  state: object,
  type = "go",
): unknown {
  const preview = previewOf(machine, state as never, { type }, undefined);
  if ("reason" in preview) return preview.reason;
  return preview.failure ??
    preview.changes.map(({ path, before, after }) =>
      `${path.join(".")}: ${JSON.stringify(before)} > ${JSON.stringify(after)}`
    );
}

class Tally {
  n = 0;
  add(): void {
    this.n++;
  }
}

class Hidden {
  #n = 0;
  add(): number {
    return ++this.#n;
  }
  get n(): number {
    return this.#n;
  }
}

class Inherited extends Hidden {}

class Registered extends Hidden {}
registerClass("preview.Registered", Registered, {
  encode: ({ n }) => n,
  decode: () => new Registered(),
});

const child = createMachine({
  context: () => ({ seen: [] as string[] }),
  on: { note: { actions: assign({ seen: ["noted"] }) } },
});

function everything({ spawn }: { spawn: (logic: typeof child) => unknown }) {
  let count = 0;
  const row = { id: 1, at: new Date(0) },
    ring: { self?: object; n: number } = { n: 0 };
  ring.self = ring;
  return {
    ...{ row, rows: [row, { id: 2 }, { id: 3 }], ring },
    map: new Map([["a", { n: 0 }]]),
    set: new Set([1]),
    url: new URL("https://shop.example/a"),
    pattern: /a/g,
    bytes: new Uint8Array(1),
    floats: new Float64Array(1),
    sealed: Object.freeze({ list: [] as number[] }),
    tally: new Tally(),
    hidden: new Hidden(),
    inherited: new Inherited(),
    registered: new Registered(),
    weak: new WeakSet<object>(),
    day: Temporal.PlainDate.from("2027-01-01"),
    counter: { next: () => ++count, peek: () => count },
    lazy: {
      set count(value: number) {
        count = value;
      },
    },
    child: spawn(child) as ReturnType<typeof createActor<typeof child>>,
  };
}

type Everything = ReturnType<typeof everything>;
const uses = (name: string) =>
  `The step uses ${name}, which a dry run can't copy`;

Deno.test("a preview changes no actor, whatever a guard or an assign changes in place", () => {
  const cases: [(context: Everything) => unknown, unknown][] = [
    [(it) => it.map.set("b", { n: 1 }), ['map.b: undefined > {"n":1}']],
    [(it) => it.map.get("a")!.n++, ["map.a.n: 0 > 1"]],
    [(it) => it.set.add(2), ["set.1: undefined > 2"]],
    [(it) => it.rows.splice(1, 1), ['rows.1: {"id":2} > undefined']],
    [(it) => it.row.id++, ["row.id: 1 > 2", "rows.0.id: 1 > 2"]],
    [(it) => it.ring.n++, ["ring.n: 0 > 1"]],
    [(it) => it.sealed.list.push(1), ["sealed.list.0: undefined > 1"]],
    [(it) => it.tally.add(), ['tally: {"n":0} > {"n":1}']],
    [(it) => [it.bytes[0] = 1, it.floats[0] = 1, it.pattern.test("a")], []],
    [(it) => [it.url.pathname = "/b", it.registered.add(), it.day.year], []],
    [(it) => Object(it.child.getSnapshot().context).seen.push("x"), []],
    [(it) => assert(it.child.getSnapshot().matches({})), []],
    [(it) => it.child.send({ type: "note" }), uses("send of an actor")],
    // A bundler may rename the class.
    [(it) => it.child.subscribe({}), uses(`${Actor.name}.subscribe`)],
    [(it) => it.hidden.add(), uses("Hidden.add")],
    [(it) => it.inherited.add(), uses("Inherited.add")],
    [(it) => it.weak.add(Tally), uses("WeakSet.add")],
    [(it) => it.counter.next(), uses("next")],
    [(it) => it.lazy.count = 1, uses("set count")],
    [(it) => Promise.try(it.counter.next).catch(() => {}), uses("next")],
    [
      (it) => it.row.at.setTime(1_000),
      ["row.at", "rows.0.at"].map((path) =>
        `${path}: {"$":"1970-01-01T00:00:00.000Z"} > {"$":"1970-01-01T00:00:01.000Z"}`
      ),
    ],
  ];
  for (const [change, expected] of cases) {
    const run = ({ context }: { context: Everything }) => (change(context), {});
    for (
      const go of [{ actions: assign(run) }, { guard: run, actions: "note" }]
    ) {
      const machine = createMachine(
        { context: everything, on: { go } } as never,
      );
      const actor = createActor(machine).start();
      const stateOf = (): string => {
        const { child, counter, ...it } = actor.getSnapshot()
          .context as Everything;
        return inspect([
          [it, child.getSnapshot().context, counter.peek(), it.weak.has(Tally)],
          [it.hidden.n, it.inherited.n, it.registered.n, it.pattern.lastIndex],
        ], { depth: 9 });
      };
      const before = stateOf();
      assert.deepEqual(
        previewed(machine, actor.getSnapshot()),
        expected,
        `${change}`,
      );
      assert.equal(stateOf(), before, `${change}`);
      actor.stop();
    }
  }
});

Deno.test("a preview runs no entry action on a context that live actors share", () => {
  const counting = () => ({
    context: { starts: [] as number[] },
    entry: assign(({ context }) => (context.starts.push(1), {})),
  });
  const part = createMachine(counting() as never);
  const machine = createMachine({
    ...counting(),
    invoke: { id: "first", src: part },
    on: { go: { actions: spawnChild(part) } },
  } as never);
  const state = createActor(machine).start().getSnapshot();
  assert.deepEqual(previewed(machine, state), []);
  assert.deepEqual(
    [state.context, state.children.first!.getSnapshot().context],
    [{ starts: [1] }, { starts: [1] }],
  );
});

Deno.test("a preview sees frozen constants and its own snapshot, and refuses a huge context", () => {
  const free = Object.freeze({ limits: Object.freeze([1]) });
  const machine = createMachine({
    context: ({ input }: { input: number }) => ({
      plan: free,
      seats: Array(input).fill(0),
      paid: 0,
    }),
    on: {
      go: {
        guard: ({ context }) => Object(context).plan === free,
        actions: assign({
          paid: ({ self }) => Object(self.getSnapshot().context).seats.length,
        }),
      },
    },
  });
  const stateWith = (input: number) =>
    createActor(machine, { input }).getSnapshot();
  assert.deepEqual(previewed(machine, stateWith(3)), ["paid: 0 > 3"]);
  assert.equal(
    previewed(machine, stateWith(20_001)),
    "The context is too large to copy",
  );
});

Deno.test("a preview says why a handler would refuse, and where it would throw", () => {
  const machine = fromHandlers({
    context: {},
    handlers: {
      hold: ({ refuse }) => refuse("taken"),
      pay: ({ refuse }) => refuse({ missing: 3 }),
      bug: ({ context }) => Object(context).user.name,
      fork: ({ enqueue }) => enqueue.create({} as never, undefined as never),
    },
  }) as unknown as AnyStateMachine;
  const said = (type: string) =>
    previewed(machine, createActor(machine).getSnapshot(), type);
  assert.equal(said("hold"), "hold was refused: taken");
  assert.equal(said("pay"), 'pay was refused: {"reason":{"missing":3}}');
  assert.match(
    `${said("bug")}`,
    // Engines word the error differently, and on Node and Bun this file is a bundle.
    /\bname'\) \(watch\/preview_test.[jt]s:\d+\)$/,
  );
  assert.match(`${said("fork")}`, /would create an actor/);
});

Deno.test("a preview doesn't guess at a comparison with a constant, which its copy would fail", () => {
  type Args = { context: typeof context; event: { plan?: number } };
  const free = { seats: 1 }, cheap = () => 1, prices = new Map([[free, 0]]);
  const context = { plan: free, all: [free], prices, cheap, ids: [1], n: 0 };
  const isFree = ({ context }: Args) => free === context.plan;
  const count = assign({ n: 1 }),
    when = (guard: (args: Args) => unknown) => ({
      on: { go: { guard, actions: count } },
    });
  const cases: [config: object, field?: string][] = [
    [when(({ context }) => context.plan === free), "plan"],
    [when(({ context: { all } }) => all[0] !== free), "all"],
    [when(({ context }) => context.all?.includes(free)), "all"],
    [when(({ context }) => context.prices.has(free)), "prices"],
    [when(({ context }) => Object.is(context.cheap, cheap)), "cheap"],
    [{ on: { "*": { guard: not("isFree") } } }, "plan"],
    [{ on: { go: { actions: { type: "price" } } } }, "plan"],
    [{
      on: { go: ".next" },
      initial: "first",
      states: { first: {}, next: { entry: "price" } },
    }, "plan"],
    [{
      on: {
        go: { actions: raise({ type: "more" }) },
        more: { guard: "isFree" },
      },
    }, "plan"],
    [{
      on: { go: { actions: count } },
      always: { guard: not(isFree as never) },
    }, "plan"],
    [{
      entry: "price",
      on: { go: { actions: count }, other: { guard: "isFree" } },
    }],
    [when(({ context }) =>
      context.plan !== null && context.plan !== undefined
    )],
    [when(({ context }) => context.plan.seats === free.seats)],
    [when(({ context, event }) => event.plan !== context.plan.seats)],
    [when(({ context }) => typeof context.plan === "object")],
    [when(({ context: { ids } }) => ids.includes(1) && ids[0] === free.seats)],
  ];
  const price = assign(({ context }) => {
    switch (context.plan) {
      case free:
        return {};
      default:
        return { n: 9 };
    }
  });
  for (const [at, [config, field]] of cases.entries()) {
    const machine = createMachine(
      { context, ...config },
      { guards: { isFree }, actions: { price } } as never,
    );
    assert.deepEqual(
      previewed(machine, createActor(machine).getSnapshot()),
      field
        ? `The step may compare ${field} by identity, which a dry run on a copy can't predict`
        : ["n: 0 > 1"],
      `case ${at}`,
    );
  }
});

Deno.test("a preview leaves shared memory and the fields of functions alone, and copies few bytes", () => {
  const said = (part: object, change: (part: never) => unknown = () => {}) => {
    const actions = assign((
      { context },
    ) => (change(context.part as never), {}));
    const machine = createMachine({
      context: { part },
      on: { go: { actions: actions as never } },
    });
    return previewed(machine, createActor(machine).getSnapshot());
  };
  for (const View of [Int32Array, Uint8Array]) {
    const shared = new View(new SharedArrayBuffer(4) as never as ArrayBuffer);
    said(shared, (it: Int32Array) => it[0] = 1);
    assert.equal(shared[0], 0);
  }
  const find = Object.assign(() => {}, { cache: new Set(), calls: 0 });
  said(find, (it: typeof find) => it.cache.add(1));
  said(find, (it: typeof find) => it.calls = 1);
  assert.deepEqual([find.cache.size, find.calls], [0, 0]);
  let made = 0;
  class Ticket {
    number = ++made;
  }
  assert.equal(said(Ticket, (It: typeof Ticket) => new It()), uses("Ticket"));
  const buffer = new ArrayBuffer(3e6);
  for (const part of [buffer, new Float32Array(buffer, 0, 1)]) {
    assert.deepEqual(said(part), []);
    const many = Array.from({ length: 8 }, () => new DataView(buffer));
    assert.equal(said([part, many]), "The context is too large to copy");
  }
  // This is what bundlers make of a private field.
  const fields = new WeakSet<object>();
  class Bundled {
    constructor() {
      fields.add(this);
    }
    read(): void {
      if (!fields.has(this)) throw TypeError("Cannot read from private field");
    }
  }
  assert.equal(
    said(new Bundled(), (it: Bundled) => it.read()),
    uses("a private field"),
  );
});
