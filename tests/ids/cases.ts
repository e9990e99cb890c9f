/**
 * An id stands for one event, in all kinds of actor. `cases_test.ts` runs this with a store in memory, and `databases_test.ts` on
 * SQLite and PostgreSQL.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, nodeOf, postpone, reply } from "rookery";
import { effectId, fromSteps } from "rookery/durable";
import * as v from "valibot";
import {
  assign,
  createMachine,
  forwardTo,
  fromCallback,
  fromPromise,
} from "xstate";
import { alone } from "../handlers/cases.ts";
import {
  type Actor,
  type Cluster,
  type Kind,
  kinds,
  movingKinds,
  name,
  storedKinds,
} from "../postpone/cluster.ts";

export interface Case {
  readonly kinds: readonly Kind[];
  readonly sentence: string;
  run(cluster: Cluster): Promise<void>;
}

export const cases: Case[] = [];

function test(kinds: Case["kinds"], sentence: string, run: Case["run"]): void {
  cases.push({ kinds, sentence, run });
}

class Closed extends Error {}

const answer = reply as any;
const book = assign(({ context, event }: any) => ({
  cents: context.cents + event.cents,
}));
const balance = answer(({ context }: any) => context.cents);

/** Returns a transition that throws until the till is open. */
function onceOpen(where: "reply" | "assign", error: () => Error): object {
  const check = ({ context }: any): object => {
    if (!context.isOpen) throw error();
    return {};
  };
  const first = where === "reply"
    ? answer((args: any) =>
      check(args) && args.context.cents + args.event.cents
    )
    : assign(check);
  return {
    actions: where === "reply" ? [first, book] : [first, book, balance],
  };
}

export const till = createMachine({
  context: { cents: 0, isOpen: false },
  on: {
    pay: { actions: [book, balance] },
    tip: { actions: book },
    noise: { actions: assign({}) },
    open: { actions: assign({ isOpen: true }) },
    close: { actions: assign({ isOpen: false }) },
    sell: {
      guard: ({ context }: any) => context.isOpen,
      actions: [book, balance],
    },
    refuse: onceOpen("reply", () => new Error("Closed")),
    bug: onceOpen("reply", () => new TypeError("A bug")),
    own: onceOpen("assign", () => new Closed("Closed")),
    crash: onceOpen("assign", () => new Error("A crash")),
  },
} as any);

/** Returns a function that resolves to the reply, or else to the code or the message of the error. */
export function asker(cluster: Cluster, actor: Actor) {
  return (type: string, id?: string, fields: object = { cents: 5 }) =>
    cluster.settle(
      actor.ask({ type, ...fields }, id === undefined ? {} : { id })
        .catch(({ code, message }) => code ?? message),
    );
}

/** Sends more requests with an id than an actor keeps by their number. */
export async function crowd(
  cluster: Cluster,
  actor: Actor,
  prefix = "other",
): Promise<void> {
  const [rounds, length] = cluster.kind === "durable" ? [8, 50] : [1, 1_030];
  for (let round = 0; round < rounds; round++) {
    await cluster.settle(Promise.all(Array.from(
      { length },
      (_, n) => actor.ask({ type: "noise" }, { id: `${prefix} ${round} ${n}` }),
    )));
  }
}

async function withTill(
  cluster: Cluster,
  machine: any = till,
  options?: object,
) {
  const { node, actor } = await alone(cluster, machine, options);
  const cents = async () => (await cluster.contextOf(actor)).cents;
  return { node, actor, cents, ask: asker(cluster, actor) };
}

