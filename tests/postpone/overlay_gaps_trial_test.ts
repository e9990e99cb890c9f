/**
 * A seeded trial in which an overlay's events come faster than an actor takes them.
 *
 * The machine takes events once each and in order. If it lacks one, it gets a gap after that event was published. If it lacks
 * none, it gets no gap.
 *
 * @module
 */
import assert from "node:assert/strict";
import { defineOverlay, fromOverlay, postpone } from "rookery";
import { SeededRandom } from "rookery/sim";
import { type AnyStateMachine, assign, createMachine } from "xstate";
import { multicast } from "../overlays/worlds.ts";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { Cluster, type Kind, kinds, upTo } from "./cluster.ts";

const bus = defineOverlay("bus");

/** How many events a round publishes. */
const count = 60;

/** Is busy for 200 ms after each event. `published` tells how many events there have been. */
function listener(
  random: SeededRandom,
  published: () => number,
): AnyStateMachine {
  const skipOlder = random.next() < 0.5, postponesGaps = random.next() < 0.5;
  return createMachine({
    context: { taken: [] as number[], lastGapAt: 0 },
    invoke: {
      src: fromOverlay(bus, ["scan", "rookery.missed"], { skipOlder }),
    },
    on: {
      tick: {},
      "rookery.missed": {
        target: ".busy",
        actions: assign({ lastGapAt: published }),
      },
    },
    initial: "idle",
    states: {
      idle: {
        on: {
          scan: {
            target: "busy",
            actions: assign({
              taken: ({ context, event }) => [...context.taken, event.n],
            }),
          },
        },
      },
      busy: {
        on: {
          scan: postpone,
          ...postponesGaps && { "rookery.missed": postpone },
        },
        after: { 200: "idle" },
      },
    },
  });
}

async function play(seed: number, kind: Kind): Promise<void> {
  const random = new SeededRandom(seed);
  await using cluster = new Cluster(kind, { seed });
  let published = 0;
  const node = await cluster.start({ overlays: { bus: multicast() } });
  cluster.host(node, listener(random, () => published));
  const actor = cluster.actorAt(node);
  actor.send({ type: "tick" });
  await cluster.meet();

  const charsMax = kind === "durable" ? 200_000 : 900_000;
  for (const fills of [false, true]) {
    for (const _ of upTo(count)) {
      const text = "x".repeat(fills ? random.next() * charsMax : 1);
      bus.via(node).publish({ type: "scan", n: ++published, text });
      await cluster.advance(Math.floor(random.next() * 12));
    }
    await cluster.advance(400 * count);
    const { taken, lastGapAt } = await cluster.contextOf(actor);
    const all = upTo(published), lost = all.filter((n) => !taken.includes(n));
    assert.deepEqual(taken, all.filter((n) => taken.includes(n)));
    assert.equal(lost.length > 0, fills);
    if (fills) assert.ok(lastGapAt >= lost.at(-1)!, "a loss without a gap");
    else assert.equal(lastGapAt, 0, "a gap without a loss");
  }
}

for (const kind of someOf("listeners that fall behind", kinds)) {
  scenario(
    `a listener that falls behind gets each event or a later gap (${kind})`,
    (seed) => play(seed, kind),
  );
}
