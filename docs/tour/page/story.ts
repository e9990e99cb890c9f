/**
 * The guided story: six steps, each with one thing to do and one thing to see.
 *
 * @module
 */
import type { ClusterView, Deed, Place } from "../view.ts";

export interface Step {
  /** For pages that show only this step. */
  readonly id: string;
  readonly title: string;
  readonly text: string;
  readonly chart: "order" | "grinder";
  /** What a program writes for this. */
  readonly code: string;
  /** What to press, one after the other. */
  readonly acts: readonly Act[];
}

export interface Act {
  readonly label: string;
  readonly what: Deed;
  readonly to?: string;
  /** Shown until the result is there. */
  readonly waiting: string;
  /** The result, once it is there. `before` is the view when the button was pressed. */
  readonly result: (
    now: ClusterView,
    before: ClusterView,
  ) => string | undefined;
}

export const story: readonly Step[] = [
  {
    id: "call",
    title: "Call an actor",
    text:
      "The grinder is an actor on south. Let north call it by its name, across the network.",
    chart: "grinder",
    code: `// The machine has the types of events and answers.
const cups = await node
  .actor("grinder")
  .ask({ type: "grind" });

console.log(cups); // 1, a number`,
    acts: [{
      label: "Grind beans",
      what: "grind",
      waiting: "The request is on its way…",
      result: ({ answers }, before) =>
        answers > before.answers ? "The grinder answered." : undefined,
    }],
  },
  {
    id: "crash",
    title: "Crash it",
    text:
      "Drop a stone in with the beans, and the actor throws an error. Its supervisor restarts it.",
    chart: "grinder",
    code: `// An error in a machine stops only that actor.
// It restarts with the same name.
node.spawn("grinder", grinder, {
  intensity: { restarts: 3, withinMs: 5_000 },
});`,
    acts: [{
      label: "Throw in a stone",
      what: "grind",
      to: "stone",
      waiting: "Listen…",
      result: ({ grinderRestarts }, before) =>
        grinderRestarts > before.grinderRestarts
          ? "It crashed, and is ready again. It counts from 0."
          : undefined,
    }],
  },
  {
    id: "kill",
    title: "Kill its node",
    text:
      "This ends the whole process on south, like kill -9. Nothing on it can say goodbye.",
    chart: "grinder",
    code: `try {
  await node.actor("grinder").ask({ type: "grind" });
} catch (error) {
  // No request hangs: you get an error that says why.
  console.log((error as ActorError).code);
}`,
    acts: [{
      label: "Kill south",
      what: "kill",
      to: "south",
      waiting: "Waiting for the others to notice…",
      // A hidden or busy page can miss the time in which south is dead.
      result: (now, before) =>
        startsOf(now, "south") > startsOf(before, "south")
          ? "south has restarted, and the grinder is running again."
          : knowers(now, "south") === 0
          ? "north and west know that south is gone. It starts again in 9 s, with its grinder."
          : undefined,
    }],
  },
  {
    id: "survive",
    title: "Place an order that survives",
    text:
      "An order is a durable actor: each of its states is stored. While the coffee runs, its node dies.",
    chart: "order",
    code: `const node = await startNode({
  distribution: { cookie },
  durable: { store: "postgres://db/shop" },
});

// On several nodes: if one dies, another continues.
node.host("order", order);`,
    acts: [{
      label: "Place an order",
      what: "order",
      to: "doomed",
      waiting: "Watch where the order runs…",
      result: ({ served, order }, before) =>
        served > before.served
          ? `${order!.place} finished the coffee. The guest noticed nothing.`
          : undefined,
    }],
  },
  {
    id: "cut",
    title: "Cut the network in two",
    text: "All nodes run, but nothing gets from west to the others, or back.",
    chart: "order",
    code: `// This page does what your tests can do.
import { simulation } from "rookery/sim";

const sim = simulation({ seed: 3 });
sim.network.partition([["10.0.0.3"]]);
await sim.advanceAsync(10_000);
sim.network.heal();`,
    acts: [{
      label: "Cut west off",
      what: "cut",
      to: "west",
      waiting: "Waiting for both sides to notice (about 4 s)…",
      result: (now) =>
        knowers(now, "west") === 0
          ? "Both sides have noticed. Now heal the network."
          : undefined,
    }, {
      label: "Heal the network",
      what: "heal",
      waiting: "They look for each other…",
      result: (now) =>
        now.nodes.every(({ connected }) => connected.length === 2)
          ? "All three found each other again, by themselves."
          : undefined,
    }],
  },
  {
    id: "lose",
    title: "Lose a third of all packets",
    text:
      "Few networks are this bad. Requests take longer, and connections may break, but orders get through.",
    chart: "order",
    code: `// The same seed gives the same run, in tests and here.
await forEachSeed(1_000, async (seed) => {
  const sim = simulation({
    seed,
    conditions: { lossRate: 0.33 },
  });
  // …
});`,
    acts: [{
      label: "Lose every third packet",
      what: "lose",
      to: "33",
      waiting: "The next order must get through…",
      result: ({ served, packetsLost }, before) =>
        served > before.served && packetsLost - before.packetsLost >= 10
          ? `An order was served, although the network lost ${
            packetsLost - before.packetsLost
          } packets.`
          : undefined,
    }],
  },
];

function startsOf({ nodes }: ClusterView, place: Place): number {
  return nodes.find((node) => node.place === place)!.starts;
}

/** How many others are connected to a node, as either side sees it. */
function knowers({ nodes }: ClusterView, place: Place): number {
  return nodes.filter((node) =>
    node.place === place
      ? node.connected.length > 0
      : node.connected.includes(place)
  ).length;
}