test(
  kinds,
  "a repeat counts once, and another event with its id rejects, however many ids follow",
  async (cluster) => {
    const { actor, ask, cents } = await withTill(cluster);
    assert.equal(await ask("pay", "a", { cents: 5, to: { x: 1n, y: [2] } }), 5);
    const repeat = () => ask("pay", "a", { to: { y: [2], x: 1n }, cents: 5 });
    assert.equal(await repeat(), 5);
    await ask("tip", "b");
    for (const isLate of [false, true]) {
      if (isLate) await crowd(cluster, actor), await cluster.advance(280_000);
      assert.equal(
        await ask("pay", "a", { cents: 5, to: { x: 2n, y: [2] } }),
        "reused",
      );
      assert.equal(await ask("pay", "b"), "reused");
      assert.equal((await ask("tip", "b")).context.cents, 10);
    }
    if (cluster.kind === "durable") assert.equal(await repeat(), 5);
    else assert.equal(await repeat(), "processed");
    assert.equal(await cents(), 10);
  },
);

test(
  kinds,
  "a refusal and `unhandled` stand, and only the latter says that it is a repeat",
  async (cluster) => {
    const { actor, ask, cents } = await withTill(cluster);
    const sell = () =>
      cluster.settle(actor.ask({ type: "sell", cents: 5 }, { id: "s" }));
    await assert.rejects(sell(), {
      code: "unhandled",
      message: /current state/,
    });
    assert.equal(await ask("refuse", "r"), "Closed");
    await ask("open");
    assert.equal(await ask("refuse", "r"), "Closed");
    await assert.rejects(sell(), { code: "unhandled", message: /is a repeat/ });
    await crowd(cluster, actor);
    await assert.rejects(sell(), { code: "unhandled", message: /is a repeat/ });
    assert.match(
      await ask("refuse", "r"),
      cluster.kind === "durable" ? /^Closed$/ : /was refused or has failed/,
    );
    assert.equal(await cents(), 0);
  },
);

test(
  storedKinds,
  "an error of the program's own class stands, and any other that undoes its step frees the id",
  async (cluster) => {
    const { ask, cents } = await withTill(cluster);
    const first = await ask("own", "o");
    await ask("crash", "c");
    await ask("open");
    assert.equal(await ask("own", "o"), first);
    assert.equal(await ask("crash", "c"), 5);
    assert.equal(await ask("crash", "c"), 5);
    assert.equal(await cents(), 5);
  },
);

test(
  kinds,
  "a bug in a reply, and an event that the schema rejects, use up no id",
  async (cluster) => {
    const accepts = v.looseObject({ type: v.string(), cents: v.number() });
    const { ask } = await withTill(cluster, till, { accepts });
    assert.equal(await ask("bug", "a"), "A bug");
    assert.match(await ask("pay", "b", { cents: "five" }), /number/);
    await ask("open");
    assert.deepEqual([await ask("bug", "a"), await ask("pay", "b")], [5, 10]);
  },
);

test(
  kinds,
  "a request whose step stays uses up its id, even if its caller gets an error",
  async (cluster) => {
    const fail = answer(() => Promise.reject(new TypeError("No printer")));
    const { actor, ask, cents } = await withTill(
      cluster,
      createMachine({
        context: { cents: 0 },
        on: {
          noise: { actions: assign({}) },
          rejected: { actions: [book, fail] },
          dropped: [
            { guard: () => false, actions: balance },
            { actions: book },
          ],
        },
      } as any),
    );
    const askBoth = async () => [
      await ask("rejected", "a"),
      await ask("dropped", "b"),
    ];
    for (const _ of [1, 2]) {
      assert.deepEqual(await askBoth(), [
        "No printer",
        "unanswered",
      ]);
    }
    await crowd(cluster, actor);
    await askBoth();
    assert.equal(await cents(), 10);
  },
);

