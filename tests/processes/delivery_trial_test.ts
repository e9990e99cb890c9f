/**
 * Three nodes send events to actors of every kind, under partitions, closed connections, crashes and floods. The rules:
 *
 * 1. Each event is processed, or a node reports it.
 * 2. No event is processed twice, and the events of one node for one actor keep their order.
 * 3. An event that is reported and also processed has a reason that says so: `unconfirmed` or `timeout`.
 * 4. Without faults of the network, nothing is reported.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { startNode, waitForMembers } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
import { SeededRandom } from "../../src/sim/random.ts";
import { scenario } from "../support/sim_scenario.ts";

const addresses = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
const ways = ["name", "job", "broadcast", "key", "durable"] as const;

/** Events that one node sends at once to one recipient. They have a type of their own, by which reports name them. */
interface Burst {
  readonly way: typeof ways[number];
  /** Its sender and recipient. */
  readonly path: string;
  /** The number of steps that it should cause. */
  readonly steps: number;
  readonly processed: string[];
  readonly reasons: Map<string, number>;
}

async function play(seed: number, hasFaults: boolean): Promise<void> {
  const sim = simulation({ seed }), store = new MemoryStore();
  const random = new SeededRandom(seed), bursts = new Map<string, Burst>();
  const below = (end: number): number => Math.floor(random.next() * end);
  const latest = new Map<string, number>(), faults: string[] = [];
  sim.network.setConditions({ delayMsMax: 1 + below(10) });
  const nodes: any[] = [];
  for (const address of addresses) {
    const settings = {
      distribution: { cookie: "test" },
      durable: { store },
      warnings: false,
    };
    const started = startNode(settings, sim.host(address), (event) => {
      if (event.type !== "message_dropped") return;
      const { reasons } = bursts.get(event.event!)!, { reason, count } = event;
      reasons.set(reason, (reasons.get(reason) ?? 0) + count);
    });
    nodes.push(await sim.settle(started));
  }
  const note = ({ event, self }: any): void => {
    const { way, path, processed } = bursts.get(event.type)!;
    processed.push(
      way === "broadcast" ? `${event.n} ${self.id}` : `${event.n}`,
    );
    if (event.isBad) throw new Error("a bad job");
    if (way === "job" || way === "broadcast") return;
    if (event.n < latest.get(path)!) {
      faults.push(`${event.n} is late on ${path}`);
    }
    latest.set(path, event.n);
  };
  const machine = createMachine({ on: { "*": { actions: note } } });
  for (const [at, node] of nodes.entries()) {
    node.spawn(`name${at}`, machine, { groups: ["all"] });
    if (at > 0) {
      node.spawn(`worker${at}`, machine, {
        groups: ["jobs"],
        intensity: { restarts: 50, withinMs: 1_000 },
      });
    }
  }
  nodes[1].host("key", machine, { store: false });
  nodes[2].host("durable", machine);
  for (const node of nodes) {
    await sim.settle(waitForMembers(node.group("all"), 3));
  }

  let n = 0;
  for (let round = 0; round < 60; round++) {
    const from = below(3), to = below(3), node = nodes[from];
    const way = ways[below(ways.length)]!, type = `burst${round}`;
    const isFlood = below(20) === 0,
      count = isFlood ? 1_500 + below(4_000) : 1 + below(20);
    // A flood for names and groups must fill the buffers of a connection.
    const text = isFlood && way !== "key" && way !== "durable"
      ? "x".repeat(1_500)
      : "";
    const handle = way === "name"
      ? node.actor(`name${to}`)
      : way === "key" || way === "durable"
      ? node.actor(way, `${to}`)
      : node.group(way === "job" ? "jobs" : "all");
    const steps = count * (way === "broadcast" ? handle.members.length : 1);
    const path = `${from} ${way}${to}`;
    bursts.set(type, { way, path, steps, processed: [], reasons: new Map() });
    for (let left = count; left > 0; left--) {
      const event = {
        type,
        n: n++,
        text,
        isBad: way === "job" && below(count) === 0,
      };
      if (way === "broadcast") handle.broadcast(event);
      else handle.send(event);
    }
    await sim.advanceAsync(below(3) * below(15));
    const fault = hasFaults ? below(12) : -1;
    if (fault === 0) sim.network.partition([[addresses[to]!]]);
    if (fault === 1 || fault === 2) sim.network.heal();
    if (fault === 3 && from !== to) node.disconnect(nodes[to].name);
    if (fault === 4) await sim.advanceAsync(below(40_000));
  }
  sim.network.heal();
  await sim.advanceAsync(90_000);
  await sim.settle(Promise.all(nodes.map((node) => node.stop())));

  for (const [type, { way, path, steps, processed, reasons }] of bursts) {
    const sum = (isCounted: (reason: string) => boolean): number =>
      reasons.entries().reduce(
        (sum, [reason, count]) => isCounted(reason) ? sum + count : sum,
        0,
      );
    const { size } = new Set(processed), reported = sum(() => true);
    const certain = sum((reason) =>
      !["unconfirmed", "timeout"].includes(reason)
    );
    const story = `${type} on ${path}: ${size} of ${steps}, and ${[
      ...reasons,
    ]}`;
    if (size + reported < steps) faults.push(`lost in silence: ${story}`);
    if (size + certain > steps) faults.push(`falsely reported: ${story}`);
    if (!hasFaults && reported > 0) {
      faults.push(`reported without a fault: ${story}`);
    }
    // A durable step runs its actions again if it couldn't be stored.
    if (size < processed.length && way !== "durable") {
      faults.push(`doubled: ${story}`);
    }
  }
  assert.deepEqual(faults.slice(0, 5), []);
}

scenario("each send is processed or reported", (seed) => play(seed, true), {
  count: 16,
});

scenario(
  "floods and bad jobs lose no other event",
  (seed) => play(seed, false),
);
