/**
 * Handlers together with the options of `host`, and as the child of a statechart.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, reply } from "rookery";
import { logOf } from "rookery/durable";
import { assign, createMachine, forwardTo } from "xstate";
import { type Cluster, kinds, name, testKinds } from "../postpone/cluster.ts";
import { alone, shown } from "./cases.ts";
import { migrating } from "../support/migrations.ts";

testKinds(
  ["durable"],
  "perKey and priority get the event of a handler as their input",
  async (cluster) => {
    const started: string[] = [];
    const machine = fromHandlers({
      context: {},
      work: {
        async pay(_, { label }: { label: string; tenant: string }) {
          started.push(label);
          await cluster.sleep(1_000);
        },
      },
    });
    const node = await cluster.start({ topologies: {} });
    node.host(name, machine, {
      work: {
        pay: {
          perKey: { key: ({ input }) => input.tenant, concurrency: 1 },
          priority: ({ input }) => input.label === "urgent" ? 1 : 0,
        },
      },
    });
    const jobs = { first: "a", late: "a", urgent: "a", other: "b" };
    for (const [label, tenant] of Object.entries(jobs)) {
      cluster.actorAt(node, label).send({ type: "pay", label, tenant });
      await cluster.advance(100);
    }
    await cluster.advance(5_000);
    assert.deepEqual(started, ["first", "other", "urgent", "late"]);
  },
);

testKinds(
  ["durable"],
  "a follower of a log learns that the handler which pipes it has thrown or refused",
  async (cluster) => {
    async function* tokens(end: string) {
      yield "Once";
      await cluster.sleep(100);
      if (end === "throw") throw new Error("The stream broke");
    }
    const machine = fromHandlers({
      context: {},
      work: {
        async think({ self, refuse }, { end }: { end: string }) {
          await logOf(self, "answer").pipe(tokens(end));
          if (end === "refuse") return refuse("unsafe");
        },
      },
    });
    const logs = { answer: { pipedBy: "think" } };
    const { node, actor } = await alone(cluster, machine, { logs });
    const log = (node.actor(name, "1") as any).log("answer");
    const ends: unknown[] = [];
    for (const end of ["throw", "refuse", "return"]) {
      actor.ask({ type: "think", end });
      await cluster.advance(10);
      const followed = Array.fromAsync(log.follow({ untilEnd: true }));
      ends.push(
        ...await cluster.outcomes([followed.then(({ length }) => length)]),
      );
    }
    assert.deepEqual(ends, ["failed", "failed", 1]);
  },
);

testKinds(
  ["keyed", "saved", "durable"],
  "work that runs while its machine is replaced doesn't undo the migration",
  async (cluster) => {
    let charges = 0;
    const machineOf = (version: string, field: string) =>
      fromHandlers({
        version,
        context: { [field]: 5 },
        work: {
          async pay({ context, step }) {
            await step("charge", () => ++charges);
            await step("wait", () => cluster.sleep(1_000));
            context[field]! *= 2;
          },
        },
      });
    const { node, actor } = await alone(cluster, machineOf("1", "euros"));
    await cluster.meet();
    const paid = actor.ask({ type: "pay" });
    await cluster.advance(500);
    cluster.host(node, machineOf("2", "cents"), {
      replace: true,
      migrate: migrating((stored: any) => ({
        ...stored,
        context: { cents: stored.context.euros * 100 },
      })),
    });
    await cluster.settle(paid);
    await cluster.advance(2_000);
    assert.deepEqual(await cluster.contextOf(actor), { cents: 1_000 });
    assert.equal(charges, 1);
  },
);

function parentOf(child: any) {
  return createMachine(
    {
      initial: "open",
      states: {
        open: {
          invoke: { id: "child", src: "child", onError: {} },
          on: {
            get: { actions: forwardTo("child") },
            close: "closed",
            fail: { actions: assign(fail) },
          },
        },
        closed: {},
      },
    },
    { actors: { child } },
  );
}

function fail(): never {
  throw new Error("A bug");
}

function slowChild(cluster: Cluster) {
  const get = () => cluster.sleep(1_000).then(() => "answer");
  return fromHandlers({ context: {}, work: { get } });
}

testKinds(
  kinds,
  "callers learn at once that the child whose work would answer them was stopped",
  async (cluster) => {
    const { actor } = await alone(cluster, parentOf(slowChild(cluster)));
    await cluster.meet();
    const asks = [actor.ask({ type: "get" }), actor.ask({ type: "get" })];
    await cluster.advance(100);
    actor.send({ type: "close" });
    assert.deepEqual(await cluster.outcomes(asks), [
      "unanswered",
      "unanswered",
    ]);
  },
);

testKinds(
  ["saved", "durable"],
  "a child's work still answers if a step of its parent is undone meanwhile",
  async (cluster) => {
    const { actor } = await alone(cluster, parentOf(slowChild(cluster)));
    await cluster.meet();
    const asked = shown(actor.ask({ type: "get" }));
    await cluster.advance(100);
    await cluster.outcomes([actor.ask({ type: "fail" })]);
    assert.equal(await cluster.settle(asked), "answer");
  },
);

const takings = {
  replied: reply((() => 1) as never),
  "kept the reply": assign(({ event }: any) => ({ caller: event.reply })),
};

for (const [taking, action] of Object.entries(takings)) {
  testKinds(
    kinds,
    `a caller learns at once that a child has ${taking}, and then crashed`,
    async (cluster) => {
      const actions: any = [action, assign(fail)];
      const child = createMachine({ on: { get: { actions } } });
      const { actor } = await alone(cluster, parentOf(child));
      assert.deepEqual(await cluster.outcomes([actor.ask({ type: "get" })]), [
        "unanswered",
      ]);
    },
  );
}

testKinds(
  ["named", "keyed", "saved"],
  "a parent still answers from a closure if a child crashes on the same event",
  async (cluster) => {
    const child = createMachine({ on: { get: { actions: assign(fail) } } });
    const answerLater = ({ event: { reply } }: any) =>
      void cluster.sleep(100).then(() => reply("answer"));
    const parent = createMachine(
      {
        invoke: { id: "child", src: "child", onError: {} },
        on: { get: { actions: [answerLater, forwardTo("child")] } },
      },
      { actors: { child } },
    );
    const { actor } = await alone(cluster, parent);
    assert.deepEqual(await cluster.outcomes([actor.ask({ type: "get" })]), [
      "answer",
    ]);
  },
);
