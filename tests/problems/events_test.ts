import assert from "node:assert/strict";
import { assign, createMachine, fromPromise } from "xstate";
import { type NodeEvent, problemsOf, startNode } from "rookery";
import { rowsMax } from "../../src/problems/table.ts";
import type { RunningNode } from "../../src/node.ts";
import { A, durable, hosting, order, pay, Scene } from "./scene.ts";
import { add, bug, onAdd } from "./traffic.ts";

function eventsOf(node: RunningNode): readonly NodeEvent[] {
  const events: NodeEvent[] = [];
  node.events.listen((event) => events.push(event));
  return events;
}

function changesIn(events: readonly NodeEvent[], kind: string): string[] {
  return events.flatMap((event) =>
    "problem" in event && event.problem.kind === kind
      ? [`${event.type} ${event.problem.severity}`]
      : []
  );
}

Deno.test("onEvent learns that a problem starts, becomes critical and ends, also on a node that falls idle", async () => {
  const s = new Scene(), events: NodeEvent[] = [], lines: string[] = [];
  const world = { ...s.sim.host(A), warn: (line: string) => lines.push(line) };
  const node = await s.sim.settle(
    startNode({ topologies: {} }, world, (event) => events.push(event)),
  );
  const neverAnswers = createMachine({
    on: {
      add: { actions: assign(({ event }) => ({ reply: Object(event).reply })) },
    },
  });
  node.spawn("printer", neverAnswers);
  assert.deepEqual(await problemsOf(node), []);
  s.often(() => node.actor("printer").ask(add));
  await s.pass(480);
  const changes = ["problem_started warning", "problem_changed critical"];
  assert.deepEqual(changesIn(events, "calls_unanswered"), changes);
  const [{ id, subject, sinceMs } = assert.fail()] = await problemsOf(node);
  assert.equal(subject, "calls to printer");

  await s.sim.advanceAsync(340_000);
  assert.deepEqual(changesIn(events, "calls_unanswered"), [
    ...changes,
    "problem_ended critical",
  ]);
  const own = events.filter((event) => "problem" in event);
  assert(
    own.every(({ problem }) =>
      problem.id === id && problem.sinceMs === sinceMs
    ),
  );
  assert.equal(own[0]!.atMs, sinceMs);
  assert.deepEqual([await problemsOf(node), lines], [[], []]);
});

Deno.test("a problem's event follows its cause, and only problemsOf has the stack", async () => {
  const s = new Scene(), desk = await s.desk("spawned", onAdd(bug));
  const { node } = s.members[0]!, events = eventsOf(node);
  await assert.rejects(s.sim.settle(desk.ask(add)));
  assert.match(
    events.map(({ type }) => type).join(),
    /^actor_crashed.*problem_started/,
  );
  assert.doesNotMatch(JSON.stringify(events), /at bug/);
  assert.match((await problemsOf(node))[0]!.stack![0]!, /at bug/);
});

Deno.test("a flood causes few events, and each problem that starts also ends", async () => {
  const s = new Scene(), node = await s.start(A, durable());
  const events = eventsOf(node);
  const idsOf = (type: string): number[] =>
    events.flatMap((it) =>
      it.type === type && "problem" in it ? [it.problem.id] : []
    ).sort();
  node.host("cart", onAdd(bug));
  const asked = Array.from(
    { length: 300 },
    (_, n) => node.actor("cart", `${n}`).ask(add),
  );
  await s.sim.settle(Promise.allSettled(asked));
  const listed = await s.sim.settle(problemsOf(node));
  assert.equal(listed.length, rowsMax);
  assert(listed.every(({ id }) => idsOf("problem_started").includes(id)));
  await s.sim.advanceAsync(340_000);
  assert(idsOf("problem_started").length <= 2 * rowsMax);
  assert.deepEqual(idsOf("problem_ended"), idsOf("problem_started"));
});

for (const kind of ["durable", "saved"] as const) {
  Deno.test(`parked ${kind} actors are reported with a number and an error, although nobody reads the table`, async () => {
    const s = new Scene(), node = await s.start(A, durable());
    const events = eventsOf(node);
    s.isBroken = true;
    node.host(
      "order",
      order(fromPromise(() => s.call("no bank"))),
      hosting[kind],
    );
    pay(node, 3);
    await s.sim.advanceAsync(1_500_000);
    assert.match(s.log.join("\n"), /actors order: parked 3 .*no bank/);
    assert.deepEqual(changesIn(events, "actors_parked"), [
      "problem_started critical",
    ]);
    s.isBroken = false;
    if (kind === "saved") pay(node, 3);
    else {
      for (const key of "012") {
        await s.sim.settle(node.actor("order", key).retry());
      }
    }
    await s.sim.advanceAsync(60_000);
    assert.equal(
      changesIn(events, "actors_parked")[1],
      "problem_ended critical",
    );
  });
}

Deno.test("problemsOf says what it expects", async () => {
  await assert.rejects(problemsOf(undefined as never), /result of startNode/);
});
