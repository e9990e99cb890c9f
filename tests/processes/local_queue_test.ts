/** An event for a named actor of the same node finds that actor between two steps. */
import assert from "node:assert/strict";
import { type NodeEvent, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromCallback, sendTo } from "xstate";

async function setUp() {
  const sim = simulation({ seed: 1 }),
    events: NodeEvent[] = [],
    lines: string[] = [];
  const settings = { topologies: {}, warnings: false };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  node.events.subscribe((event) => void events.push(event));
  const log = createMachine({
    on: { line: { actions: ({ event }) => lines.push(event.text.trim()) } },
  });
  const stop = () => sim.settle(node.stop());
  return { sim, node, events, lines, log, [Symbol.asyncDispose]: stop };
}

function line(text?: string) {
  return { type: "line", text };
}

function doing(actions: () => void) {
  return createMachine({ on: { go: { actions } } });
}

Deno.test("the event of an entry action has arrived when spawn returns", async () => {
  await using world = await setUp();
  const { node, lines, log } = world;
  node.spawn(
    "job",
    createMachine({ entry: sendTo(node.spawn("log", log).ref, line("a")) }),
  );
  assert.deepEqual(lines, ["a"]);
});

Deno.test("an early event that crashes its actor doesn't fail spawn", async () => {
  await using world = await setUp();
  const { sim, node, lines, log } = world;
  const early = assert.rejects(node.actor("log").ask(line()), { code: "exit" });
  node.spawn("log", log);
  await sim.settle(Promise.all([early, node.actor("log").ask(line("a"))]));
  assert.deepEqual(lines, ["a"]);
});

Deno.test("an action can send to an actor, stop it, and use its name again", async () => {
  await using world = await setUp();
  const { sim, node, lines, log } = world, old = node.spawn("log", log);
  const manager = node.spawn(
    "manager",
    doing(() => {
      old.send(line("old"));
      old.stop();
      node.spawn("log", log).send(line("new"));
    }),
  );
  await sim.settle(manager.ask({ type: "go" }));
  assert.deepEqual(lines, ["old", "new"]);
});

Deno.test("last words arrive before a supervisor or the node stops", async () => {
  const { sim, node, lines, log } = await setUp();
  const team = node.supervisor("team"), teamLog = team.spawn("teamLog", log);
  node.spawn(
    "manager",
    doing(() => {
      teamLog.send(line("supervisor"));
      team.stop();
    }),
  ).send({ type: "go" });
  const nodeLog = node.spawn("log", log);
  const src = fromCallback(() => () => void nodeLog.send(line("node")));
  node.spawn("meter", createMachine({ invoke: { src } }));
  await sim.settle(node.stop());
  assert.deepEqual(lines, ["supervisor", "node"]);
});

Deno.test("what last words cause has arrived before the next actor stops", async () => {
  const { sim, node, lines, log } = await setUp();
  node.host("log", log, { store: false });
  const key = node.actor("log", "1"), sink = node.spawn("sink", log);
  await sim.settle(key.ask(line("start")));
  const writer = node.spawn(
    "writer",
    createMachine({
      on: {
        line: { actions: () => writer.send({ type: "flush" }) },
        flush: { actions: () => sink.send(line("flushed")) },
      },
    }),
  );
  const saying = (to: { send(event: { type: string }): unknown }) => {
    const src = fromCallback(() => () => void to.send(line("stopped")));
    return createMachine({ invoke: { src } });
  };
  node.spawn("first", saying(key)).stop();
  assert.deepEqual(lines, ["start", "stopped"]);
  node.spawn("second", saying(writer));
  await sim.settle(node.stop());
  assert.deepEqual(lines, ["start", "stopped", "flushed"]);
});

Deno.test("a batch of 3,000 events for an idle actor needs no timer", async () => {
  await using world = await setUp();
  const { node, lines, log } = world, worker = node.spawn("log", log);
  const split = () => {
    for (let n = 0; n < 3_000; n++) worker.send(line("job"));
  };
  await node.spawn("batch", doing(split)).ask({ type: "go" });
  await worker.ask(line("last"));
  assert.equal(lines.length, 3_001);
});

Deno.test("an ask from a cleanup isn't acknowledged by the actor that is being stopped", async () => {
  await using world = await setUp();
  const { sim, node } = world;
  let asked: Promise<unknown> | undefined;
  const src = fromCallback(() => () => {
    asked = assert.rejects(node.actor("job").ask({ type: "go" }), {
      name: "ActorError",
    });
  });
  node.spawn(
    "job",
    createMachine({ invoke: { src }, on: { go: { actions() {} } } }),
  ).stop();
  await sim.settle(asked!);
});

Deno.test("an event from a cleanup waits for the restart, although the cleanup also sends to an idle actor", async () => {
  await using world = await setUp();
  const { sim, node, lines, log } = world;
  let isFirst = true;
  const src = fromCallback(() => () => {
    if (!isFirst) return;
    isFirst = false;
    node.actor("job").send({ type: "go" });
    node.actor("log").send(line("cleanup"));
  });
  node.spawn("log", log);
  const go = { actions: () => lines.push("go") };
  node.spawn("job", createMachine({ invoke: { src }, on: { go } }));
  node.restart("actors/job");
  await sim.advanceAsync(1_000);
  assert.deepEqual(lines, ["cleanup", "go"]);
});

Deno.test("an actor's ask to itself waits for the end of its step, although that step stops another actor", async () => {
  await using world = await setUp();
  const { sim, node, log } = world;
  const other = node.spawn("log", log);
  let asked: Promise<unknown> | undefined;
  const askAndStop = () => {
    asked = node.actor("job").ask({ type: "mark" });
    other.stop();
  };
  node.spawn(
    "job",
    createMachine({
      context: { isMarked: false },
      on: {
        go: { actions: askAndStop },
        mark: { actions: assign({ isMarked: true }) },
      },
    }),
  ).send({ type: "go" });
  const { context } = Object(await sim.settle(asked!));
  assert.deepEqual(context, { isMarked: true });
});

Deno.test("a broadcast reaches each member on the sender's node", async () => {
  await using world = await setUp();
  const { node, lines, log } = world;
  for (const name of ["hall", "yard"]) {
    node.spawn(name, log, { groups: ["bells"] });
  }
  node.group("bells").broadcast(line("ring"));
  assert.deepEqual(lines, ["ring", "ring"]);
});

Deno.test("sending throws once 500,000 events wait", async () => {
  await using world = await setUp();
  const { node, events } = world;
  let sent = 0;
  node.spawn(
    "echo",
    doing(() => {
      for (; sent < 600_000; sent++) node.actor("echo").send({ type: "other" });
    }),
  ).send({ type: "go" });
  assert.equal(sent, 500_000);
  assert.match(JSON.stringify(events), /500000 events of this node wait/);
});