test(
  kinds,
  "a handler that crashes frees its id, unless it is work or runs in a child",
  async (cluster) => {
    let isFixed = false, runs = 0;
    const run = (): number => {
      if (runs++, !isFixed) throw new Error("A crash");
      return runs;
    };
    const handlers = fromHandlers({
      context: {},
      handlers: { quick: run },
      work: { slow: () => cluster.sleep(10).then(run) },
    });
    const { node, ask } = await withTill(cluster, handlers);
    const parent = createMachine({
      context: { cents: 0 },
      invoke: { id: "child", src: "handlers" },
      on: { quick: { actions: [book, forwardTo("child")] } },
    } as any, { actors: { handlers } });
    node.host(
      "parent",
      parent,
      cluster.kind === "durable" ? {} : { store: false },
    );
    const askParent = asker(cluster, node.actor("parent", "1") as never);
    const askAll = async () => [
      await ask("quick", "a"),
      await ask("slow", "b"),
      await askParent("quick", "c"),
    ];
    assert.deepEqual(await askAll(), ["A crash", "A crash", "A crash"]);
    isFixed = true;
    assert.deepEqual(await askAll(), [4, "A crash", "A crash"]);
  },
);

test(
  kinds,
  "the id of a postponed request belongs to its event, and a repeat waits for it",
  async (cluster) => {
    const { actor, ask } = await withTill(
      cluster,
      createMachine({
        context: { cents: 0 },
        initial: "closed",
        states: {
          closed: { on: { pay: postpone, open: "open" } },
          open: { on: { pay: { actions: [book, balance] } } },
        },
      } as any),
    );
    const pay = () => actor.ask({ type: "pay", cents: 5 }, { id: "a" });
    const both = [pay(), pay()];
    await cluster.advance(100);
    assert.equal(await ask("pay", "a", { cents: 6 }), "reused");
    await ask("open");
    assert.deepEqual(await cluster.outcomes(both), [5, 5]);
    assert.equal(await ask("pay", "a", { cents: 6 }), "reused");
  },
);

test(
  kinds,
  "a field that is undefined makes no other event, since JSON drops it and a deployment may add it",
  async (cluster) => {
    const { ask } = await withTill(cluster);
    const sparse = { cents: 5, note: undefined, to: { name: undefined } };
    assert.equal(await ask("pay", "a", sparse), 5);
    assert.equal(await ask("pay", "a", { cents: 5, to: {} }), 5);
    assert.equal(await ask("pay", "a", { ...sparse, note: null }), "reused");
  },
);

test(
  kinds,
  "a repeat gets what a custom action has answered, also for the first request of its type",
  async (cluster) => {
    let runs = 0;
    const { actor, ask } = await withTill(
      cluster,
      createMachine({
        on: {
          noise: { actions: assign({}) },
          draw: { actions: ({ event }: any) => event.reply(++runs) },
          skip: { actions: ({ event }: any) => void event.reply },
        },
      } as any),
    );
    for (const _ of [1, 2]) assert.equal(await ask("draw", "a"), 1);
    if (cluster.kind !== "durable") return;
    for (const _ of [1, 2]) assert.equal(await ask("skip", "b"), "unanswered");
    await crowd(cluster, actor);
    assert.equal(await ask("draw", "a"), 1);
  },
);

test(
  kinds,
  "an id must be a string, and not the text of a missing value",
  async (cluster) => {
    const { actor, cents } = await withTill(cluster);
    for (const id of ["", null, 81, "undefined", "null", `${{}}`] as string[]) {
      await assert.rejects(
        cluster.settle(actor.ask({ type: "pay", cents: 5 }, { id })),
        { name: "TypeError", message: /must be a string that names it/ },
      );
    }
    assert.equal(await cents(), 0);
  },
);

test(
  movingKinds,
  "displaced ids and their digests move with their actor",
  async (cluster) => {
    const { host, actor } = await cluster.run(till),
      ask = asker(cluster, actor);
    await ask("tip", "old");
    await crowd(cluster, actor);
    await ask("tip", "new");
    await cluster.startHost(till);
    await cluster.stop(host);
    for (const id of ["old", "new"]) {
      assert.equal((await ask("tip", id)).context.cents, 10);
      assert.equal(await ask("pay", id), "reused");
    }
  },
);

