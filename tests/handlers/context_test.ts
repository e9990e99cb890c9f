// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, registerClass } from "rookery";
import { assign, createMachine } from "xstate";
import { reasonOf } from "../../src/protocol/general/reason.ts";
import {
  type Cluster,
  kinds,
  storedKinds,
  testKinds,
} from "../postpone/cluster.ts";
import { alone, shown, troublesOf } from "./cases.ts";

/** Starts the machine, and returns what asks it. */
async function asking(cluster: Cluster, machine: unknown) {
  const { node, actor } = await alone(cluster, machine);
  const ask = (type: string, fields = {}, key = "1"): Promise<any> =>
    cluster.settle(shown(cluster.actorAt(node, key).ask({ type, ...fields })));
  return { actor, ask };
}

class Tally {
  n = 0;
}
registerClass("handlers.Tally", Tally, {
  encode: ({ n }) => n,
  decode: (n) => Object.assign(new Tally(), { n }),
});

testKinds(
  kinds,
  "a reset to the literal reaches no other key, and no later reset",
  async (cluster) => {
    const create = () => ({
      deep: { list: [] as number[] },
      map: new Map(),
      date: new Date(0),
      bytes: new Uint8Array(1),
      tally: new Tally(),
    });
    const initial = create();
    const changes: Record<string, (context: any) => unknown> = {
      deep: ({ deep }) => deep.list.push(1),
      map: ({ map }) => map.set(1, 1),
      date: ({ date }) => date.setTime(1),
      bytes: ({ bytes }) => bytes[0]++,
      tally: ({ tally }) => tally.n++,
    };
    const reset = ({ context }: any, { part }: any) => {
      context[part] = Object(initial)[part];
      changes[part]!(context);
    };
    const { ask } = await asking(
      cluster,
      fromHandlers({
        context: initial,
        handlers: {
          reset,
          clear: ({ context }) => void Object.assign(context, initial),
          change: ({ context }, { part }: any) => void changes[part]!(context),
          get: ({ context }) => context,
        },
        work: { slowReset: reset },
      }),
    );
    for (const part of Object.keys(changes)) await ask("change", { part });
    assert.equal(await ask("clear"), undefined);
    for (const type of ["reset", "slowReset"]) {
      for (const part of Object.keys(changes)) {
        assert.match(await ask(type, { part }), /initial context/);
      }
    }
    assert.match(await ask("clear"), /Uint8Array of the initial context/);
    for (const key of ["1", "2"]) {
      assert.deepEqual(await ask("get", {}, key), create());
    }
  },
);

testKinds(
  kinds,
  "the literal may be filled until its machine runs, and may have a large frozen table",
  async (cluster) => {
    const zones = Object.freeze(Array.from({ length: 2_000 }, (_, at) => at));
    const initial = { zones, rates: new Map(), salt: new Uint8Array(1), n: 0 };
    const machine = fromHandlers({
      context: initial,
      handlers: {
        get: ({ context: { zones, rates, salt, n } }) =>
          [zones.length, rates.get("EUR"), salt[0], n].join(),
      },
    }).provide({});
    initial.rates.set("EUR", 1);
    initial.salt[0] = 2;
    initial.n = 3;
    const { ask } = await asking(cluster, machine);
    assert.equal(await ask("get"), "2000,1,2,3");
    assert.throws(() => initial.rates.clear(), /initial context/);
  },
);

testKinds(
  kinds,
  "a getter or a cycle fails its event by name",
  async (cluster) => {
    const basket = () => ({
      get total() {
        return 0;
      },
    });
    const { ask } = await asking(
      cluster,
      fromHandlers({
        context: { all: [] as unknown[] },
        handlers: {
          getter: ({ context }) => context.all.push(basket()),
          cycle: ({ context }) => context.all.push({ parent: context.all }),
          mapCycle: ({ context }) => context.all.push(new Map([[1, context]])),
          twice({ context, enqueue }) {
            const shared = { n: 1 };
            enqueue.emit({ type: "paid", basket: basket() });
            return context.all.push(shared, shared);
          },
        },
      }),
    );
    assert.match(
      await ask("getter"),
      /context\.all\[0\]\.total .* it is a getter/,
    );
    assert.match(
      await ask("cycle"),
      /context\.all\[0\]\.parent .* contains itself/,
    );
    assert.match(await ask("mapCycle"), /context\.all\[0\].* contains itself/);
    assert.equal(await ask("twice"), 2);
    assert.throws(
      () => fromHandlers({ context: { cart: basket() } }),
      /context\.cart\.total/,
    );
  },
);

testKinds(kinds, "an actor doesn't start with a getter", async (cluster) => {
  const machine = fromHandlers({
    context: () => ({
      get total() {
        return 0;
      },
    }),
    handlers: { get: ({ context }) => context.total },
  });
  const outcome = await shown(
    asking(cluster, machine).then(({ ask }) => ask("get")),
  );
  assert.match(String(outcome), /context\.total .* it is a getter/);
});

for (const form of ["literal", "function"]) {
  for (const some of [["named", "keyed"], storedKinds] as const) {
    testKinds(
      some,
      `only a stored statechart refuses a getter in its ${form} context`,
      async (cluster) => {
        const context = {
          carts: [{
            get total() {
              return 7;
            },
          }],
        };
        const machine = createMachine({
          context: form === "literal" ? context : () => context,
          on: { go: { actions: assign({}) } },
        });
        const { ask } = await asking(cluster, machine);
        for (const key of ["1", "2"]) {
          const outcome = await ask("go", {}, key);
          if (storedKinds.includes(cluster.kind)) {
            assert.match(outcome, /context\.carts\[0\]\.total: it is a getter/);
          } else assert.equal(outcome.context.carts[0].total, 7);
        }
      },
    );
  }
}

