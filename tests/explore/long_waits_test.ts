/**
 * Tests that wait for hours or weeks, and what a run that gives up advises.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromPromise } from "xstate";
import { startNode } from "../../mod.ts";
import { Run, type Test } from "../../src/explore/run.ts";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { type ExploreHost, SeededRandom } from "../../src/sim/mod.ts";
import { failureOf, machine, outputOf, shop, testOf } from "./shop.ts";

const minuteMs = 60_000, twoWeeksMs = 14 * 86_400_000;

const trial = (entry?: () => void, delayMs = twoWeeksMs) =>
  machine({
    initial: "on",
    states: { on: { after: { [delayMs]: "over" } }, over: { entry } },
  });

Deno.test("eventually waits for a timer of two weeks with few attempts", async () => {
  let attempts = 0;
  const test = testOf(
    (node) => void node.host("trial", trial()),
    async (it) => {
      await it.request((node) => node.actor("trial", "1").create());
      await it.eventually(async ({ a }) => {
        if (++attempts > 3_000) {
          it.always(() => assert.fail("Too many attempts"));
        }
        assert.equal((await a.actor("trial", "1").snapshot()).value, "over");
      });
    },
  );
  const output = await outputOf(test, {
    limitMs: twoWeeksMs + 120_000,
    runs: 1,
  });
  assert.doesNotMatch(output, /slow/);
});

Deno.test("a bug after a long delay is found, although its run has hurried", async () => {
  let mails = 0;
  const test = testOf((node, { call }) => {
    mails = 0;
    const mail = () => void call("mail", () => ++mails).catch(() => {});
    node.host("trial", trial(mail, 20 * minuteMs));
  }, async (it) => {
    await it.request((node) => node.actor("trial", "1").create());
    await it.sleep(20 * minuteMs);
    await it.eventually(() => assert.equal(mails, 1, "No mail"));
  });
  const options = { limitMs: 22 * minuteMs, faults: ["drop"], runs: 20 };
  assert.match(
    await failureOf(test, options),
    /^Failed after one fault: No mail/,
  );
});

Deno.test("a check that does one job in each attempt gets all its attempts", async () => {
  const test = testOf(
    (node) => void node.host("trial", trial()),
    async (it) => {
      await it.request((node) => node.actor("trial", "1").create());
      // The message is always the same, so nothing shows that the check makes progress.
      let jobs = 400;
      await it.eventually(() => assert(--jobs === 0, "Jobs are left"));
    },
  );
  await outputOf(test, { limitMs: 15 * minuteMs, runs: 1 });
});

Deno.test("a condition that holds briefly passes, whatever makes it hold", async () => {
  const fromMs = 15 * minuteMs, forMs = 3_000;
  const causes: Record<string, (cluster: any, node: any) => () => unknown> = {
    "a timer of the test, and a check that reads the clock"({ sleep, clock }) {
      let holds = false;
      sleep(fromMs).then(() => holds = true);
      sleep(fromMs + forMs).then(() => holds = false);
      return () => clock.nowMs() > 0 && holds;
    },
    "a node's timer"(_, { clock }) {
      let holds = false;
      clock.setTimeout(() => holds = true, fromMs);
      clock.setTimeout(() => holds = false, fromMs + forMs);
      return () => holds;
    },
    "a node's date"(_, { clock }) {
      const atMs = clock.wallMs() + fromMs;
      return () => Math.abs(clock.wallMs() - atMs) < forMs / 2;
    },
    "the cluster's date"({ clock }) {
      const atMs = clock.wallMs() + fromMs;
      return () => Math.abs(clock.wallMs() - atMs) < forMs / 2;
    },
  };
  for (const [cause, conditionOf] of Object.entries(causes)) {
    const test = testOf((node, { world }) => {
      node.clock = world.clock;
    }, async (cluster) => {
      const holds = conditionOf(cluster, await cluster.request((node) => node));
      await cluster.eventually(() => assert(holds(), cause));
    });
    await outputOf(test, { limitMs: 20 * minuteMs, runs: 1, faults: ["drop"] });
  }
});

Deno.test("a brief state ends the wait, instead of a run to the limit and a second one", async () => {
  const offer = machine({
    initial: "open",
    states: {
      open: { after: { [15 * minuteMs]: "closing" } },
      closing: { after: { 3_000: "closed" } },
      closed: {},
    },
  });
  const test = testOf((node) => void node.host("offer", offer), async (it) => {
    await it.request((node) => node.actor("offer", "1").create());
    await it.eventually(async ({ a }) => {
      assert.equal((await a.actor("offer", "1").snapshot()).value, "closing");
    });
  });
  const plan = { seed: 1, faults: [] };
  const run = await new Run(plan, 60 * minuteMs, { isHasty: true }).play(test);
  assert(run.hasHurried);
  assert.ifError(run.failure?.error);
});

Deno.test("several nodes miss no brief condition, since their run to the limit would be slow", async () => {
  const test = testOf(() => {}, async (it) => {
    let isOpen = false;
    it.sleep(11 * minuteMs + 30_000).then(() => isOpen = true);
    it.sleep(11 * minuteMs + 33_000).then(() => isOpen = false);
    await it.eventually(() => assert(isOpen, "Closed"));
  }, ["a", "b"]);
  const plan = { seed: 1, faults: [] };
  const run = await new Run(plan, 15 * minuteMs, { isHasty: true }).play(test);
  assert.ifError(run.failure?.error);
});

scenario(
  "a search passes just when a run with every attempt passes",
  async (seed) => {
    const random = new SeededRandom(seed);
    // Round times often coincide with an attempt.
    const windows = Array.from({ length: 4 }, () => ({
      fromMs: 11 * minuteMs + 500 * Math.floor(random.next() * 400),
      forMs: 500 * Math.ceil(random.next() * 4),
    }));
    const test = testOf(
      (node) => void node.host("trial", trial()),
      async (it) => {
        await it.request((node) => node.actor("trial", "1").create());
        let open = 0;
        for (const { fromMs, forMs } of windows) {
          it.sleep(fromMs).then(() => open++);
          it.sleep(fromMs + forMs).then(() => open--);
        }
        await it.eventually(() => assert(open, "Closed"));
      },
    );
    const limitMs = 15 * minuteMs;
    const { failure } = await new Run({ seed, faults: [] }, limitMs).play(test);
    const options = { seed, limitMs, runs: 1, faults: ["drop"] };
    // A fault shifts the attempts, so only the runs without faults are compared.
    const message = await outputOf(test, options).then(() => "", String);
    assert.equal(
      /without faults/.test(message),
      failure !== undefined,
      message,
    );
  },
  { count: 16 },
);

/** Plays a run without faults, and returns its warnings. */
async function warningsOf(
  ...given: Parameters<typeof testOf>
): Promise<string> {
  const warnings: string[] = [], warn = (text: string) => warnings.push(text);
  await new Run({ seed: 1, faults: [] }, 61 * minuteMs, { warn })
    .play(testOf(...given));
  return warnings.join("\n");
}