test(
  ["saved"],
  "a save has the displaced ids, whose time counts from their request",
  async (cluster) => {
    const first = await withTill(cluster);
    await first.ask("tip", "displaced");
    await crowd(cluster, first.actor);
    await first.ask("tip", "latest");
    await cluster.stop(first.node);
    const { actor, ask, cents } = await withTill(cluster);
    await ask("tip", "displaced");
    assert.equal(await cents(), 10);
    await cluster.advance(331_000);
    await ask("tip", "latest");
    assert.equal(await cents(), 10);
    await crowd(cluster, actor, "later");
    await ask("tip", "displaced"), await ask("tip", "latest");
    assert.equal(await cents(), 20);
  },
);

/** Pays twice with one id, as a rerun with a new time in its event does. */
async function payTwice(self: any, id: string): Promise<void> {
  for (const atMs of [1, 2]) {
    await nodeOf<any>(self).actor("till", "1").ask(
      { type: "pay", cents: 5, atMs },
      { id },
    );
  }
}

const payments = {
  "a promise": fromPromise(({ self }) => payTwice(self, effectId(self))),
  "a step": fromSteps(({ self, step }: any) =>
    step("pay", ({ id }: any) => payTwice(self, id))
  ),
};

for (const [work, src] of Object.entries(payments)) {
  test(
    storedKinds,
    `${work} that reuses an id parks its actor, and doesn't take onError`,
    async (cluster) => {
      const { node, actor } = await withTill(
        cluster,
        createMachine({
          initial: "paying",
          states: {
            paying: { invoke: { src, onDone: "paid", onError: "cancelled" } },
            paid: {},
            cancelled: {},
          },
          on: { start: { actions: assign({}) } },
        } as any),
      );
      node.host("till", till);
      await cluster.settle(actor.ask({ type: "start" }));
      await assert.rejects(
        cluster.settle((node.actor(name, "1") as any).result()),
        {
          code: "parked",
          message: /another event with this id/,
        },
      );
      assert.equal((await cluster.settle(actor.snapshot())).value, "paying");
    },
  );
}

test(
  ["durable"],
  "the work of a handler that reuses an id parks its actor",
  async (cluster) => {
    const pay = ({ self, step }: any) =>
      step("pay", ({ id }: any) => payTwice(self, id));
    const { node, actor } = await withTill(
      cluster,
      fromHandlers({ context: {}, handlers: {}, work: { pay } }),
    );
    node.host("till", till);
    actor.send({ type: "pay" });
    await assert.rejects(
      cluster.settle((node.actor(name, "1") as any).result()),
      {
        code: "parked",
        message: /another event with this id/,
      },
    );
  },
);

test(
  ["durable"],
  "a hosted function that reuses an id is parked, and hasn't failed for good",
  async (cluster) => {
    const { node } = await withTill(cluster, payments["a step"]);
    node.host("till", till);
    const flow = node.actor(name, "1") as any;
    await cluster.settle(flow.create());
    await assert.rejects(cluster.settle(flow.result()), { code: "parked" });
  },
);

test(
  ["durable"],
  "a callback that counts from 0 after a restart learns that its ids are taken",
  async (cluster) => {
    const outcomes: unknown[] = [];
    let cents = 0;
    const src = fromCallback(({ self }) => {
      nodeOf<any>(self).actor("till", "1")
        .ask({ type: "pay", cents: ++cents }, { id: `${effectId(self)} 0` })
        .catch(({ code }: any) => code).then((it: unknown) =>
          outcomes.push(it)
        );
    });
    for (const run of [1, 2]) {
      const { node } = await withTill(
        cluster,
        createMachine({ invoke: { id: "feed", src } }),
      );
      node.host("till", till);
      await cluster.settle((node.actor(name, "1") as any).create());
      await cluster.advance(5_000);
      await crowd(cluster, node.actor("till", "1") as never, `run ${run}`);
      await cluster.stop(node);
    }
    assert.deepEqual(outcomes, [1, "reused"]);
  },
);
