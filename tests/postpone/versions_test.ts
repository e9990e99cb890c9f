/** A new version of a machine takes the events that waited for the one before. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import * as v from "valibot";
import type { AnyStateMachine } from "xstate";
import { type Cluster, movingKinds, outcomeOf, testKinds } from "./cluster.ts";
import { change, logAndAnswer, logs, machineOf, patient } from "./machines.ts";
import { migrating, unchanged } from "../support/migrations.ts";

const pay = { actions: logAndAnswer };

/** `audited` is what the first state does with `pay`. */
function till(
  version: string,
  audited: unknown,
  open: unknown = pay,
): AnyStateMachine {
  return machineOf({
    version,
    initial: "audited",
    states: {
      audited: { on: { pay: audited, resume: "open" } },
      open: { on: { pay: open } },
    },
  });
}

/** Lets the send 1 and the asks 2 and 3 wait for version 1, and then replaces its host. */
async function deploy(
  cluster: Cluster,
  next: AnyStateMachine,
  options: object = {},
) {
  const { host, actor } = await cluster.run(till("1", postpone));
  actor.send({ type: "pay", n: 1 });
  const asks = [2, 3].map((n) =>
    outcomeOf(actor.ask({ type: "pay", n }, patient))
  );
  await cluster.advance(100);
  const node = await cluster.start();
  await cluster.meet();
  cluster.host(node, next, options);
  await cluster.advance(100);
  await cluster.stop(host);
  return { actor, asks };
}

const migrations = {
  "with migrate": { migrate: unchanged },
  "without migrate": {},
};

for (const [how, options] of Object.entries(migrations)) {
  testKinds(
    movingKinds,
    `a version without postpone takes the waiting events by itself, ${how}`,
    async (cluster) => {
      const { actor, asks } = await deploy(cluster, till("1.1", pay), options);
      assert.deepEqual(await cluster.outcomes(asks), [2, 3]);
      assert.equal(await cluster.settle(actor.ask({ type: "pay", n: 4 })), 4);
      assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2, 3, 4]);
      assert.deepEqual(cluster.dropped, []);
    },
  );
}

testKinds(
  movingKinds,
  "a version that ignores the waiting events rejects their asks with unhandled",
  async (cluster) => {
    const { actor, asks } = await deploy(cluster, till("1.1", undefined));
    assert.deepEqual(await cluster.outcomes(asks), ["unhandled", "unhandled"]);
    assert.equal(
      (await cluster.settle(actor.ask({ type: "resume" }))).value,
      "open",
    );
  },
);

testKinds(
  movingKinds,
  "waiting events outlast a migrate that builds a new state, and keep their fields",
  async (cluster) => {
    const migrate = migrating(({ value, context, children }) => ({
      value,
      context: { entries: context.log },
      children,
      timers: [],
    }));
    const enter = change(({ context, event }) => ({
      entries: [...context.entries, event.n],
    }));
    const { actor, asks } = await deploy(
      cluster,
      till("1.1", postpone, { actions: enter }),
      { migrate },
    );
    actor.send({ type: "resume" });
    await cluster.outcomes(asks);
    assert.deepEqual(await cluster.contextOf(actor), { entries: [1, 2, 3] });
  },
);

for (const [what, audited] of [["has", postpone], ["lacks", pay]] as const) {
  testKinds(
    movingKinds,
    `the accepts of a version that ${what} postpone refuses waiting events that don't match`,
    async (cluster) => {
      const accepts = v.object({
        type: v.string(),
        n: v.pipe(v.number(), v.minValue(3)),
      });
      const { actor, asks } = await deploy(cluster, till("1.1", audited), {
        accepts,
      });
      actor.send({ type: "resume", n: 9 });
      assert.deepEqual(await cluster.outcomes(asks), ["TypeError", 3]);
      await cluster.advance(2_000);
      assert.deepEqual((await cluster.contextOf(actor)).log, [3]);
      // The ask may be reported too, since its caller may not have reached the new host yet.
      assert.match(cluster.dropped[0]!, /received 1$/);
      assert(cluster.dropped.length <= 2);
    },
  );
}

testKinds(
  movingKinds,
  "with replace, the new machine takes the waiting events",
  async (cluster) => {
    const { host, actor } = await cluster.run(till("1", postpone));
    actor.send({ type: "pay", n: 1 });
    await cluster.advance(100);
    const tenfold = { actions: logs(({ event }) => event.n * 10) };
    cluster.host(host, till("1", tenfold), { replace: true });
    await cluster.advance(1_000);
    actor.send({ type: "pay", n: 2 });
    assert.deepEqual((await cluster.contextOf(actor)).log, [10, 20]);
  },
);
