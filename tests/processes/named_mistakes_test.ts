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
  spawnChild,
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

Deno.test("spawn refuses a machine with names that it doesn't implement", async () => {
  await using all = new Replicas();
  const node: Node = await all.start();
  const machine = createMachine(
    { id: "till", entry: "gret", on: { pay: { guard: and([not("isPayd")]) } } },
    { actions: { greet() {} }, guards: { isPaid: () => true } },
  );
  const error = {
    name: "TypeError",
    message:
      'Cannot spawn a: till, entry: the action "gret" is not implemented. Add it to setup({ actions }); ' +
      'till, on pay: the guard "isPayd" is not implemented. Add it to setup({ guards })',
  };
  assert.throws(() => node.spawn("a", machine), error);
  assert.throws(() => node.supervisor("desk").spawn("a", machine), error);
  assert.throws(() => node.erlang.spawn("a", machine), error);
  const parent = createMachine(
    { invoke: { src: "machine" } },
    { actors: { machine } },
  );
  assert.throws(() => node.spawn("a", parent), error);
  assert.throws(
    () =>
      node.spawn(
        "a",
        createMachine({ on: { go: { actions: [undefined as never] } } }),
      ),
    /on go: the action "undefined" is not implemented/,
  );
});

Deno.test("spawn and host refuse a name whose implementation is undefined, or that a child lacks", async () => {
  await using all = new Replicas();
  const node: Node = await all.start();
  const child = createMachine({ id: "till", entry: "greet" });
  const inline = createMachine({ invoke: { src: child } });
  const named = createMachine(
    { invoke: { src: "child" } },
    { actors: { child } },
  );
  const error = /till, entry: the action "greet" is not implemented/;
  for (
    const machine of [
      child.provide({ actions: { greet: undefined } }),
      inline,
      named,
      createMachine({ invoke: [{ src: named }] }),
      createMachine({ entry: spawnChild(inline) }),
    ]
  ) {
    assert.throws(() => node.spawn("a", machine), error);
    assert.throws(() => node.host("a", machine), error);
    assert.throws(() => node.host("a", machine, { store: false }), error);
  }
  const provided = named.provide({
    actors: { child: child.provide({ actions: { greet() {} } }) },
  });
  node.spawn("a", provided);
  node.host("b", provided);
});

Deno.test("spawn accepts provided names, and what only a durable actor can't do", async () => {
  await using all = new Replicas();
  const node = await all.start();
  const machine = createMachine({
    entry: "greet",
    on: {
      up: { actions: sendParent({ type: "up" }), guard: stateIn("open") },
      always: { guard: null as never },
    },
  }).provide({ actions: { greet() {} } });
  assert.ok(node.spawn("machine", machine).send({ type: "other" }));
});
