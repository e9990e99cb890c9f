import assert from "node:assert/strict";
import { reply } from "rookery";
import { createMachine, fromCallback, fromPromise } from "xstate";
import { Fleet } from "./fleet.ts";
import { migrating } from "../support/migrations.ts";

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
  return createMachine(
    {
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
    },
    { actors: { slow, listen } },
  );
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
    migrate: migrating(({ children: { slow: _, ...children }, ...stored }) => ({
      ...stored,
      children,
      value: "over",
    })),
  });
  await fleet.pass(10);
  assert.deepEqual(log, ["stop old", "start new", "abort old"]);
});

/** Replicas whose jobs never end. */
async function limited(count: number) {
  const fleet = new Fleet(), nodes = await fleet.several(count);
  let started = 0, keys = 0;
  const run = fromPromise(() => new Promise(() => void started++));
  const machine = createMachine(
    { invoke: { src: "run" } },
    { actors: { run } },
  );
  const replace = (at: number, concurrency: number | undefined): void => {
    const work = concurrency ? { run: { concurrency } } : {};
    nodes[at]!.node.host("slow", machine, { replace: true, work });
  };
  /** Creates jobs, and resolves to the number of all that have started. By default, those that wait leave the memory. */
  const create = async (jobs: number, waitMs = 70_000): Promise<number> => {
    for (let job = 0; job < jobs; job++) {
      await fleet.sim.settle(nodes[0].node.actor("slow", `${keys++}`).create());
    }
    await fleet.pass(waitMs);
    return started;
  };
  return { replace, create };
}

Deno.test("a replacement adds a limit, changes it, and removes it", async () => {
  const { replace, create } = await limited(1);
  replace(0, 1);
  replace(0, undefined);
  assert.equal(await create(0), 0);
  replace(0, 1);
  replace(0, 2);
  assert.equal(await create(6), 2);
  replace(0, 4);
  assert.equal(await create(0), 4);
  replace(0, undefined);
  assert.equal(await create(0), 6);
});

Deno.test("a lower limit applies at once, although places are reserved", async () => {
  const { replace, create } = await limited(1);
  replace(0, 100);
  assert.equal(await create(1, 500), 1);
  replace(0, 2);
  assert.equal(await create(5), 2);
});

Deno.test("work waits for a limit until the last replica has removed it", async () => {
  const { replace, create } = await limited(2);
  for (const at of [0, 1]) replace(at, 2);
  assert.equal(await create(6), 2);
  replace(0, undefined);
  assert.equal(await create(0), 2);
  replace(1, undefined);
  assert.equal(await create(0), 6);
});
