/**
 * The CPU time of an `ask` to a machine from `fromHandlers`, against one to a handwritten machine. Variables:
 *
 * - `ONLY` selects some of the kinds of actor.
 * - `ROUNDS` is the number of alternating rounds, of which the median counts. Default: 9.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { type Node, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import type { AnyStateMachine } from "xstate";
import { type Add, handwritten, withHandlers } from "../handlers/counters.ts";
import { median, roundsOr, type Row, selected } from "./table.ts";

/** In these rounds, V8 still compiles code. */
const warmUpRounds = 4;

/** The CPU time that one measurement takes at least, in µs. */
const measuredUs = 35_000;

/** The options of `host` for each kind of actor with a key. */
const hostOptions: Record<string, object> = {
  keyed: { store: false },
  saved: { store: { everyMs: 1_000 } },
  durable: {},
};

const names: Record<Add, string> = {
  now: "handler",
  later: "work",
  stepped: "work with a step",
};

/** Returns the CPU time of one `ask`, in µs. */
type Measure = (type: Add) => Promise<number>;

export async function run(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const kind of selected("ONLY", ["named", ...Object.keys(hostOptions)])) {
    rows.push(...await compare(kind, 0));
    if (kind === "named" || kind === "durable") {
      rows.push(...await compare(kind, 1_000));
    }
  }
  return rows;
}

/** Each ratio is the median of the ratios within a round. */
async function compare(kind: string, records: number): Promise<Row[]> {
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store: new MemoryStore() },
  });
  const byHand = measureOf(node, kind, "hand", handwritten(records));
  const own = measureOf(node, kind, "handlers", withHandlers(records));
  const rows: Row[] = [], rounds = roundsOr(9);
  for (const type of Object.keys(names) as Add[]) {
    const samples: { handUs: number; ownUs: number }[] = [];
    for (let round = -warmUpRounds; round < rounds; round++) {
      const sample = round % 2 === 0
        ? { handUs: await byHand(type), ownUs: await own(type) }
        : { ownUs: await own(type), handUs: await byHand(type) };
      if (round >= 0) samples.push(sample);
    }
    const row = (what: string, unit: string, values: number[]): Row => ({
      name: `handlers, ${kind}, ${records} records, ${names[type]}: ${what}`,
      value: median(values),
      unit,
    });
    rows.push(
      row("by hand", "µs", samples.map(({ handUs }) => handUs)),
      row("fromHandlers", "µs", samples.map(({ ownUs }) => ownUs)),
      row("ratio", "", samples.map(({ handUs, ownUs }) => ownUs / handUs)),
    );
  }
  return rows;
}

function measureOf(
  node: Node,
  kind: string,
  name: string,
  machine: AnyStateMachine,
): Measure {
  if (kind === "named") node.spawn(name, machine);
  else node.host(name, machine, hostOptions[kind]);
  const actor = kind === "named" ? node.actor(name) : node.actor(name, "1");
  let sum = 0;
  return async (type) => {
    // Promises alone would keep all timers from running, also that of the saved actor.
    await setImmediate();
    const before = process.cpuUsage(), first = sum;
    let spentUs = 0;
    while (spentUs < measuredUs) {
      for (let asks = 0; asks < 20; asks++) {
        assert.equal(await actor.ask({ type }), ++sum);
      }
      const { user, system } = process.cpuUsage(before);
      spentUs = user + system;
    }
    return spentUs / (sum - first);
  };
}
