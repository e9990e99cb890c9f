/**
 * What handlers do in the kinds of actor. `cases_test.ts` runs it with a store in memory, and `postgres_test.ts` on PostgreSQL.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { createMachine, forwardTo } from "xstate";
import type { RefusedStore } from "../../src/durable/format/refused.ts";
import {
  type Actor,
  type Cluster,
  type Kind,
  kinds,
  movingKinds,
  name,
} from "../postpone/cluster.ts";

export interface Case {
  readonly kinds: readonly Kind[];
  readonly sentence: string;
  /** `store` is the one that the nodes use. */
  run(cluster: Cluster, store: Store): Promise<void>;
}

type Store = Pick<RefusedStore, "findRefused">;

export const cases: Case[] = [];

function test(kinds: Case["kinds"], sentence: string, run: Case["run"]): void {
  cases.push({ kinds, sentence, run });
}

const durable = ["durable"] as const;

/** Starts a single node, which is its own caller. */
export async function alone(cluster: Cluster, machine: any, options?: object) {
  const node = await cluster.start({ topologies: {} });
  cluster.host(node, machine, options);
  return { node, actor: cluster.actorAt(node) };
}

/** Resolves to the answer, or else to the reason of a refusal or the message of another error. */
export function shown(asked: Promise<unknown>): Promise<unknown> {
  return asked.catch(({ code, reason, message }) =>
    code === "refused" ? { reason } : message
  );
}

function askAll(cluster: Cluster, actor: Actor, types: readonly string[]) {
  return cluster.settle(
    Promise.all(types.map((type) => shown(actor.ask({ type })))),
  );
}

export function troublesOf({ events }: Cluster): string[] {
  return events.filter(({ type }) =>
    /crashed|failed|dropped|warning|suspended/.test(type)
  ).map((event) => JSON.stringify(event))
    // The simulated clock is an hour ahead of a real database.
    .filter((text) => !text.includes("but that of the database is"));
}

export async function keptIn(store: Store): Promise<number> {
  const page = { name, after: { id: "", key: "" }, limit: 1_000 };
  return (await store.findRefused(page)).length;
}

test(
  kinds,
  "a refusal drops all that was enqueued, and the node reports a sendTo after the last step once for each handler",
  async (cluster) => {
    const got = { type: "got" };
    // A script has a letter for each action: step, sendTo, emit, refuse, and throw.
    const play = async (it: any, { script }: any) => {
      for (const [at, letter] of [...script].entries()) {
        if (letter === "s") await it.step(`${at}`, () => {});
        if (letter === "T") it.enqueue.sendTo(it.self, got);
        if (letter === "e") it.enqueue.emit(got);
        if (letter === "r") it.refuse("no");
        if (letter === "!") throw new Error("After the refusal");
      }
    };
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { n: 0 },
        handlers: { got: ({ context }) => void context.n++ },
        work: { buy: play, rent: play },
      }),
    );
    const refuse = async (type: string, ...scripts: string[]) => {
      for (const script of scripts) {
        const asked = shown(actor.ask({ type, script }));
        assert.deepEqual(await cluster.settle(asked), { reason: "no" });
      }
      await cluster.advance(2_000);
      return troublesOf(cluster).map((it) =>
        /handler (\w+) refuses after its steps, which drops its event ..got/
          .exec(it)?.[1]
      );
    };
    await cluster.settle(actor.ask({ type: "buy", script: "sT" }));
    assert.deepEqual(await refuse("buy", "Tr", "Tsr", "sTsr", "ser"), []);
    assert.deepEqual(await refuse("buy", "sTr", "sTsTr"), ["buy"]);
    assert.deepEqual(await refuse("rent", "seTr!"), ["buy", "rent"]);
    assert.deepEqual(await cluster.contextOf(actor), { n: 1 });
  },
);