Deno.test("a check that must be repeated for an hour gets advice", async () => {
  assert.match(
    await warningsOf(
      () => {},
      ({ eventually, clock }) => eventually(() => assert(clock!.nowMs() < 0)),
    ),
    /^eventually repeats .* cluster\.sleep.*$/,
  );
});

Deno.test("several nodes that run for an hour get advice, once for a search", async () => {
  // Nodes without a store and a network are idle, so their hour costs little.
  const idle = ({ world }: ExploreHost) => startNode({ topologies: {} }, world);
  const test: Test = async (start) => {
    const cluster = await start({ a: idle, b: idle });
    await cluster.request(() => {});
    await cluster.sleep(61 * minuteMs);
    await cluster.eventually(() => {});
  };
  const options = { limitMs: 62 * minuteMs, runs: 1, faults: ["drop"] };
  const output = await outputOf(test, options);
  assert.equal(output.match(/^explore: Several nodes .* provide/gm)?.length, 1);
});

const kinds = { named: null, "in-memory": { store: false }, durable: {} };
const never = () => assert.fail("Not yet");

for (const [kind, options] of someOf("advised kinds", Object.entries(kinds))) {
  Deno.test(`more time is advised only while an actor (${kind}) has a timer`, async () => {
    const src = fromPromise(() => new Promise(() => {}));
    const states = {
      idle: { on: { wait: "waiting" } },
      waiting: { after: { [twoWeeksMs]: "idle" }, on: { work: "working" } },
      working: { invoke: { src } },
    };
    const storyAfter = (...types: string[]) =>
      failureOf(
        testOf((node) => {
          const logic = machine({ initial: "idle", states });
          if (options) node.host("x", logic, options);
          else node.spawn("x", logic);
        }, async ({ request, eventually }) => {
          for (const type of types) {
            await request((node) =>
              node.actor("x", options ? "1" : undefined).ask({ type })
            );
          }
          await eventually(never);
        }),
        { limitMs: 1_000 },
      );
    assert.match(
      await storyAfter("wait"),
      /gave up: the check still fails\. x(\/1)? still has a timer.*raise limitMs/,
    );
    assert.match(await storyAfter("wait", "work"), /the check still fails\n/);
  });
}

Deno.test("more time is advised for the timer of an actor that no node has loaded", async () => {
  const test = testOf((node) => void node.host("x", trial()), async (it) => {
    await it.request((node) => node.actor("x", "1").create());
    await it.eventually(never);
  });
  const kill = {
    kind: "kill",
    victim: "this",
    ms: 1,
    step: "after request 1 #1",
  } as const;
  const { lines } = await new Run({ seed: 1, faults: [kill] }, 1_000).play(
    test,
  );
  assert.match(String(lines.at(-1)!.what), /x\/1 still has a timer/);
});

Deno.test("more time is advised while the test sleeps", async () => {
  assert.match(
    await failureOf(shop({ end: ({ sleep }) => sleep(twoWeeksMs) })),
    /It is in cluster\.sleep, so raise limitMs/,
  );
});
