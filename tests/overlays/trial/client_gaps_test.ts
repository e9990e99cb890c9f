/**
 * The trial of a client that listens while its node is down: because it has started first, or because the node restarts.
 * Meanwhile it may change its subscriptions. Its node, a new neighbour and another host publish.
 *
 * - It gets each event that is published while it listens, or a gap after that event.
 * - It gets no event twice, and none from before it listened, except what another host has kept for an earlier subscription.
 * - Each start of its node causes at most one gap.
 * - If it has missed nothing, it gets no gap. The exceptions are a node with a new name, and a subscription that it has added
 *   after an event of that type which its publisher can't tell from a missed one.
 *
 * @module
 */
import assert from "node:assert/strict";
import { connectOverlay, defineOverlay, startNode } from "../../../mod.ts";
import { defaultAddress } from "../../../src/protocol/overlay/by_name.ts";
import { SeededRandom, simulation } from "../../../src/sim/mod.ts";
import { isFullRun, scenario } from "../../support/sim_scenario.ts";
import { symmetric_key } from "../cloud.ts";
import { group, Run } from "./run.ts";

const types = ["price", "alarm", "sale"] as const;
type Type = typeof types[number];

const town = defineOverlay<{ type: Type; n: number; text: string }>("town");
const [here, there] = ["10.0.0.1", "10.0.0.2"];
const byPort = {
  port: defaultAddress("town").port + 1,
  cipher: "aes-256-gcm",
} as const;

/** The settings of the nodes, and of their clients. */
const forms = [
  { nodes: {}, clients: {} },
  { nodes: {}, clients: byPort },
  { nodes: { seeds: [there] }, clients: {} },
  { nodes: { seeds: [there] }, clients: byPort },
  { nodes: { port: 6666, multicast: { ip: group } }, clients: { port: 6667 } },
];

async function play(seed: number) {
  const sim = simulation({ seed }), random = new SeededRandom(`gaps ${seed}`);
  const pick = <Item>(items: readonly Item[]) =>
    items[Math.floor(random.next() * items.length)]!;
  const form = pick(forms), story = [JSON.stringify(form)];
  const beganAtMs = sim.clock.nowMs();
  const tell = (text: string) =>
    story.push(`${Math.round(sim.clock.nowMs() - beganAtMs)} ms: ${text}`);
  const must = (holds: boolean, fault: string) =>
    assert(holds, [fault, ...story].join("\n"));

  async function start(ip: string, member_name: string | undefined) {
    const run = new Run(sim, ip, false);
    const named = member_name ? { member_name } : {};
    const overlays = { town: { symmetric_key, ...form.nodes, ...named } };
    const settings = { topologies: {}, warnings: false, overlays };
    tell(`${member_name} starts`);
    return { run, node: await sim.settle(startNode(settings, run.world())) };
  }
  const connect = (answer_within: number) =>
    sim.settle(connectOverlay(
      { overlay: "town", symmetric_key, answer_within, ...form.clients },
      { ...sim.host(here), warn() {} },
    ));

  const far = await start(there, "far");
  await sim.advanceAsync(3_000);
  const names = pick([["shop"], ["shop"], [undefined], ["shop", "store"]]);
  let name = pick<string | undefined>(names);
  let near = pick([true, true, false]) ? await start(here, name) : undefined;
  const client = await connect(near ? 5 : 0);

  /** The events that the client should get, and hasn't yet. */
  const owed = new Map<number, Type>();
  const listeners = new Map<Type, { unsubscribe(): void }>();
  const published = new Set<Type>(), subscribed = new Set<Type>();
  const kept = new Set<number>();
  const unexpected: number[] = [];
  /** For each gap, the number of events before it. */
  let gaps: number[] = [];
  let count = 0, mayBeNeedless = false;
  client.events.subscribe(({ type }) => {
    if (type !== "digests_missed") return;
    tell("gap");
    gaps.push(count);
  });

  function toggle(type: Type) {
    listeners.get(type)?.unsubscribe();
    if (listeners.delete(type)) {
      tell(`unsubscribes from ${type}`);
      for (const [n, its] of owed) {
        if (its !== type) continue;
        owed.delete(n);
        mayBeNeedless = true;
      }
    } else {
      tell(`subscribes to ${type}`);
      const take = ({ n }: { n: number }) => {
        const wasOwed = owed.delete(n), wasKept = kept.delete(n);
        if (!wasOwed && !wasKept) unexpected.push(n);
      };
      subscribed.add(type);
      listeners.set(type, town.via(client).on(type, take));
    }
  }

  async function publish(by: "far" | "node" | "neighbour") {
    const member = by === "neighbour"
      ? await connect(5)
      : (by === "far" ? far : near!).node;
    const type = pick(types), n = count++;
    tell(`${by} publishes ${type} ${n}`);
    published.add(type);
    if (listeners.has(type)) owed.set(n, type);
    if (by === "far" && subscribed.has(type)) kept.add(n);
    town.via(member).publish({ type, n, text: "x".repeat(pick([9, 9_000])) });
  }

  toggle("price");
  if (pick([true, false])) toggle("sale");
  const calmMs = pick([50, 400, 4_100]);
  await sim.advanceAsync(calmMs);
  for (let round = 0; round < 2; round++) {
    const earlierName = name, isFirst = !near;
    const unchanged = new Set(types);
    const act = async (...choices: Parameters<typeof publish>[0][]) => {
      const choice = pick([...choices, "change", "nothing"] as const);
      const type = pick(types);
      if (choice === "change" && unchanged.delete(type)) {
        // The first change after a restart must be judged exactly, if the previous node has answered since the last one.
        const isExact = !isFirst && (round > 0 || calmMs > 2_000) &&
          unchanged.size === types.length - 1;
        mayBeNeedless ||= published.has(type) && !isExact;
        toggle(type);
      } else if (choice !== "change" && choice !== "nothing") {
        await publish(choice);
      }
      await sim.advanceAsync(pick([20, 100, 450]));
    };
    if (near && pick([true, false])) await sim.settle(near.node.stop());
    near?.run.end(sim.clock.nowMs());
    tell("the node is down");
    name = pick<string | undefined>(names);
    mayBeNeedless = !isFirst && (name ?? "") !== earlierName;
    gaps = [];
    for (let n = pick([0, 2, 3]); n > 0; n--) await act("far");
    await sim.advanceAsync(pick([10, 10, 9_000]));
    near = await start(here, name);
    for (let n = 0; n < 3; n++) await act("node", "neighbour", "far");
    await sim.advanceAsync(3_000);

    const silent = [...owed.keys()].filter((n) => n >= (gaps[0] ?? 0));
    must(silent.length === 0, `events ${silent} have no gap`);
    must(unexpected.length === 0, `events ${unexpected} are replayed`);
    const gapsMax = owed.size > 0 || mayBeNeedless ? 1 : 0;
    must(gaps.length <= gapsMax, "a gap is needless");
    owed.clear();
  }
}

scenario("a client without its node gets each event or a gap", play, {
  count: isFullRun ? 160 : 96,
  known: [184, 369],
});
