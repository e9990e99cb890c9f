/**
 * A durable machine raises an event with a delay, and a deployment gives it random transitions meanwhile. The actor ends
 * in the state that plain XState reaches. It keeps the event as refused if and only if no state has a transition for it.
 */
import assert from "node:assert/strict";
import { forEachSeed } from "rookery/sim";
import { createActor, createMachine, raise } from "xstate";
import { Cluster } from "../postpone/cluster.ts";
import { seedsOf } from "../support/sim_scenario.ts";
import { alone, keptIn } from "./cases.ts";

const expire = { type: "seat.expire" };
const matching = ["seat.expire", "seat.*", "*"];
const others = ["seat.lapse", "seat", "expire", "row.*", "seat.expire.soon"];

const seatOf = ([root, outer, held, sold]: object[]) =>
  createMachine({
    on: { ...root },
    initial: "free",
    states: {
      free: { on: { hold: "taken" } },
      taken: {
        on: { ...outer },
        initial: "held",
        states: {
          held: { entry: raise(expire, { delay: 30_000 }), on: { ...held } },
          sold: { on: { ...sold } },
        },
      },
      over: { id: "over" },
    },
  });

const name = "a delayed event is kept only if no state handles it";

Deno.test(name, async () => {
  await forEachSeed(seedsOf(name, { count: 96 }), async (seed) => {
    await using cluster = new Cluster("durable", { seed });
    const { random } = cluster.sim.host("10.0.9.9");
    const pick = <Item>(items: Item[]) =>
      items[random.bytes(1)[0]! % items.length]!;
    const types = [1, 2, 3, 4].map(() =>
      pick(pick([matching, others, others, others, others]))
    );
    const transitions = ["#over", {}, { guard: () => false, target: "#over" }];
    const after = seatOf(types.map((type) => ({ [type]: pick(transitions) })));

    const { node, actor } = await alone(cluster, seatOf([]));
    await cluster.settle(actor.ask({ type: "hold" }));
    await cluster.stop(node);
    const deployed = await alone(cluster, after);
    await cluster.advance(40_000);

    const plain = createActor(after).start();
    plain.send({ type: "hold" });
    plain.send(expire);
    const { value } = await cluster.settle(deployed.actor.snapshot());
    assert.deepEqual(value, plain.stop().getSnapshot().value);
    assert.equal(
      await keptIn(cluster.store),
      types.some((type) => matching.includes(type)) ? 0 : 1,
    );
  });
});
