/**
 * What an operator sees of a bad deployment, and what its fix repairs.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, problemsOf, startNode } from "rookery";
import { fromSteps, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromPromise } from "xstate";
import { someOf } from "../support/sim_scenario.ts";

function site() {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  let hosts = 0;
  return {
    sim,
    store,
    start: (more: object = {}): Promise<Node> =>
      sim.settle(startNode(
        {
          name: `app@10.0.0.${++hosts}`,
          topologies: {},
          warnings: false,
          durable: { store },
          ...more,
        },
        sim.host(`10.0.0.${hosts}`),
      )),
    problems: async (node: Node) =>
      (await sim.settle(problemsOf(node))).map((it) =>
        `${it.severity} ${it.kind}`
      ),
  };
}

for (const [Class, pages] of [[TypeError, true], [Error, false]] as const) {
  Deno.test(`a guard that throws a plain ${Class.name} for stored events ${pages ? "pages" : "doesn't page"}`, async () => {
    const { sim, start, problems } = site();
    await using node = await start();
    const guard = (): boolean => {
      throw new Class("no address");
    };
    node.host("member", createMachine({ on: { welcome: { guard } } }));
    for (let n = 0; n < 40; n++) {
      await sim.settle(
        node.actor("member", `${n}`).enqueue({ type: "welcome" }),
      );
      await sim.advanceAsync(15_000);
    }
    assert.equal(
      (await problems(node)).includes("critical work_failing"),
      pages,
    );
  });
}

Deno.test("a parked actor costs an idle week few searches, and pages once until its retry", async () => {
  const { sim, store, start } = site(), list = store.list.bind(store);
  let searches = 0, isDown = true;
  store.list = (query) => {
    searches++;
    return list(query);
  };
  await using node = await start();
  const seen: string[] = [];
  node.events.subscribe((event) => {
    if ("problem" in event && Object(event.problem).kind === "actors_parked") {
      seen.push(event.type);
    }
  });
  const src = fromPromise(() =>
    isDown ? Promise.reject(new Error("The bank is down")) : Promise.resolve()
  );
  node.host("order", createMachine({ invoke: { src } }));
  await sim.settle(node.actor("order", "1").create());
  await sim.advanceAsync(7 * 86_400_000);
  assert.ok(searches < 200, `${searches} searches`);
  assert.deepEqual(seen, ["problem_started"]);
  isDown = false;
  await sim.settle(node.actor("order", "1").retry());
  await sim.advanceAsync(120_000);
  assert.deepEqual(seen, ["problem_started", "problem_ended"]);
});

Deno.test("the problems no longer say that an actor is parked, or will try again, once it has recovered", async () => {
  const { sim, start } = site();
  await using node = await start();
  let isDown = true;
  const charge = fromPromise(() =>
    isDown ? Promise.reject(new Error("The bank is down")) : Promise.resolve()
  );
  const machine = createMachine({ invoke: { src: "charge" } })
    .provide({ actors: { charge } });
  node.host("order", machine, {
    work: { charge: { attempts: 2, pauseMs: 1 } },
  });
  node.host("slow", machine, {
    work: { charge: { attempts: 9, pauseMs: 600_000 } },
  });
  const actors = [["order", "1"], ["slow", "1"], ["order", "2"]]
    .map(([type, key]) => node.actor(type!, key!));
  const errors = async (): Promise<string[]> => {
    await sim.advanceAsync(1_000);
    return (await sim.settle(problemsOf(node)))
      .filter(({ kind }) => kind === "code_failed")
      .map(({ subject }) => subject).sort();
  };
  for (const actor of actors) await sim.settle(actor.create());
  assert.deepEqual(await errors(), [
    "actors/order/1",
    "actors/order/2",
    "next attempt of actors/slow/1",
  ]);
  isDown = false;
  for (const actor of actors.slice(0, 2)) await sim.settle(actor.retry());
  assert.deepEqual(await errors(), ["actors/order/2"]);
});

Deno.test("each move gives a parked saved actor one attempt, which succeeds after the fix", async () => {
  const { sim, start, problems } = site();
  let attempts = 0;
  async function deploy(hasBug: boolean, old?: Node): Promise<Node> {
    const node = await start({ distribution: { cookie: "test" } });
    const actions = (): void => {
      attempts++;
      if (hasBug) throw new TypeError("no winner");
    };
    const open = {
      on: { bid: { actions: assign({ bid: 1 }) } },
      after: { 1_000: { target: "closed", actions } },
    };
    const auction = createMachine({
      initial: "open",
      states: { open, closed: {} },
    });
    node.host("auction", auction, { store: { everyMs: 1_000 } });
    if (!old) return node;
    await sim.settle(node.connect(old.name));
    await sim.advanceAsync(5_000);
    await sim.settle(old.stop());
    await sim.advanceAsync(60_000);
    return node;
  }
  let node = await deploy(true);
  const state = async () => [
    attempts,
    (await problems(node)).some((it) => it.endsWith("actors_parked")),
    (await sim.settle(node.actor("auction", "1").snapshot())).value,
  ];
  await sim.settle(node.actor("auction", "1").ask({ type: "bid" }));
  await sim.advanceAsync(600_000);
  assert.deepEqual(await state(), [10, true, "open"]);
  node = await deploy(true, node);
  assert.deepEqual(await state(), [11, true, "open"]);
  node = await deploy(false, node);
  assert.deepEqual(await state(), [12, false, "closed"]);
  await sim.settle(node.stop());
});

Deno.test("a request that has crashed its step succeeds under its id after the fix", async () => {
  const { sim, start } = site();
  await using node = await start();
  let hasBug = true;
  const actions = assign(() => {
    if (hasBug) throw new TypeError("no currency");
    return { isPaid: true };
  });
  node.host("wallet", createMachine({ on: { pay: { actions } } }));
  const wallet = node.actor("wallet", "1");
  const pay = (id: string) => sim.settle(wallet.ask({ type: "pay" }, { id }));
  await sim.settle(wallet.create());
  await assert.rejects(pay("first"), /no currency/);
  hasBug = false;
  assert.deepEqual(Object(await pay("first")).context, { isPaid: true });
});

for (const [kind, options] of Object.entries({
  durable: {},
  saved: { store: { everyMs: 1_000 } },
})) {
  Deno.test(`work keeps failing only until the last ${kind} actor has recovered`, async () => {
    const { sim, start, problems } = site();
    await using node = await start();
    const down = new Set(["1", "2"]);
    const src = fromPromise(({ input }: { input: string }) =>
      down.has(input) ? Promise.reject(new Error("No bank")) : Promise.resolve()
    );
    node.host(
      "order",
      createMachine({
        initial: "open",
        states: {
          open: { on: { pay: "paying" } },
          paying: {
            invoke: { src, input: ({ event }) => event.key },
            on: { cancel: "open" },
          },
        },
      }),
      options as never,
    );
    const isFailingAfter = async (ms: number): Promise<boolean> => {
      await sim.advanceAsync(ms);
      return (await problems(node)).some((it) => it.endsWith("work_failing"));
    };
    for (const key of down) node.actor("order", key).send({ type: "pay", key });
    assert(await isFailingAfter(20_000));
    down.delete("1");
    assert(await isFailingAfter(20_000));
    node.actor("order", "2").send({ type: "cancel" });
    assert(!await isFailingAfter(1_000));
  });
}

Deno.test("an actor that has given up has no next attempt, and hasn't recovered", async () => {
  const { sim, start } = site();
  await using node = await start();
  const sale = fromSteps(async ({ step }) => {
    await step("look", () => 0);
    throw new Error("Sold out");
  });
  node.host("sale", sale, { work: { sale: { attempts: 2, pauseMs: 1 } } });
  node.host(
    "order",
    createMachine({
      invoke: { src: fromPromise(() => Promise.reject(new Error("No bank"))) },
    }),
  );
  const subjectsAfter = async (type: string, ms: number): Promise<string> => {
    await sim.settle(node.actor(type, "1").create());
    await sim.advanceAsync(ms);
    return (await sim.settle(problemsOf(node))).map((it) => it.subject).join();
  };
  assert.doesNotMatch(await subjectsAfter("sale", 1_000), /next attempt/);
  const parked = await subjectsAfter("order", 520_000);
  assert.match(parked, /work of order/);
  assert.doesNotMatch(parked, /next attempt/);
});

for (const kind of someOf("giving up in turn", ["durable", "saved"])) {
  for (const comesBack of [false, true]) {
    Deno.test(`failing work pages although ${kind} actors ${comesBack ? "pause between their rounds" : "give up in turn"}`, async () => {
      const { sim, start, problems } = site();
      await using node = await start();
      const src = fromPromise(() => Promise.reject(new Error("No bank")));
      node.host(
        "order",
        createMachine({
          initial: "paying",
          states: {
            paying: { invoke: { src }, after: { 40_000: "unpaid" } },
            unpaid: comesBack ? { after: { 20_000: "paying" } } : {},
          },
        }),
        (kind === "saved" ? { store: { everyMs: 10_000 } } : {}) as never,
      );
      for (let minute = 0; minute < 7; minute++) {
        node.actor("order", `${comesBack || minute}`).send({ type: "look" });
        await sim.advanceAsync(50_000);
        const isCritical = (await problems(node)).includes(
          "critical work_failing",
        );
        assert.equal(isCritical, minute >= 5, `minute ${minute}`);
        await sim.advanceAsync(10_000);
      }
    });
  }
}
