import assert from "node:assert/strict";
import { startNode } from "../../mod.ts";
import { exploreOptionsOf } from "../../src/explore/options.ts";
import { planOfText, textOfPlan, victimNamed } from "../../src/explore/plan.ts";
import { Run, type Test } from "../../src/explore/run.ts";
import { killsAfterWrites, Search } from "../../src/explore/search.ts";
import { failureOf, machine, outputOf, shop, testOf } from "./shop.ts";

const lostAnswer = "seed 1; drop this 20000ms after call bank #1";

Deno.test("a search ends with a line that replays the failure in its first run", async () => {
  const message = await failureOf(shop(), { faults: ["drop"] });
  assert.equal(
    message.split("\n").at(-1),
    `Replay: explore(test, { replay: "${lostAnswer}" })`,
  );
  assert.equal(
    await failureOf(shop(), { replay: lostAnswer, faults: ["kill"] }),
    message,
  );
});

Deno.test("the error has only the faults that the failure needs", async () => {
  const replay =
    "seed 1; drop this 1ms after request 1 #1; drop this 20000ms after call bank #1; pause this 9ms before call bank #2";
  const message = await failureOf(shop(), { replay, limitMs: 5_000 });
  assert(
    message.endsWith(`{ limitMs: 5000, replay: "${lostAnswer}" })`),
    message,
  );
});

Deno.test("a replay that passes doesn't switch the search off", async () => {
  const replay = "seed 1; drop this 1ms after request 1 #1";
  assert(
    (await failureOf(shop(), { replay, faults: ["drop"] })).includes(
      lostAnswer,
    ),
  );
});

Deno.test("the summary says whether a replay still strikes", async () => {
  const summaryOf = (replay: string) =>
    outputOf(shop({ isFixed: true }), { replay, runs: 1 });
  assert.match(await summaryOf(lostAnswer), /The replay passed/);
  for (
    const fault of [
      "drop this 1ms after call shop #1",
      "drop this 1ms after order/42 pay #1",
      "kill @z 1ms after call bank #1",
    ]
  ) {
    assert.match(
      await summaryOf(`seed 1; ${fault}`),
      /out of date.*no longer exists/,
    );
  }
});

Deno.test("any name of a node or an actor survives in a replay", () => {
  const faults = ["all", "this", "the hub; 2", "é\n"].map((name) => ({
    kind: "kill" as const,
    victim: victimNamed(name),
    ms: 1.5,
    step: `after order/${name} #2 pay #1`,
  }));
  assert.deepEqual(planOfText(textOfPlan({ seed: -3, faults })), {
    seed: -3,
    faults,
  });
});

Deno.test("a pass prints progress, and the faults by kind and service", async () => {
  const output = await outputOf(shop({ isFixed: true }), {
    runs: 21,
    faults: ["drop", "delay"],
  });
  assert.match(output, /20 of 21 runs passed\n.*21 of 21 runs passed.*sample/);
  assert.match(
    output,
    /kill 0, redeploy 0, pause 0, partition 0, outage 0, drop [1-9]\d*, delay [1-9]/,
  );
  assert.match(
    output,
    /service: call bank [1-9]\d*, client [1-9]\d*, store [1-9]\d*$/,
  );
});

/** A node without a store, with tickers and one call of each service. */
const ticking = (services: string[]): Test => async (start) => {
  const cluster = await start({
    async a({ world, call }) {
      const node = await startNode({ topologies: {} }, world);
      const states = {
        on: { after: { 500: { target: "on", reenter: true } } },
      };
      for (const name of "uvwxyz") {
        node.spawn(name, machine({ initial: "on", states }));
      }
      return { root: node.root, stop: () => node.stop(), call };
    },
  });
  for (const name of services) {
    await cluster.request(({ call }) => call(name, () => {}));
  }
  await cluster.eventually(() => {});
};

Deno.test("fakes may be named client and store", async () => {
  const output = await outputOf(ticking(["client", "store"]), {
    faults: ["outage"],
    runs: 3,
  });
  assert.match(output, /service: call client [12], call store [12], client 0$/);
});

