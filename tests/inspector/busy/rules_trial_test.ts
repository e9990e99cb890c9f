/**
 * Sends random chains of events through all kinds of actor on another node, while viewers come and go. Each viewer must
 * see exactly the steps since its first request, each with its own time.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { nodeOf } from "rookery";
import { scenario } from "../../support/sim_scenario.ts";
import { kinds, startActor } from "../recent/cluster.ts";
import { BusyCluster } from "./cluster.ts";

scenario("each viewer sees each step once, for its own actor", async (seed) => {
  await using all = new BusyCluster(seed);
  const { random } = all.sim.host("10.0.0.9");
  const below = (count: number) => Math.floor(random.next() * count);
  await all.startTimed();
  const node = await all.startTimed();
  const steps: { row: string; ms: number }[] = [];
  const sendAny = (from: any, hops: number): void => {
    const kind = kinds[below(4)]!;
    from.actor(kind, ...kind === "named" ? [] : [`${below(3)}`]).send({
      type: `e${below(2)}`,
      hops,
    });
  };
  for (const kind of kinds) {
    const actions = ({ self, event }: any): void => {
      const before = 1 + below(200), after = below(200);
      all.compute(before);
      if (event.hops > 0) sendAny(nodeOf(self), event.hops - 1);
      all.compute(after);
      steps.push({ row: `${kind} ${event.type}`, ms: before + after });
    };
    const context = () => ({
      lines: Array.from({ length: 500 }, (_, id) => ({ id })),
    });
    startActor(node, kind, kind, {
      context,
      on: { e0: { actions }, e1: { actions } },
    });
  }
  await all.sim.advanceAsync(3_000);

  /** For each viewer, the number of steps before it came. */
  const viewers = new Map<string, number>();
  for (let round = 0; round < 60; round++) {
    for (let n = below(4); n > 0; n--) sendAny(node, below(4));
    if (below(3) === 0) all.block(300);
    await all.sim.advanceAsync(300);
    const viewer = `${round % 2}`, isLast = below(4) === 0;
    if (!viewers.has(viewer)) viewers.set(viewer, steps.length);
    const { rows, nodes } = await all.poll(viewer, isLast);
    const spanMs = nodes[1]!.measuredMs!;
    const shown = rows.filter(({ event }) => /^e\d$/.test(event)).map((it) => [
      `${it.actors.split("/")[0]} ${it.event}`,
      ...[it.share * spanMs, it.perSecond * spanMs / 1_000, it.longestMs].map(
        Math.round,
      ),
    ]);
    const seen = Map.groupBy(steps.slice(viewers.get(viewer)), (it) => it.row);
    const expected = [...seen].map(([row, own]) => {
      const times = own.map(({ ms }) => ms);
      return [
        row,
        times.reduce((a, b) => a + b),
        own.length,
        Math.max(...times),
      ];
    });
    assert.deepEqual(shown.sort(), expected.sort());
    if (isLast) viewers.delete(viewer);
  }
});
