/**
 * Mistakes in calls of `spawn` and `node.actor` are named where they happen.
 *
 * @module
 */
import assert from "node:assert/strict";
import { ActorError, type Node, startNode } from "rookery";
import { simulation } from "rookery/sim";
import {
  and,
  createMachine,
  fromTransition,
  not,
  sendParent,
  stateIn,
} from "xstate";
import { reasonOf } from "../../src/protocol/general/reason.ts";
import { pair } from "../support/typed_pair.ts";
import { Replicas } from "../durable/replicas.ts";

const counter = fromTransition((count: number) => count + 1, 0);

Deno.test("node.actor refuses an object that is no address, and the node stays connected", async () => {
  await using nodes = await pair();
  const { a, b, settle } = nodes;
  const harm: string[] = [];
  a.events.subscribe(({ type }) => {
    if (type === "actor_crashed" || type === "node_down") harm.push(type);
  });
  const spawned = a.spawn("counter", counter);
  const pid = a.erlang.spawn("process", counter).pid;
  const mistakes = [
    spawned.ref,
    spawned,
    a.actor("counter").ref,
    { name: "counter" },
    { node: b.name },
    { name: 5, node: b.name },
    { ...pid },
    undefined,
  ];
  for (const target of mistakes) {
    assert.throws(
      () => a.actor(target as never),
      /^TypeError: node\.actor takes a name/,
    );
  }
  for (const target of [pid, { name: "counter", node: a.name }]) {
    await settle(b.actor(target).ask({ type: "add" }));
  }
  assert.equal((await settle(spawned.snapshot())).context, 1);
  assert.equal(
    (await settle(b.actor(pid).snapshot()) as { context: number }).context,
    1,
  );
  assert.deepEqual(harm, []);
});

Deno.test("a hosted type may be called user, also for another node", async () => {
  await using nodes = await pair();
  const { a, b, settle } = nodes;
  const machine = createMachine({ initial: "known", states: { known: {} } });
  a.host("user", machine, { store: false });
  const user = await settle(b.actor("user", "ann").snapshot());
  assert.equal((user as { value: string }).value, "known");
  assert.throws(() => a.spawn("net_kernel", counter), { code: "taken" });
});

Deno.test("spawn during its supervisor's backoff has the crash as its cause, and a taken name comes first", async () => {
  const sim = simulation({ seed: 1 });
  const settings = { topologies: {}, warnings: false };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  let isDown = true;
  const connect = (): void => assert.ok(!isDown, "The database is down");
  const desk = node.supervisor("desk", { strategy: "rest_for_one" });
  desk.spawn(
    "database",
    createMachine({ after: { 50: { actions: connect } } }),
  );
  desk.spawn("first", counter);
  await sim.advanceAsync(25_000);

  assert.throws(() => desk.spawn("first", counter), { code: "taken" });
  assert.throws(() => desk.spawn("second", counter), (error) => {
    assert.ok(error instanceof ActorError);
    assert.equal(error.code, "noproc");
    assert.match(
      reasonOf(error),
      /waits for its restart.*The database is down/s,
    );
    return true;
  });
  isDown = false;
  await sim.advanceAsync(60_000);
  await sim.settle(desk.spawn("second", counter).ask({ type: "add" }));
  await sim.settle(node.stop());
});

/** Runs `spawn`, and returns the warnings that it has caused. */
async function warningsOf(spawn: (node: Node) => void): Promise<string[]> {
  await using all = new Replicas();
  const node = await all.start();
  spawn(node);
  await all.sim.advanceAsync(120_000);
  assert.ok(node.health().isReady);
  // Alerts page only for critical problems, and advice never becomes one.
  for (const event of all.events) {
    if ("problem" in event) assert.equal(event.problem.kind, "advice");
  }
  return all.events.flatMap((event) =>
    event.type === "distribution_warning" && event.reason === "not_implemented"
      ? [event.message]
      : []
  );
}

Deno.test("spawn warns once of each misspelt name, and starts the actor", async () => {
  const machineOf = (id: string) =>
    createMachine({
      id,
      entry: "gret",
      exit: { type: "gret" },
      on: { pay: { guard: and([not("isPayd")]) } },
    }, { actions: { greet() {} }, guards: { isPaid: () => true } });
  const warnings = await warningsOf((node) => {
    for (const id of ["a", "b", "c"]) {
      assert.ok(node.spawn(id, machineOf(id)).send({ type: "other" }));
    }
    node.supervisor("desk").spawn("d", createMachine({ exit: "leave" }));
    node.erlang.spawn("e", createMachine({ exit: "quit" }));
  });
  assert.deepEqual(warnings.slice(0, 2), [
    'The machine of a has a mistake in a, entry: the action "gret" is not implemented. Add it to setup({ actions })',
    'The machine of a has a mistake in a, on pay: the guard "isPayd" is not implemented. Add it to setup({ guards })',
  ]);
  assert.deepEqual(warnings.slice(2).map((text) => text.split('"')[1]), [
    "leave",
    "quit",
  ]);
});

Deno.test("spawn doesn't warn of provided names, or of what only a durable actor can't do", async () => {
  const machine = createMachine({
    entry: "greet",
    on: {
      up: { actions: sendParent({ type: "up" }), guard: stateIn("open") },
      always: { guard: null as never },
    },
  }).provide({ actions: { greet() {} } });
  const warnings = await warningsOf((node) => {
    node.spawn("machine", machine);
    node.spawn("reducer", counter);
  });
  assert.deepEqual(warnings, []);
});

Deno.test("an undefined action is named, and doesn't make spawn throw", async () => {
  const machine = createMachine({
    on: { go: { actions: [undefined as never] } },
  });
  const [warning] = await warningsOf((node) => node.spawn("it", machine));
  assert.match(warning!, /on go: the action "undefined" is not implemented/);
});