Deno.test("no outage strikes a node without a store or a call", async () => {
  assert.match(
    await failureOf(ticking([]), { faults: ["outage"] }),
    /No outage can strike/,
  );
});

Deno.test("ticks get no run before the other steps have had their faults", async () => {
  const calm = await new Run({ seed: 1, faults: [] }, 60_000).play(
    ticking(["bank"]),
  );
  assert(calm.steps.length > 100);
  const search = new Search(calm, exploreOptionsOf({}));
  const faults = Array.from({ length: 30 }, () => search.next().faults[0]!);
  const isTick = ({ step }: { step: string }) => step.includes("500 ms");
  const first = faults.slice(0, faults.findIndex(isTick));
  const tried = new Set(first.map(({ kind, step }) => `${kind} ${step}`));
  assert(tried.size >= 10 && tried.has("drop after call bank #1"));
  assert(faults.some(isTick));
});

Deno.test("a step that only a fault reaches gets a fault in the next run", async () => {
  const play = (text: string) =>
    new Run(planOfText(text), 60_000).play(shop({ isFixed: true }));
  const search = new Search(
    await play("seed 1"),
    exploreOptionsOf({ faults: ["kill"] }),
  );
  for (let count = 0; count < 20; count++) search.next();
  search.learn(await play(lostAnswer));
  assert.match(
    textOfPlan(search.next()),
    /^seed 1; drop .*; kill this 20000ms after order\/42 (paying failed|after 2 s) #1$/,
  );
});

Deno.test("mixes have up to three faults, and some kill a node during another fault", async () => {
  const calm = await new Run({ seed: 1, faults: [] }, 60_000).play(shop());
  const search = new Search(calm, exploreOptionsOf({}));
  const plans = Array.from({ length: 600 }, () => {
    const { seed, faults } = search.next();
    // As if each fault had struck, and changed no step.
    const strikes = faults.map((it) => ({ ...it, service: undefined }));
    search.learn({ ...calm, seed, faults: strikes });
    return faults.map(({ kind }) => kind);
  });
  assert.deepEqual(new Set(plans.map((it) => it.length)), new Set([1, 2, 3]));
  for (let run = 12; run <= 120; run += 12) {
    assert.match(plans[run - 1]!.join(), /(pause|outage|delay),kill$/);
  }
});

/** A durable actor that gets the events of each batch at once. Only a custom action of `fire` prints its ticket. */
const kitchen = (batches: string[][]): Test => (start) => {
  let tickets = 0;
  const on = { fire: { actions: () => tickets++ }, "*": { actions() {} } };
  return testOf(
    (node) => void node.host("order", machine({ on })),
    async (it) => {
      for (const [at, types] of batches.entries()) {
        await it.request((node) =>
          Promise.all(
            types.map((type) =>
              node.actor("order", `${at % 2}`).ask(
                { type },
                { id: `${type} ${at}` },
              )
            ),
          )
        );
      }
      await it.eventually(() =>
        assert.equal(tickets, 1, "The ticket was lost")
      );
    },
  )(start);
};

Deno.test("a kill follows the first write of each kind of event, whatever its key or batch", async () => {
  const test = kitchen([
    ["step1"],
    ["step1"],
    ["step2"],
    ["fire", "step1"],
    ["step2"],
  ]);
  const calm = await new Run({ seed: 1, faults: [] }, 60_000).play(test);
  const stepsFor = (options: object) =>
    killsAfterWrites(calm, exploreOptionsOf(options)).map(textOfPlan);
  assert.deepEqual(
    stepsFor({}),
    ["0 #1", "0 #2", "1 #2"].map((it) =>
      `seed 1; kill this 20000ms after write order/${it}`
    ),
  );
  assert.deepEqual(stepsFor({ faults: ["drop"] }), []);
});

Deno.test("a lost action is found among many events, within four runs for each", async () => {
  const life = [
    "seat",
    "choose",
    "fire",
    "cook",
    "serve",
    "bill",
    "pay",
    "leave",
  ];
  const test = kitchen(life.map((type) => [type]));
  assert.match(await failureOf(test, { runs: 12 }), /The ticket was lost/);
});