test(
  kinds,
  "handlers take turns, and a snapshot shows nothing of the one that runs",
  async (cluster) => {
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { n: 0 },
        handlers: { add: ({ context }) => context.n += 10 },
        work: {
          async slow({ context, step }) {
            context.n++;
            await step("sleep", () => cluster.sleep(100));
            return context.n;
          },
        },
      }),
    );
    await cluster.contextOf(actor);
    const types = ["slow", "add", "slow", "slow", "add"];
    const asked = Promise.all(types.map((type) => actor.ask({ type })));
    await cluster.advance(50);
    assert.deepEqual(await cluster.contextOf(actor), { n: 0 });
    assert.deepEqual(await cluster.settle(asked), [1, 11, 12, 13, 23]);
    assert.deepEqual(troublesOf(cluster), []);
  },
);

test(
  kinds,
  "a refusal or a throw changes nothing, and reaches only its caller",
  async (cluster) => {
    const no = (
      { context, refuse }: any,
    ) => (context.n = -1, refuse({ missing: 3 }));
    const bad = ({ context }: any): never => {
      context.n = -1;
      throw new Error("broken");
    };
    const { actor } = await cluster.run(fromHandlers({
      context: { n: 0 },
      handlers: {
        add: ({ context }) => ++context.n,
        no,
        bad,
        forgets: (given) => (no(given), 1),
      },
      work: {
        slowNo: (given) => cluster.sleep(10).then(() => no(given)),
        // A wrapper that copies its argument reads `step`, which begins none.
        slowBad: (given) => cluster.sleep(10).then(() => bad({ ...given })),
      },
    }));
    const types = ["add", "no", "bad", "slowNo", "slowBad", "forgets", "add"];
    const refused = { reason: { missing: 3 } };
    assert.deepEqual(
      await askAll(cluster, actor, types),
      [1, refused, "broken", refused, "broken", refused, 2],
    );
    await cluster.advance(2_000);
    assert.deepEqual(troublesOf(cluster), []);
  },
);

test(
  movingKinds,
  "a repetition with the id of a refused request is refused again",
  async (cluster) => {
    const take = ({ context, refuse }: any) =>
      context.n > 0 ? --context.n : refuse("empty");
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { n: 0 },
        handlers: { take, fill: ({ context }) => context.n += 10 },
        work: {
          slowTake: (given) => cluster.sleep(100).then(() => take(given)),
        },
      }),
    );
    // The third waits behind the second.
    const askEach = (round: string) =>
      cluster.settle(Promise.all(
        ["take", "slowTake", "take"].map((type, at) =>
          shown(actor.ask({ type }, { id: `${round} ${at}` }))
        ),
      ));
    const refusals = Array(3).fill({ reason: "empty" });
    assert.deepEqual(await askEach("first"), refusals);
    // A durable actor keeps only so many ids by their number.
    await cluster.settle(Promise.all(
      Array.from(
        { length: 600 },
        (_, at) => actor.ask({ type: "fill" }, { id: `${at}` }),
      ),
    ));
    assert.deepEqual(await askEach("first"), refusals);
    assert.deepEqual(await askEach("second"), [5_999, 5_998, 5_997]);
  },
);

test(
  kinds,
  "a statechart that forwards to invoked handlers gets each request answered",
  async (cluster) => {
    const child = fromHandlers({
      context: { n: 0 },
      handlers: { no: ({ refuse }) => refuse("no") },
      work: {
        slow: ({ context }) => cluster.sleep(100).then(() => ++context.n),
      },
    });
    const forward = { actions: forwardTo("child") } as any;
    const { actor } = await alone(
      cluster,
      createMachine(
        {
          invoke: { id: "child", src: "child" },
          on: { no: forward, slow: forward },
        },
        { actors: { child } },
      ),
    );
    assert.deepEqual(
      await askAll(cluster, actor, ["slow", "no", "slow"]),
      [1, { reason: "no" }, 2],
    );
  },
);

test(
  kinds,
  "a handler gets the fields of its event without type and reply",
  async (cluster) => {
    const update = ({ context }: any, fields: object) =>
      Object.assign(context, fields);
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { type: "customer" },
        handlers: { update },
        work: { slow: update },
      }),
    );
    actor.send({ type: "update", a: 1 });
    await cluster.settle(actor.ask({ type: "update", b: 2 }));
    assert.deepEqual(
      await cluster.settle(actor.ask({ type: "slow", c: 3 })),
      { type: "customer", a: 1, b: 2, c: 3 },
    );
  },
);

