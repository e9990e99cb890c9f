/**
 * The trial of changes that an operator makes while all nodes publish: restarts, also of the only seed; a node's replacement
 * that starts before it stops; and changes between unicast and multicast, node by node.
 *
 * - Each run of a subscriber gets the events of each run of a publisher once and in order.
 * - It reports `digests_missed` before any event that follows a gap.
 * - Soon after the change, each event reaches all nodes again.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, type OverlaySettings, startNode } from "../../../mod.ts";
import { type Simulation, simulation } from "../../../src/sim/mod.ts";
import { isFullRun, scenario } from "../../support/sim_scenario.ts";
import { key, textField } from "../worlds.ts";

/** A round of gossip, and its answers. */
const roundMs = 2_100;

interface Run {
  readonly name: string;
  readonly host: number;
  readonly node: Node;
  published: number;
  /** The number of the latest event from each publisher. */
  readonly latest: Map<Run, number>;
  /** Publishers for which it has reported a gap since their latest event. */
  readonly gaps: Set<string>;
}

class Office {
  readonly running: Run[] = [];
  readonly story: string[] = [];
  readonly seeds: string[];
  isMulticast: boolean;
  readonly #runs: Run[] = [];
  readonly #faults: string[] = [];

  constructor(readonly sim: Simulation) {
    this.seeds = this.pick([["10.0.0.1"], ["10.0.0.1", "10.0.0.2"]]);
    this.isMulticast = this.pick([true, false]);
    this.story.push(`seeds ${this.seeds}, multicast: ${this.isMulticast}`);
  }

  pick<Item>(items: readonly Item[]) {
    return items[Math.floor(this.sim.random.next() * items.length)]!;
  }

  settingsOf(member_name: string, host: number): OverlaySettings {
    const transport = this.isMulticast
      ? { multicast: { ip: "239.1.2.3" } }
      : { ip: `10.0.0.${host}`, racks: { default: this.seeds } };
    return { port: 6666, symmetric_key: key, member_name, ...transport };
  }

  async start(name: string, host: number) {
    this.story.push(`${name} starts on host ${host}`);
    const overlays = { office: this.settingsOf(name, host) };
    const gaps = new Set<string>();
    const node = await this.sim.settle(startNode(
      { warnings: false, topologies: {}, overlays },
      this.sim.host(`10.0.0.${host}`),
      (event) => event.type === "digests_missed" && gaps.add(event.member),
    ));
    const run = { name, host, node, published: 0, latest: new Map(), gaps };
    this.#runs.push(run);
    this.running.push(run);
    void this.#listen(run);
  }

  async stop(run: Run) {
    this.story.push(`${run.name} stops on host ${run.host}`);
    this.running.splice(this.running.indexOf(run), 1);
    await this.sim.settle(run.node.stop());
  }

  /** Each node publishes ten events a second. */
  async traffic(ms: number) {
    for (let left = ms; left > 0; left -= 100) {
      for (const run of this.running) {
        const text = `${this.#runs.indexOf(run)} ${++run.published}`;
        run.node.overlays.publish("office", "chat", textField(text));
      }
      await this.sim.advanceAsync(100);
    }
  }

  async assertWholeAfter(ms: number) {
    await this.traffic(ms + 100);
    for (const to of this.running) {
      for (const by of this.running) {
        if (to.latest.get(by) === by.published) continue;
        this.#faults.push(`${to.name} lacks the latest event of ${by.name}`);
      }
    }
    assert(!this.#faults[0], [this.#faults[0], ...this.story].join("\n"));
  }

  async #listen({ name, node, latest, gaps }: Run) {
    for await (const event of node.overlays.subscribe("office", ["chat"])) {
      const [index, number] = String(event.fields[0]!.value).split(" ");
      const by = this.#runs[Number(index)]!, before = latest.get(by);
      const step = before === undefined ? 1 : Number(number) - before;
      const isReported = gaps.delete(by.name);
      if (step < 1 || step > 1 && !isReported) {
        this.#faults.push(
          `${name} gets ${number} of ${by.name} after ${before}`,
        );
      }
      latest.set(by, Number(number));
    }
  }
}

async function restart(office: Office) {
  const run = office.pick(office.running);
  await office.stop(run);
  await office.traffic(office.pick([0, 3_000, 20_000]));
  await office.start(run.name, run.host);
  await office.assertWholeAfter(roundMs);
}

/** Seeds keep their addresses. */
async function replace(office: Office) {
  const run = office.pick(office.running.filter(({ host }) => host > 2));
  await office.start(run.name, run.host + 10);
  await office.traffic(office.pick([100, 1_000, 6_000]));
  await office.stop(run);
  await office.assertWholeAfter(2 * roundMs);
}

async function changeTransport(office: Office) {
  office.isMulticast = !office.isMulticast;
  for (const { name, host, node } of office.running) {
    await office.traffic(office.pick([0, 500, 5_000]));
    office.story.push(`${name} changes; multicast: ${office.isMulticast}`);
    await office.sim.settle(
      node.overlays.reconfigure("office", office.settingsOf(name, host)),
    );
  }
  await office.assertWholeAfter(2 * roundMs);
}

scenario("an operator's changes leave no gap unreported", async (seed) => {
  const office = new Office(simulation({ seed }));
  for (let n = 1, count = office.pick([3, 4, 6]); n <= count; n++) {
    await office.start(`n${n}`, n);
  }
  await office.assertWholeAfter(roundMs);
  for (let n = 0; n < 4; n++) {
    await office.pick([restart, replace, changeTransport])(office);
  }
}, { count: isFullRun ? 24 : 8 });
