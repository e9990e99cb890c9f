/**
 * A small test for `explore`, with places to plant mistakes, and ways to run it.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createMachine, fromPromise } from "xstate";
import { startNode } from "../../mod.ts";
import { effectId } from "../../src/durable/mod.ts";
import { planOfText } from "../../src/explore/plan.ts";
import { Run, type Test } from "../../src/explore/run.ts";
import { storyOf } from "../../src/explore/story.ts";
import {
  explore,
  type ExploreCluster,
  type ExploreHost,
} from "../../src/sim/mod.ts";

export const machine = createMachine as (config: any) => any;
export type Cluster = ExploreCluster<string, any>;
type SetUp = (node: any, host: ExploreHost) => unknown;

/** A test with a node `a`, or the nodes of `names`, which have the store. */
export function testOf(
  setUp: SetUp,
  body: (cluster: Cluster) => unknown,
  names = ["a"],
): Test {
  return async (start) => {
    const boot = async (host: ExploreHost) => {
      const settings = { topologies: {}, durable: { store: host.store } };
      const node = await startNode(settings, host.world);
      return await setUp(node, host) as typeof node | undefined ?? node;
    };
    await body(await start(Object.fromEntries(names.map((it) => [it, boot]))));
  };
}

interface Shop {
  /** Otherwise a lost answer leads to a second charge. */
  isFixed?: boolean;
  inFake?(charges: Set<string>): unknown;
  call?(host: ExploreHost): ExploreHost["call"];
  end?(cluster: Cluster, charges: Set<string>): unknown;
  keys?: string[];
  names?: string[];
}

/** Orders that retry a charge by entering their state again. */
export function shop(given: Shop = {}): Test {
  const { keys = ["42"] } = given;
  return (start) => {
    const charges = new Set<string>();
    const setUp: SetUp = (node, host) => {
      const call = given.call?.(host) ?? host.call;
      const src = fromPromise(({ self }) => {
        const id = given.isFixed ? "one" : effectId(self);
        return call("bank", () => {
          charges.add(id);
          return given.inFake?.(charges);
        });
      });
      const states = {
        open: { on: { pay: "paying" } },
        paying: { invoke: { src, onDone: "paid", onError: "waiting" } },
        waiting: { after: { 2_000: "paying" } },
        paid: {},
      };
      node.host("order", machine({ initial: "open", states }));
    };
    return testOf(setUp, async (cluster) => {
      for (const key of keys) {
        await cluster.request((node) =>
          node.actor("order", key).ask({ type: "pay" }, { id: "pay" })
        );
      }
      if (given.end) return await given.end(cluster, charges);
      await cluster.eventually(() => assert.equal(charges.size, keys.length));
    }, given.names)(start);
  };
}

/** Runs a search that must pass, and returns what it has printed. */
export async function outputOf(test: Test, options: any): Promise<string> {
  const { log } = console, lines: string[] = [];
  console.log = (line) => lines.push(line);
  try {
    await explore(test, options);
  } finally {
    console.log = log;
  }
  return lines.join("\n");
}

/** Runs a search that must fail, and returns the message. */
export function failureOf(
  test: Test,
  options: any = { runs: 1 },
): Promise<string> {
  return outputOf(test, options).then(
    (output) => assert.fail(`The search passed: ${output}`),
    (error) => error.message,
  );
}

/** Plays one run that must pass, with faults that must strike, and returns its story. */
export async function played(test: Test, ...faults: string[]): Promise<string> {
  const plan = planOfText(["seed 1", ...faults].join("; "));
  const run = await new Run(plan, 120_000).play(test);
  const story = storyOf(run.lines, []);
  if (run.failure) throw new Error(story, { cause: run.failure.error });
  assert.equal(run.faults.length, faults.length, story);
  return story;
}