test(kinds, "enqueue throws once its handler has ended", async (cluster) => {
  let late: any;
  const { actor } = await alone(
    cluster,
    fromHandlers({
      context: {},
      work: { run: ({ enqueue }) => void (late = enqueue) },
    }),
  );
  await cluster.settle(actor.ask({ type: "run" }));
  assert.throws(() => late.raise({ type: "run" }), /the handler run has ended/);
});

test(
  kinds,
  "a failed event without a caller is logged, and a durable actor keeps it",
  async (cluster, store) => {
    const rename = ({ context }: any, { name }: any) =>
      void (context.name = name.trim());
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { name: "" },
        handlers: {
          ping: () => "pong",
          label: rename,
          no: ({ refuse }) => refuse("no"),
          later: ({ enqueue }, { event }: any) =>
            enqueue.raise(event, { delay: 100 }),
        },
        work: { rename },
      }),
    );
    const isDurable = cluster.kind === "durable";
    for (const type of ["rename", "label", "no"]) {
      actor.send({ type });
      if (isDurable) await cluster.settle(actor.enqueue({ type }));
      actor.send({ type: "later", event: { type } });
    }
    await cluster.advance(5_000);
    assert.equal(await cluster.settle(actor.ask({ type: "ping" })), "pong");
    assert.match(troublesOf(cluster).join(), /trim/);
    assert.match(troublesOf(cluster).join(), /no was refused/);
    assert.equal(await keptIn(store), isDurable ? 9 : 0);
  },
);

test(
  ["named", "keyed"],
  "an instance whose changes can't be undone fails the event",
  async (cluster) => {
    class Cart {
      items: string[] = [];
    }
    const cart = new Cart();
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: () => ({ cart }),
        handlers: {
          add: (
            { context, refuse },
          ) => (context.cart.items.push("tea"), refuse("dear")),
        },
      }),
    );
    await assert.rejects(
      cluster.settle(actor.ask({ type: "add" })),
      /Cannot copy an instance of Cart/,
    );
    assert.deepEqual(cart.items, []);
  },
);

test(
  kinds,
  "a URL is copied, so a refusal undoes a change to it",
  async (cluster) => {
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: { url: new URL("https://shop.example/") },
        handlers: {
          set: ({ context }, { url }: any) => void (context.url = url),
          spoil: (
            { context, refuse },
          ) => (context.url.hash = "x", refuse("no")),
          get: ({ context }) => context.url.href,
        },
      }),
    );
    const url = new URL("https://shop.example/tea");
    await cluster.settle(actor.ask({ type: "set", url }));
    await assert.rejects(cluster.settle(actor.ask({ type: "spoil" })), {
      reason: "no",
    });
    assert.equal(await cluster.settle(actor.ask({ type: "get" })), url.href);
  },
);

test(kinds, "a promise in handlers fails the event", async (cluster) => {
  const { actor } = await alone(
    cluster,
    fromHandlers({
      context: { n: 0 },
      handlers: { add: ({ context }) => Promise.resolve(++context.n) as any },
    }),
  );
  await assert.rejects(
    cluster.settle(actor.ask({ type: "add" })),
    /Move it from handlers to work/,
  );
  assert.deepEqual(await cluster.contextOf(actor), { n: 0 });
});

test(
  durable,
  "work that throws after a step runs again with the stored outcomes",
  async (cluster) => {
    const calls: string[] = [];
    const call = (name: string, failsOnce: boolean) => {
      const isFirst = !calls.includes(name);
      calls.push(name);
      if (failsOnce && isFirst) throw new Error(`No answer to ${name}`);
    };
    const { actor } = await alone(
      cluster,
      fromHandlers({
        context: {},
        work: {
          async place({ step }) {
            await step("charge", () => call("charge", false));
            try {
              await step("ship", () => call("ship", true));
              return "shipped";
            } catch {
              await step("refund", () => call("refund", true));
              return "refunded";
            }
          },
        },
      }),
    );
    assert.equal(
      await cluster.settle(actor.ask({ type: "place" })),
      "refunded",
    );
    assert.deepEqual(calls, ["charge", "ship", "refund", "refund"]);
  },
);

