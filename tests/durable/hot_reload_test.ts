import assert from "node:assert/strict";
import { reply } from "rookery";
import { createMachine, fromCallback, fromPromise } from "xstate";
import { Fleet } from "./fleet.ts";

function machineOf(name: string, log: string[], waits = "waiting") {
  const slow = fromPromise(({ signal }) => {
    log.push(`promise ${name}`);
    signal.onabort = () => log.push(`abort ${name}`);
    return gate.promise;
  });
  const listen = fromCallback(() => {
    log.push(`start ${name}`);
    return () => log.push(`stop ${name}`);
  });
  return createMachine({
    id: "hot",
    invoke: { src: "listen" },
    on: { who: { actions: reply(() => name as never) } },
    initial: waits,
    states: {
      [waits]: {
        invoke: {
          id: "slow",
          src: "slow",
          onDone: { target: "over", actions: () => log.push(`done ${name}`) },
        },
      },
      over: {},
    },
  }, { actors: { slow, listen } });
}

let gate = Promise.withResolvers<void>();

async function running() {
  gate = Promise.withResolvers();
  const fleet = new Fleet(), log: string[] = [];
  const { node } = await fleet.start();
  node.host("hot", machineOf("old", log), { replace: true });
  const who = () =>
    fleet.sim.settle(node.actor("hot", "1").ask({ type: "who" }));
  assert.equal(await who(), "old");
  log.length = 0;
  return { fleet, node, log, who };
}

Deno.test("a replaced machine takes over: callbacks start again, and promises finish", async () => {
  const { fleet, node, log, who } = await running();
  assert.throws(() => node.host("hot", machineOf("new", log)), {
    code: "taken",
  });
  node.host("hot", machineOf("new", log), { replace: true });
  await fleet.pass(10);
  gate.resolve();
  assert.equal(await who(), "new");
  assert.deepEqual(log, ["stop old", "start new", "done new"]);
});

Deno.test("a replacement that doesn't fit damages nothing, and the next one mends it at once", async () => {
  const { fleet, node, log, who } = await running();
  node.host("hot", machineOf("bad", log, "renamed"), { replace: true });
  await assert.rejects(who(), /doesn't fit its machine/);
  assert.equal((await fleet.store.load("hot/1"))!.head!.holder, null);
  log.length = 0;
  node.host("hot", machineOf("new", log), { replace: true });
  await fleet.pass(10);
  assert.deepEqual(log.toSorted(), ["promise new", "start new"]);
});

Deno.test("a replacement runs migrate, and aborts the work that it removes", async () => {
  const { fleet, node, log } = await running();
  node.host("hot", machineOf("new", log, "renamed"), {
    replace: true,
    migrate: ({ children: { slow: _, ...children }, ...stored }) => ({
      ...stored,
      children,
      value: "over",
    }),
  });
  await fleet.pass(10);
  assert.deepEqual(log, ["stop old", "start new", "abort old"]);
});
