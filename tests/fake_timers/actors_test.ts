import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { connect } from "rookery/client";
import { type DurableStore, fromSteps, MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { type AnyStateMachine, createMachine } from "xstate";
import { sampleOf, scenario, someOf } from "../support/sim_scenario.ts";
import { fake, nextTask } from "./fakes.ts";

const kinds = {
  named: undefined,
  "in memory": { store: false },
  saved: { store: { everyMs: 1_000 } },
  "saved and idle": { store: { everyMs: 1_000 }, idleMs: 5_000 },
  durable: {},
} as const;

type Kind = keyof typeof kinds;

/** After `go`, it passes the states 0, 1 and so on, with one delay in each. `entered` gets their numbers. */
function relay(
  delays: readonly number[],
  entered: number[] = [],
): AnyStateMachine {
  const states = [...delays, undefined].map((ms, at) => [at, {
    entry: () => void entered.push(at),
    after: ms === undefined ? {} : { [ms]: `${at + 1}` },
  }]);
  return createMachine({
    initial: "ready",
    states: { ready: { on: { go: "0" } }, ...Object.fromEntries(states) },
  });
}

function start(
  store: DurableStore | string = new MemoryStore(),
): Promise<Node> {
  return startNode({ topologies: {}, warnings: false, durable: { store } });
}

/** Sends `go`, and returns a function that reads the state. */
async function run(
  node: Node,
  kind: Kind,
  machine: AnyStateMachine,
): Promise<() => Promise<number>> {
  const options = kinds[kind];
  if (options) node.host("relay", machine, options);
  else node.spawn("relay", machine);
  const actor = options ? node.actor("relay", "1") : node.actor("relay");
  await actor.ask({ type: "go" });
  return async () => Number((await actor.snapshot()).value);
}

for (const style of ["FakeTime", "Vitest"] as const) {
  for (const kind of sampleOf(style, Object.keys(kinds) as Kind[], 2)) {
    Deno.test(`${style}, ${kind}: a caller sees each delay end at its millisecond`, async () => {
      const delays = [1, 50, 2_500, 60_000, 3_600_000];
      using time = fake(style);
      await using node = await start();
      const state = await run(node, kind, relay(delays));
      for (const [at, ms] of delays.entries()) {
        await time.tick(ms - 1);
        assert.equal(await state(), at);
        await time.tick(1);
        assert.equal(await state(), at + 1);
      }
    });

    scenario(
      `${style}, ${kind}: delays end without a call, however the ticks divide them`,
      async (seed) => {
        const { random } = simulation({ seed }), entered: number[] = [];
        const delays = Array.from(
          { length: 12 },
          () => Math.ceil(900_000 * random.next() ** 4),
        );
        using time = fake(style);
        await using node = await start();
        await run(node, kind, relay(delays, entered));
        for (const [at, delayMs] of delays.entries()) {
          for (let leftMs = delayMs; leftMs > 0;) {
            const ms = Math.min(leftMs, Math.ceil(delayMs * random.next()));
            leftMs -= ms;
            await time.tick(ms);
            await nextTask();
            assert.equal(
              entered.length,
              at + (leftMs > 0 ? 1 : 2),
              `${leftMs} of ${delayMs} ms left`,
            );
          }
        }
      },
      { count: 24 },
    );
  }

  for (const kind of someOf(style, ["saved", "durable"] as const)) {
    Deno.test(`${style}, ${kind}: a delay outlasts a restart`, async () => {
      using time = fake(style);
      const store = new MemoryStore(), machine = relay([60_000]);
      {
        await using node = await start(store);
        await run(node, kind, machine);
        await time.tick(20_000);
      }
      await using node = await start(store);
      node.host("relay", machine, kinds[kind]);
      const state = async () =>
        Number((await node.actor("relay", "1").snapshot()).value);
      await time.tick(39_999);
      assert.equal(await state(), 0);
      await time.tick(1);
      assert.equal(await state(), 1);
    });
  }

  Deno.test(`${style}: a step is retried after its backoff`, async () => {
    using time = fake(style);
    await using node = await start();
    let attempts = 0;
    const flaky = (): void => assert.equal(++attempts, 2);
    node.host("job", fromSteps(({ step }) => step("flaky", flaky)));
    await node.actor("job", "1").create(null);
    await time.tick(0);
    assert.equal(attempts, 1);
    await time.tick(2_000);
    await node.actor("job", "1").waitFor(({ status }) => status === "done");
    assert.equal(attempts, 2);
  });

  for (const batches of [false, true]) {
    Deno.test(`${style}: a client sees a delay end (batches: ${batches})`, async () => {
      using time = fake(style);
      await using node = await start();
      node.host("relay", relay([60_000]));
      const api = serve(
        node,
        {
          relay: {
            events: ["go"],
            authorize: () => true,
            view: ({ value }) => ({ value }),
          },
        },
        { batches },
      );
      const client = connect<typeof api>("http://localhost/api", {
        fetch: (url, init) => api(new Request(url, init)),
      });
      using _closing = { [Symbol.dispose]: () => client.close() };
      const actor = client.actor("relay", "1");
      assert.equal((await actor.ask({ type: "go" }))?.value, "0");
      actor.subscribe(() => {});
      for (let second = 0; second < 62; second++) await time.tick(1_000);
      assert.equal(actor.getSnapshot()?.value, "1");
    });
  }
}

for (const kind of ["saved", "durable"] as const) {
  Deno.test(`FakeTime, ${kind}: a tick may be longer than the lease in SQLite`, async () => {
    using stack = new DisposableStack();
    const folder = await Deno.makeTempDir();
    stack.defer(() => Deno.removeSync(folder, { recursive: true }));
    using time = fake("FakeTime");
    await using node = await start(`${folder}/actors.db`);
    const state = await run(node, kind, relay([600_000]));
    await time.tick(600_000);
    assert.equal(await state(), 1);
  });
}

Deno.test("FakeTime: a tick during the search for due actors doesn't delay the next search", async () => {
  using time = fake("FakeTime");
  await using node = await start();
  const entered: number[] = [];
  await run(node, "durable", relay([125_000], entered));
  // The actor leaves the memory. The search that begins at 90 s covers 31 s, and returns at 100 s.
  for (const ms of [30_000, 30_000, 40_000, 25_000]) await time.tick(ms);
  await nextTask();
  assert.deepEqual(entered, [0, 1]);
});

Deno.test("a local answer needs no timer after a jump of the date", async () => {
  using time = fake("FakeTime");
  await using node = await startNode({ topologies: {}, warnings: false });
  const on = { renew: { actions: () => {} } };
  const plan = node.spawn("plan", createMachine({ on }));
  let answers = 0;
  for (let day = 1; day <= 365; day++) {
    time.setDate(Date.now() + 86_400_000);
    plan.ask({ type: "renew" }).then(() => answers++);
    for (let microtask = 0; microtask < 20; microtask++) await undefined;
    assert.equal(answers, day);
  }
});