test(
  durable,
  "the refusal of a nested call isn't final, and ten runs park the actor",
  async (cluster) => {
    let withdrawals = 0, deposits = 0, isOpen = false;
    const { node, actor } = await alone(
      cluster,
      fromHandlers({
        context: { isDone: false },
        work: {
          async run({ context, step }) {
            await step("withdraw", () => ++withdrawals);
            await step(
              "deposit",
              () => (deposits++, account.ask({ type: "add" })),
            );
            context.isDone = true;
          },
        },
      }),
    );
    node.spawn(
      "account",
      fromHandlers({
        context: {},
        handlers: { add: ({ refuse }) => isOpen ? 1 : refuse("closed") },
      }),
    );
    const account: any = node.actor("account");
    actor.send({ type: "run" });
    await cluster.advance(600_000);
    assert.deepEqual([withdrawals, deposits], [1, 10]);
    assert.deepEqual(await cluster.outcomes([actor.ask({ type: "run" })]), [
      "parked",
    ]);
    isOpen = true;
    await cluster.settle(node.actor(name, "1").retry());
    await cluster.advance(1_000);
    assert.deepEqual([withdrawals, deposits], [1, 11]);
    assert.deepEqual(await cluster.contextOf(actor), { isDone: true });
  },
);

test(
  kinds,
  "the refusal of a nested call doesn't pass for the handler's own",
  async (cluster) => {
    const { node, actor } = await alone(
      cluster,
      fromHandlers({
        context: {},
        work: {
          run: (): Promise<unknown> => node.actor("inner").ask({ type: "no" }),
        },
      }),
    );
    node.spawn(
      "inner",
      fromHandlers({
        context: {},
        handlers: { no: ({ refuse }) => refuse("secret") },
      }),
    );
    const [error] = await askAll(cluster, actor, ["run"]);
    assert.equal(error, "run failed: no was refused: secret");
  },
);

test(
  durable,
  "killed work continues with its steps, even if the next run throws before them",
  async (cluster) => {
    const ids: string[][] = [];
    let runs = 0, reservations = 0;
    const machine = fromHandlers({
      context: { n: 0 },
      handlers: { add: ({ context }) => context.n += 10 },
      work: {
        async slow({ context, step }) {
          context.n++;
          if (++runs === 2) throw new Error("A lookup fails");
          const first = await step("a", ({ id }) => (reservations++, id));
          await step(
            "b",
            ({ id }) => ids.push([first, id]) > 1 || new Promise(() => {}),
          );
          return context.n;
        },
      },
    });
    const { host, actor } = await cluster.run(machine);
    const asks = ["slow", "add", "slow"].map((type) =>
      actor.ask({ type }, { timeoutMs: 90_000 })
    );
    await cluster.advance(2_000);
    await cluster.startHost(machine);
    cluster.kill(host);
    assert.deepEqual(await cluster.outcomes(asks), [1, 11, 12]);
    assert.equal(ids.length, 3);
    assert.deepEqual(ids[1], ids[0]);
    assert.equal(new Set(ids.flat()).size, 4);
    assert.equal(reservations, 2);
  },
);

test(
  movingKinds,
  "callers get their answers and refusals if the actor moves during work",
  async (cluster) => {
    const machine = fromHandlers({
      context: { n: 0 },
      handlers: { add: ({ context }) => ++context.n },
      work: {
        async slowNo({ refuse, step }) {
          await step("wait", () => cluster.sleep(20_000));
          return refuse("no");
        },
      },
    });
    const { host, actor } = await cluster.run(machine);
    const asks = ["add", "slowNo", "add"].map((type) =>
      shown(actor.ask({ type }, { timeoutMs: 90_000 }))
    );
    await cluster.advance(100);
    await cluster.startHost(machine);
    await cluster.stop(host);
    assert.deepEqual(await cluster.settle(Promise.all(asks)), [1, {
      reason: "no",
    }, 2]);
  },
);
