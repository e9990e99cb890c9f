/** A sender that pauses when `send` returns false loses no event to the limits of an actor on its own node. */
import assert from "node:assert/strict";
import { SeededRandom } from "rookery/sim";
import { kinds, name, testKinds, upTo } from "./cluster.ts";
import { machineOf, shop } from "./machines.ts";

for (const [seed, postponedMax] of [1, 2, 7, 40, undefined].entries()) {
  testKinds(
    kinds,
    `send returns false before postponedMax drops an event, with a limit of ${postponedMax}`,
    async (cluster) => {
      const random = new SeededRandom(seed), max = postponedMax ?? 1_000;
      const host = await cluster.startHost(shop(), { postponedMax });
      const actor = cluster.actorAt(host);
      let sent = 0;
      while (actor.send({ type: "buy", n: ++sent })) {
        assert.ok(sent < max, "send still returns true");
        if (random.next() < 4 / max) await cluster.advance(random.next() * 50);
      }
      assert.equal(sent, Math.ceil(max / 2));
      await cluster.settle(actor.ask({ type: "open" }));
      await cluster.advance(2_000);
      assert.deepEqual((await cluster.contextOf(actor)).log, upTo(sent));
      assert.deepEqual(cluster.dropped, []);
      if (max > 2) assert.ok(actor.send({ type: "ping" }), "the pause is over");
    },
  );
}

testKinds(
  kinds,
  "postponedMax slows down no sender of a machine that never postpones",
  async (cluster) => {
    const machine = machineOf({ on: { buy: {} } });
    const host = await cluster.startHost(machine, { postponedMax: 2 });
    const actor = cluster.actorAt(host);
    assert.ok(upTo(10).every(() => actor.send({ type: "buy" })));
  },
);

testKinds(
  ["named"],
  "the send and the broadcast of a group return false for a member that is half full",
  async (cluster) => {
    const options = { postponedMax: 4, groups: ["shops"] };
    const group = (await cluster.startHost(shop(), options)).group("shops");
    const buy = { type: "buy" };
    assert.deepEqual(
      [group.broadcast(buy), group.send(buy), group.broadcast(buy)],
      [true, false, false],
    );
  },
);

testKinds(
  ["keyed"],
  "send returns false for a new key before keysMax drops an event, and true for a key that runs",
  async (cluster) => {
    const machine = machineOf({ on: { buy: {} } });
    const host = await cluster.startHost(machine, { keysMax: 10 });
    const send = (key: number) =>
      host.actor(name, `${key}`).send({ type: "buy" });
    assert.deepEqual(upTo(11).map(send), upTo(11).map((key) => key < 8));
    assert.ok(send(1));
    await cluster.advance(2_000);
    assert.equal(cluster.dropped.length, 1);
  },
);

testKinds(
  ["keyed"],
  "an event that another node drops at keysMax is reported",
  async (cluster) => {
    const machine = machineOf({ on: { buy: {} } });
    const { caller } = await cluster.run(machine, { keysMax: 2 });
    for (const key of upTo(5)) {
      cluster.actorAt(caller, `${key}`).send({ type: "buy" });
    }
    await cluster.advance(2_000);
    assert.equal(cluster.dropped.length, 3);
  },
);