const draws: Record<string, (context: any, step: any) => Promise<unknown>> = {
  "the result": async ({ prizes }, step) =>
    (await step("draw", () => prizes[0])).winner = "ann",
  "a part of the result": async ({ prizes }, step) => {
    const drawn = await step(
      "draw",
      () => new Map([[{}, { prizes: [...prizes] }]]),
    );
    await step("mail", () => {});
    return [...drawn.values()][0].prizes[0].winner = "ann";
  },
  "a result that then equals another part": async ({ prizes }, step) =>
    (await step("draw", () => prizes[0])).winner = prizes[1].winner = "ann",
  "a result that is also kept elsewhere": async (context, step) => {
    context.last = await step("draw", () => context.prizes[0]);
    return context.last.winner = "ann";
  },
};

for (const [what, draw] of Object.entries(draws)) {
  for (const some of [["named", "keyed", "saved"], ["durable"]] as const) {
    testKinds(
      some,
      `a change to ${what} of a step counts or fails`,
      async (cluster) => {
        const { actor, ask } = await asking(
          cluster,
          fromHandlers({
            context: { prizes: [{ winner: "" }, { winner: "bob" }] },
            work: { draw: ({ context, step }) => draw(context, step) },
          }),
        );
        const answer = await ask("draw"),
          isDurable = cluster.kind === "durable";
        if (isDurable) {
          // All runs but the first only have the stored result.
          await cluster.advance(900_000);
          assert.match(await ask("draw"), /parked.* step "draw" has returned/);
        } else assert.equal(answer, "ann");
        const { prizes } = await cluster.contextOf(actor);
        assert.equal(prizes[0].winner, isDurable ? "" : "ann");
      },
    );
  }
}

testKinds(
  ["durable"],
  "work may read a part that a step returns, change what surrounds it, put it back, or remove it",
  async (cluster) => {
    const { ask } = await asking(
      cluster,
      fromHandlers({
        context: { prizes: [{ n: 1 }, { n: 2 }, { n: 3 }] },
        work: {
          async draw({ context: { prizes }, step }) {
            const [third, second, first] =
              (await step("all", () => [...prizes])).reverse();
            prizes[0]!.n += first!.n;
            second!.n = third!.n = 0;
            prizes.splice(1, 2, second!, { ...third! });
            return prizes.map(({ n }) => n);
          },
          async take({ context: { prizes }, step }) {
            const first = await step("first", () => prizes[0]!);
            prizes.shift();
            return first.n += 5;
          },
          async both({ context: { prizes }, step }) {
            const first = await step("first", () => prizes[0]!);
            return first.n = prizes[0]!.n = 9;
          },
        },
      }),
    );
    assert.deepEqual(await ask("draw"), [2, 0, 0]);
    assert.deepEqual([await ask("take"), await ask("both")], [7, 9]);
  },
);

testKinds(
  ["durable"],
  "work whose state can't be stored is refused, unless it has begun a step",
  async (cluster) => {
    const large = "x".repeat(300_000);
    const { actor, ask } = await asking(
      cluster,
      fromHandlers({
        context: { it: 0 as number | string | (() => void) },
        handlers: { get: ({ context }) => context.it },
        work: {
          large: ({ context }) => void (context.it = large),
          method: ({ context }) => void (context.it = () => {}),
          timer: ({ enqueue }) =>
            enqueue.raise({ type: "get", large }, { delay: 9e9 }),
          stepped: async ({ context, step }) =>
            context.it = await step("a", () => 1) + large,
        },
      }),
    );
    const types = ["large", "get", "method", "timer", "get"];
    const answers = await cluster.settle(
      Promise.all(types.map((type) => shown(actor.ask({ type })))),
    );
    assert.match(
      answers.join("|"),
      /^The state would .*\|0\|Cannot store .*\.it: .*\|The state would .*\|0$/,
    );
    actor.send({ type: "large" });
    assert.equal(await ask("get"), 0);
    assert.match(troublesOf(cluster).join(), /The state would/);
    await ask("stepped");
    assert.match(await ask("get"), /parked/);
  },
);

testKinds(kinds, "a context keeps the values of Temporal", async (cluster) => {
  const { actor, ask } = await asking(
    cluster,
    fromHandlers({
      context: { due: Temporal.PlainDate.from("2027-03-01") },
      work: {
        extend: async ({ context, step }, { by }: any) =>
          context.due = await step("add", () => context.due.add(by)),
      },
    }),
  );
  const by = Temporal.Duration.from({ days: 2 });
  assert.equal((await ask("extend", { by })).day, 3);
  assert.equal(`${(await cluster.contextOf(actor)).due}`, "2027-03-03");
});

testKinds(
  kinds,
  "a thrown object keeps its message, and its code stays in the cause",
  async (cluster) => {
    const thrown = { message: "Taken", code: "timeout" };
    const { actor, ask } = await asking(
      cluster,
      fromHandlers({
        context: {},
        handlers: {
          bare() {
            throw { __proto__: null, error: thrown };
          },
        },
        work: { rename: () => Promise.reject(thrown) },
      }),
    );
    const error: any = await cluster.settle(
      actor.ask({ type: "rename" }).catch((it) => it),
    );
    assert.deepEqual(
      [error.message, error.code, error.cause, reasonOf(error)],
      ["Taken", undefined, thrown, "Taken"],
    );
    assert.equal(await ask("bare"), "Taken");
  },
);

testKinds(
  kinds,
  "an object that a statechart throws keeps its message",
  async (cluster) => {
    const actions = () => {
      throw { message: "Taken" };
    };
    const { ask } = await asking(
      cluster,
      createMachine({ on: { go: { actions: assign(actions) } } }),
    );
    assert.match(await ask("go"), /Taken$/);
  },
);
