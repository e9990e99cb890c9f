/**
 * A BEAM node and a Rookery node on two hosts, connected. Most tests with BEAM nodes start with it.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Beam, type BeamOptions } from "../support/beam/beam.ts";
import {
  PlainNode,
  type RookeryNode,
  type RookeryNodeOptions,
} from "../support/beam/rookery_node.ts";
import { type Segment, segment } from "../support/netns.ts";

export interface Pair extends AsyncDisposable {
  /** The Rookery node is on host 0, the BEAM node on host 1. */
  readonly lan: Segment;
  readonly beam: Beam;
  readonly rookery: RookeryNode;
  /** Name of the Rookery node as an Elixir atom, for use in expressions. */
  readonly nodeAtom: string;
}

/** Starts both nodes, and connects them from the BEAM node. */
export async function connectedPair(
  beamOptions: BeamOptions = {},
  rookeryOptions: RookeryNodeOptions = {},
): Promise<Pair> {
  await using made = new AsyncDisposableStack();
  const lan = made.use(await segment(2));
  const [beam, rookery] = await Promise.all([
    Beam.start(lan.host(1), beamOptions),
    PlainNode.start(lan.host(0), rookeryOptions),
  ]);
  made.use(beam);
  made.use(rookery);
  const nodeAtom = `:"${rookery.node}"`;
  assert.equal(await beam.eval(`Node.connect(${nodeAtom})`), "true");
  await rookery.waitFor("node_up", { node: beam.node });
  const stack = made.move();
  return {
    lan,
    beam,
    rookery,
    nodeAtom,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

/** Spawns the actor `counter` on the Rookery node. It returns its pid on request. */
export async function spawnCounter(rookery: RookeryNode): Promise<void> {
  await rookery.run(({ node, actors }) => {
    const counter = node.erlang.spawn(
      "counter",
      actors.counter(() => counter.pid),
    );
  });
}

/** Asserts that no actor crashed except those that the test spawned. */
export function assertNoCrash(rookery: RookeryNode): void {
  const crashes = rookery.events.filter(({ type, actor }) =>
    type === "supervisor_gave_up" ||
    (type === "actor_crashed" && !`${actor}`.startsWith("actors/"))
  );
  assert.deepEqual(crashes, []);
}
