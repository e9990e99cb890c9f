/**
 * Compares the rows of random machines with what their guards and actions have noted themselves.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { assign, createMachine, enqueueActions } from "xstate";
import { transitionId } from "../../../src/inspector/chart/chart.ts";
import { nodeRecents } from "../../../src/inspector/watch/recent.ts";
import { isFullRun } from "../../support/sim_scenario.ts";
import { Cluster } from "./cluster.ts";

const types = ["a", "a.b", "c"];

function randomMachine(next: () => number) {
  const pick = <Item>(items: Item[]) =>
    items[Math.floor(next() * items.length)]!;
  const seen = { taken: [] as string[], refused: new Set<string>(), fuel: 0 };
  const all: any[] = [];
  const state = (depth: number, type?: string): any => {
    const config: any = { id: `s${all.length}`, type };
    all.push(config);
    if (type || depth > 2 || depth > 0 && next() < 0.45) return config;
    config.states = { x: state(depth + 1), y: state(depth + 1) };
    if (next() < 0.35) return Object.assign(config, { type: "parallel" });
    if (depth > 0 && next() < 0.3) config.states.z = state(3, "final");
    if (next() < 0.2) {
      config.states.h = Object.assign(state(3, "history"), {
        history: pick(["deep", "shallow"]),
      });
    }
    return Object.assign(config, { initial: "x" });
  };
  const root = state(0);
  let count = 0;
  const transition = (mustGuard: boolean) => {
    const name = `t${count++}`, raised = next() < 0.2 && pick(types);
    const guard = () =>
      seen.fuel-- > 0 && next() < 0.35 || !seen.refused.add(name);
    const note = enqueueActions(({ enqueue }) => {
      seen.taken.push(name);
      if (raised && seen.fuel-- > 0) enqueue.raise({ type: raised });
    });
    return {
      description: name,
      reenter: next() < 0.2,
      actions: pick([[note], [note], [note, assign({})], []]),
      ...(mustGuard || next() < 0.75) && { guard },
      ...next() < 0.6 && { target: `#${pick(all.slice(1)).id}` },
    };
  };
  const some = (mustGuard: boolean) =>
    Array.from({ length: pick([1, 2, 3]) }, () => transition(mustGuard));
  for (const config of all.filter(({ type }) => !type || type === "parallel")) {
    const keys = [...types, "a.*", "*"].filter(() => next() < 0.3);
    config.on = Object.fromEntries(keys.map((key) => [key, some(key === "*")]));
    if (next() < 0.2) config.always = some(true);
    if (config !== root && config.states && next() < 0.4) {
      config.onDone = some(true);
    }
  }
  const machine = createMachine(root);
  const transitions = all.flatMap(({ id }) => {
    const { transitions, always = [] } = machine.getStateNodeById(id);
    return [...transitions.values(), always].flat();
  });
  const hasRegions = all.some(({ type }) => type === "parallel");
  return { machine, seen, transitions, hasRegions };
}

Deno.test("a row names the transitions that were taken and the guards that were false", async () => {
  const sums = { rows: 0, named: 0, missed: 0, ofIgnored: 0 };
  for (let seed = 0; seed < (isFullRun ? 25 : 2); seed++) {
    await using cluster = new Cluster(seed);
    const { sim } = cluster, { random } = sim.host("10.0.0.9");
    const node = await cluster.start({
      recent_details: true,
      durable: { store: new MemoryStore() },
    });
    for (let n = 0; n < 40; n++) {
      const { machine, seen, transitions, hasRegions } = randomMachine(() =>
        random.next()
      );
      const options =
        [undefined, { store: false }, { store: { everyMs: 1_000 } }, {}][n % 4];
      if (options) node.host(`m${n}`, machine, options as any);
      const actor: any = options
        ? node.actor(`m${n}`, "1")
        : node.spawn(`m${n}`, machine);
      const ask = (type: string) =>
        sim.settle(
          actor.ask({ type }).then(
            () => true,
            (error: any) => error.code === "unhandled",
          ),
        );
      const byId = new Map(transitions.map((it) => [transitionId(it), it]));
      await ask("first");
      for (let step = 0; step < 21; step++) {
        Object.assign(seen, { taken: [], refused: new Set(), fuel: 14 });
        if (!await ask(types[step % 3]!)) break;
        const row = nodeRecents.get(node.root)!.search({
          text: "",
          actor: actor.name,
        })!.events.at(-1)!;
        const where = `seed ${seed}, machine ${n}: ${JSON.stringify(row)}`;
        const taken = (row.taken ?? []).map((id) => byId.get(id)!).filter((
          it,
        ) => it.actions.length > 0).map((it) => it.description);
        if (row.way?.endsWith("; …")) seen.taken.length = taken.length;
        assert.deepEqual(taken, seen.taken, where);
        for (const id of row.refused ?? []) {
          assert(seen.refused.delete(byId.get(id)!.description!), where);
        }
        for (
          const missed of transitions.filter((it) =>
            seen.refused.has(it.description!)
          )
        ) {
          assert(
            missed.eventType === "" &&
              (hasRegions || row.outcome === "ignored"),
            where,
          );
          sums[row.outcome === "ignored" ? "ofIgnored" : "missed"]++;
        }
        sums.rows++;
        sums.named += row.refused?.length ?? 0;
      }
    }
  }
  assert(sums.named > sums.rows && sums.missed < sums.named / 10);
});
