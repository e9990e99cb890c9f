import assert from "node:assert/strict";
import { postpone } from "rookery";
import { MemoryStore } from "rookery/durable";
import { record } from "rookery/inspector";
import { type AnyStateMachine, forwardTo, sendTo } from "xstate";
import { readRecording } from "../../../src/inspector/page/timeline/recording_file.ts";
import { answer, log, machineOf, type Step } from "../../postpone/machines.ts";
import { Cluster, superuser } from "../recent/cluster.ts";
import { someOf } from "../../support/sim_scenario.ts";

const till = machineOf({
  initial: "busy",
  states: {
    busy: { on: { pay: postpone, free: "idle" } },
    idle: { on: { pay: { actions: log } } },
  },
});

const kinds = {
  keyed: { store: false as const },
  saved: { store: { everyMs: 100 } },
  durable: {},
};

for (const [kind, options] of Object.entries(kinds)) {
  for (const place of someOf(`places of a busy ${kind} key`, [
    "this node",
    "another node",
  ])) {
    Deno.test(`a viewer's event for a busy key waits its turn (${kind}, on ${place})`, async () => {
      await using cluster = new Cluster();
      const { sim } = cluster, durable = { store: new MemoryStore() };
      const first = await cluster.start({ durable });
      const host = place === "this node"
        ? first
        : await cluster.start({ durable });
      host.host("till", till, options);
      await sim.advanceAsync(2_000);
      const response = await cluster.request(superuser, "durable", {
        what: "send",
        id: "till/1",
        event: { type: "pay", n: 1 },
      });
      assert.deepEqual(await response.json(), { isPending: true });
      await sim.advanceAsync(180_000);
      const actor = host.actor("till", "1");
      await sim.settle(actor.ask({ type: "free" }));
      await sim.advanceAsync(1_000);
      assert.deepEqual((await sim.settle(actor.snapshot())).context.log, [1]);
    });
  }
}

const double = answer(({ event }) => 2 * event.n);
const byHand = ({ event }: Step): void => event.reply(2 * event.n);

function parentOf(actions: unknown, child: AnyStateMachine): AnyStateMachine {
  const invoke = { id: "child", src: "child" };
  return machineOf({ invoke, on: { double: { actions } } }, { child });
}

const doubler = machineOf({ on: { double: { actions: double } } });

const ways: Readonly<Record<string, AnyStateMachine>> = {
  "the action reply": doubler,
  "a custom action": machineOf({ on: { double: { actions: byHand } } }),
  "a child that gets the event": parentOf(forwardTo("child"), doubler),
  "a child that gets a copy": parentOf(
    sendTo("child", ({ event }: Step) => ({ ...event })),
    machineOf({ on: { double: { actions: byHand } } }),
  ),
  "a state that follows postpone": machineOf({
    initial: "cold",
    states: {
      cold: { on: { double: { ...postpone, target: "warming" } } },
      warming: { on: { double: postpone }, after: { 500: "warm" } },
      warm: { on: { double: { actions: double } } },
    },
  }),
};

/** Sends an event to the only named actor, as the form does. */
async function sendAsViewer(cluster: Cluster, event: object): Promise<unknown> {
  const listed = await cluster.request(superuser, "actors");
  const [{ rows: [{ id }] }] = await listed.json();
  const action = { action: "send", id, event };
  return await (await cluster.request(superuser, "actions", action)).json();
}

for (const [way, machine] of Object.entries(ways)) {
  Deno.test(`a viewer gets the answer that an ask gets from ${way}`, async () => {
    await using cluster = new Cluster();
    const node = await cluster.start({});
    node.spawn("desk", machine);
    const event = { type: "double", n: 2 };
    const outcome = await sendAsViewer(cluster, event);
    assert.equal(await cluster.sim.settle(node.actor("desk").ask(event)), 4);
    assert.deepEqual(outcome, { ok: true, reply: 4 });
  });
}

Deno.test("a viewer learns that an actor has refused its request", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start({});
  const refuse = answer(() => {
    throw new Error("Sold out");
  });
  node.spawn("desk", machineOf({ on: { buy: { actions: [log, refuse] } } }));
  const outcome = await sendAsViewer(cluster, { type: "buy", n: 1 });
  assert.match(JSON.stringify(outcome), /failed: Sold out/);
  const { context } = await cluster.sim.settle(node.actor("desk").snapshot());
  assert.deepEqual(context.log, []);
});

Deno.test("the payload of a request doesn't have its reply", async () => {
  await using cluster = new Cluster();
  const node = await cluster.start({});
  using recorder = record(node);
  node.spawn("desk", doubler);
  await cluster.sim.settle(node.actor("desk").ask({ type: "double", n: 1 }));
  await sendAsViewer(cluster, { type: "double", n: 2 });
  const read = readRecording(recorder.text());
  assert(read.ok);
  const steps = read.recording.history("actors/desk").steps
    .filter(({ type }) => type === "double");
  assert.deepEqual(steps.map(({ payload }) => payload), [{ n: 1 }, { n: 2 }]);
});
