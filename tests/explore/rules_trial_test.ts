/**
 * Plays the plans of a search on a correct bank with large states, and checks the rules of src/explore/README.md in each run.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, fromPromise, sendTo } from "xstate";
import { startNode } from "../../mod.ts";
import { effectId, refTo } from "../../src/durable/mod.ts";
import { exploreOptionsOf } from "../../src/explore/options.ts";
import { type Plan, planOfText, textOfPlan } from "../../src/explore/plan.ts";
import { differenceOf } from "../../src/explore/report.ts";
import { type Outcome, Run, type Test } from "../../src/explore/run.ts";
import { Search } from "../../src/explore/search.ts";
import { storyOf } from "../../src/explore/story.ts";
import { type ExploreHost, SeededRandom } from "../../src/sim/mod.ts";
import { scenario } from "../support/sim_scenario.ts";
import { machine } from "./shop.ts";

/** What the program itself has noticed. Times count as in a story. */
interface Seen {
  answers: { node: string; bornMs: number; atMs: number }[];
  invariants: number;
  checkedMs: number;
}

const ledger = machine({
  context: { count: 0, padding: "x".repeat(100_000) },
  on: {
    add: { actions: assign(({ context }) => ({ count: context.count + 1 })) },
  },
});

const bank = (seed: number, seen: Seen): Test => async (start) => {
  const charges = new Set<string>(), keys = ["1", "2"];
  const network = seed % 2
    ? { topologies: {} }
    : { distribution: { cookie: "a secret for this test" } };
  let wallMs = () => 0, zeroMs = Infinity;
  const nowMs = () => wallMs() - zeroMs;
  const boot =
    (name: string) => async ({ world, store, call }: ExploreHost) => {
      wallMs = () => world.clock.wallMs();
      const bornMs = nowMs();
      const answered = () =>
        void seen.answers.push({ node: name, bornMs, atMs: nowMs() });
      const node: any = await startNode(
        { ...network, durable: { store } },
        world,
      );
      const src = fromPromise(({ self }) => {
        const id = effectId(self);
        return call("bank", () => void charges.add(id)).finally(answered);
      });
      node.host("ledger", ledger);
      // A custom action runs once the store has answered.
      const states = {
        open: { on: { pay: "paying" } },
        paying: { entry: answered, invoke: { src, onDone: "paid" } },
        paid: {
          entry: [answered, sendTo(refTo("ledger", "1"), { type: "add" })],
        },
      };
      node.host("order", machine({ initial: "open", states }));
      return node;
    };
  const cluster = await start({ a: boot("a"), b: boot("b") });
  zeroMs = wallMs();
  cluster.always(() => void seen.invariants++);
  await Promise.all(
    keys.map((id) =>
      cluster.request((node) =>
        node.actor("order", id).ask({ type: "pay" }, { id })
      )
    ),
  );
  await cluster.eventually(async ({ b }) => {
    seen.checkedMs = nowMs();
    const { context } = await b.actor("ledger", "1").snapshot();
    assert.deepEqual([context.count, charges.size], [2, 2]);
  });
};

function checkRules(run: Outcome, seen: Seen) {
  assert.ifError(run.failure?.error);
  assert(seen.invariants > run.steps.length, "always missed a step");
  const notes = run.lines.filter(({ who }) => who === "FAULT");
  for (const [at, { kind, ms }] of run.faults.entries()) {
    const { atMs, what } = notes[at]!;
    const endMs = kind === "drop" || kind === "redeploy" ? atMs : atMs + ms;
    assert(seen.checkedMs >= endMs + 10_000, "eventually began too early");
    const victims = / on (\w)(?: and (\w))?/.exec(String(what))!.slice(1);
    const later = seen.answers.filter((it) =>
      victims.includes(it.node) && it.bornMs < atMs && it.atMs > atMs
    );
    if (kind === "kill") assert.deepEqual(later, []);
    if (kind === "pause") {
      assert.deepEqual(later.filter((it) => it.atMs < endMs), []);
    }
  }
}

scenario(
  "a correct program passes any three faults, which keep the rules",
  async (seed) => {
    const random = new SeededRandom(seed);
    const play = async (plan: Plan) => {
      const seen: Seen = { answers: [], invariants: 0, checkedMs: 0 };
      const run = await new Run(plan, 120_000).play(bank(seed, seen));
      try {
        checkRules(run, seen);
      } catch (cause) {
        throw new Error(`${textOfPlan(run)}\n${storyOf(run.lines, [])}`, {
          cause,
        });
      }
      return run;
    };
    const calm = await play({ seed, faults: [] });
    for (let round = 0; round < 3; round++) {
      let run = calm;
      for (let count = 0; count < 3; count++) {
        const last = run.steps.findIndex((it) =>
          it.name === run.faults.at(-1)?.step
        );
        const steps = run.steps.slice(last + 1);
        if (steps.length === 0) break;
        const options = exploreOptionsOf({
          seed: Math.floor(random.next() * 1e9),
        });
        const { faults } = new Search({ ...run, steps }, options).next();
        run = await play({ seed, faults });
      }
      assert(run.faults.length > 0);
      assert.equal(
        differenceOf(run, await play(planOfText(textOfPlan(run)))),
        undefined,
      );
    }
  },
  { count: 16 },
);
