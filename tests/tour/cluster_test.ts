import assert from "node:assert/strict";
import { setup } from "xstate";
import { forEachSeed } from "../../src/sim/mod.ts";
import { textOfRun } from "../../src/sim/run_link.ts";
import { Cluster } from "../../docs/tour/cluster.ts";
import { story } from "../../docs/tour/page/story.ts";
import type { ClusterView } from "../../docs/tour/view.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { takingTurns } from "../support/soak.ts";

const steps = [
  { atMs: 4_000, what: "grind" },
  { atMs: 6_000, what: "kill" },
  { atMs: 20_000, what: "cut", to: "west" },
  { atMs: 30_000, what: "heal" },
  { atMs: 31_000, what: "lose", to: "33" },
];

/** The gate has the undisturbed story, and one of these disturbed ones. */
const inTurn = takingTurns("tour cluster", 2);

Deno.test("a run depends on its seed and steps, not on its speed", async () => {
  const run = async (seed: number, sliceMs: number) => {
    const cluster = new Cluster({ seed, steps });
    while (cluster.atMs < 40_000) await cluster.advance(sliceMs);
    const { messages: _, ...view } = cluster.view();
    return view;
  };
  const once = await run(5, 40_000);
  assert.equal(once.atMs, 40_000);
  assert.deepEqual(await run(5, 160), once);
  assert.notEqual((await run(6, 40_000)).fingerprint, once.fingerprint);
});

Deno.test("what is done to a cluster can be repeated from its list of steps", async () => {
  const live = new Cluster({ seed: 1 });
  await live.advance(3_017);
  live.do("kill", "north");
  await live.advance(5_000);
  const again = new Cluster({ seed: 1, steps: live.steps });
  assert.deepEqual(again.steps, live.steps);
  await again.advance(8_017);
  assert.deepEqual(again.steps, live.steps);
  assert.equal(again.view().fingerprint, live.view().fingerprint);
});

Deno.test("every step of the story shows its result, whatever the seed", async () => {
  let cluster: Cluster;
  await forEachSeed(isFullRun ? 3 : 1, async (seed) => {
    cluster = new Cluster({ seed });
    await cluster.advance(2_500 + 700 * seed);
    for (const { title, acts } of story) {
      for (const { label, what, to, result } of acts) {
        const before = cluster.view();
        cluster.do(what, to);
        const seen = (now: ClusterView) => result(now, before);
        await until(cluster, (now) => seen(now) !== undefined, {
          limitMs: 40_000,
          what: `${title}: ${label}`,
        });
      }
      await cluster.advance(500);
    }
  }, (seed) => `#${textOfRun({ seed, steps: cluster.steps })}`);
});

Deno.test(
  inTurn({
    name:
      "the story goes on, whatever the visitor has done to the grinder's node",
  }),
  async () => {
    const cluster = new Cluster({ seed: 4 });
    await cluster.advance(3_000);
    const acts = story.filter(({ chart }) => chart === "grinder")
      .flatMap(({ acts }) => acts);
    for (const disturbedMs of [0, 1_500]) {
      for (const { label, what, to, result } of acts) {
        const before = cluster.view();
        if (disturbedMs === 0) cluster.do("kill", "south");
        cluster.do(what, to);
        await cluster.advance(disturbedMs);
        if (disturbedMs > 0) cluster.do("kill", "south");
        await until(cluster, (now) => result(now, before) !== undefined, {
          limitMs: 40_000,
          what: label,
        });
      }
    }
  },
);

Deno.test("a machine that throws at its start is news, and the cluster works", async () => {
  const own = setup({
    actions: {
      fail: () => {
        throw new Error("no beans");
      },
    },
  }).createMachine({ entry: "fail" });
  const cluster = new Cluster({ seed: 1 }, own);
  await until(
    cluster,
    ({ news }) => news.some(({ text }) => /^yours .*no beans/.test(text)),
    { limitMs: 5_000, what: "the news" },
  );
  await until(cluster, ({ served }) => served === 1, {
    limitMs: 20_000,
    what: "the order",
  });
});

Deno.test("an order continues on another node, from the state where its node died", async () => {
  const cluster = new Cluster({ seed: 2 });
  const limits = { limitMs: 20_000, what: "the order" };
  await until(
    cluster,
    ({ order }) => order?.state === "making.brewing",
    limits,
  );
  const { order: before } = cluster.view();
  cluster.do("kill");
  assert.equal(cluster.view().order!.isRunning, false);
  await until(cluster, ({ order }) => order!.place !== before!.place, limits);
  const { order: after } = cluster.view();
  assert.equal(after!.name, before!.name);
  assert.equal(after!.state, "serving");
  await until(cluster, ({ served }) => served === 1, limits);
});

/** Moves time forward until the view is as wanted. */
async function until(
  cluster: Cluster,
  isWanted: (view: ClusterView) => boolean,
  { limitMs, what }: { readonly limitMs: number; readonly what: string },
): Promise<void> {
  const endMs = cluster.atMs + limitMs;
  while (!isWanted(cluster.view())) {
    assert(cluster.atMs < endMs, `${what} takes more than ${limitMs} ms`);
    await cluster.advance(50);
  }
}

Deno.test(
  inTurn({
    name:
      "each step of the story has a result, even if the page looks only minutes later",
  }),
  async () => {
    const cluster = new Cluster({ seed: 3 });
    await cluster.advance(10_000);
    for (
      const { label, what, to, result } of story.flatMap(({ acts }) => acts)
    ) {
      const before = cluster.view();
      cluster.do(what, to);
      await cluster.advance(120_000);
      assert(result(cluster.view(), before), label);
    }
  },
);
