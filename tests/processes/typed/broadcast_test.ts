import assert from "node:assert/strict";
import { fromTransition } from "xstate";
import { type Node, startNode, waitForMembers, waitForNodes } from "rookery";
import { freePort } from "../../support/free_port.ts";
import { eventsOf } from "../../support/sim_distribution.ts";
import { pair } from "../../support/typed_pair.ts";

/** Spawns members that note `name:n` for each event, and then spoil it. */
function members(node: Node, names: readonly string[], got: string[] = []) {
  const handles = names.map((name) =>
    node.spawn(
      name,
      fromTransition(
        (_, event: { type: string; list?: unknown[] }): undefined => {
          if (event.list) got.push(`${name}:${event.list.pop()}`);
        },
        undefined,
      ),
      { groups: ["room"] },
    )
  );
  return { got, handles };
}

const mandatory = true;

const numbered = (count: number) =>
  Array.from({ length: count }, (_, at) => `m${at}`);

const bytesOut = (node: Node) => node.nodes()[0]!.bytesOut;

Deno.test("a broadcast crosses the network once, and each member gets a copy of its own, in order", async () => {
  await using nodes = await pair();
  const { a, b, pass } = nodes;
  const { got } = members(a, numbered(200));
  members(b, ["here"], got);
  await pass(100);
  const before = bytesOut(b), text = "x".repeat(10_000);
  b.actor("m199").send({ type: "say", list: [0] });
  assert(b.group("room").broadcast({ type: "say", list: [1n], text }));
  b.actor("m0").send({ type: "say", list: [2] });
  await pass(100);
  assert.deepEqual(got, [
    "here:1",
    "m199:0",
    ...numbered(200).map((name) => `${name}:1`),
    "m0:2",
  ]);
  assert(bytesOut(b) - before < 10_500, `${bytesOut(b) - before} bytes`);
});

Deno.test("a broadcast reaches each of several members on the sender's own node", async () => {
  await using nodes = await pair();
  const { got } = members(nodes.a, numbered(3));
  assert(nodes.a.group("room").broadcast({ type: "say", list: [1] }));
  await nodes.pass(100);
  assert.deepEqual(got, ["m0:1", "m1:1", "m2:1"]);
});

Deno.test("a broadcast reaches the members that its sender knew, also on a node that stops", async () => {
  await using nodes = await pair();
  const { a, b, pass, cluster } = nodes;
  const { got, handles } = members(a, ["gone", "old", "older"]);
  await pass(100);
  assert(b.group("room").broadcast({ type: "say", list: [1] }, { mandatory }));
  handles[0]!.stop();
  members(a, ["new"], got);
  await pass(100);
  assert.deepEqual(got.splice(0), ["old:1", "older:1"]);
  assert.deepEqual(
    eventsOf(cluster.members[0], "message_dropped")
      .map(({ to, event, reason, count }) => [to, event, reason, count]),
    [["group room", "say", "noproc", 1]],
  );
  assert(b.group("room").broadcast({ type: "say", list: [2] }, { mandatory }));
  await nodes.settle(a.stop());
  assert.deepEqual(got, ["old:2", "older:2", "new:2"]);
  await pass(100);
  assert.throws(
    () => b.group("room").broadcast({ type: "say" }, { mandatory }),
    { code: "noproc", message: "The group room has no members" },
  );
  assert.equal(b.group("room").broadcast({ type: "say" }), true);
});

/** Broadcasts in one go. Returns how many came before the first pause. */
function flood(node: Node): number {
  const event = { type: "say", text: "x".repeat(20_000) };
  let free = 0;
  while (free < 5_000 && node.group("room").broadcast(event)) free++;
  return free;
}

Deno.test("the simulation asks for a pause where real sockets do, and drops broadcasts beyond the group's share", async () => {
  await using nodes = await pair();
  members(nodes.a, numbered(2));
  await nodes.pass(100);
  nodes.cluster.sim.network.partition([["10.0.0.1"]]);
  const simulated = flood(nodes.b);
  assert.equal(simulated, 209);
  const room = nodes.b.group("room"), event = { type: "say", text: "" };
  for (let n = 0; n < 65_536; n++) room.broadcast(event, { mandatory });
  assert.throws(() => room.broadcast(event, { mandatory }), { code: "busy" });
  assert.equal(room.broadcast(event), false);
  await nodes.pass(5_000);
  assert.equal(
    eventsOf(nodes.cluster.members[1], "message_dropped")
      .filter(({ reason }) => reason === "busy")
      .reduce((sum, { count }) => sum + count, 0),
    4,
  );

  const start = (name: string, epmd_port: number) =>
    startNode({
      name: `${name}@127.0.0.1`,
      topologies: {},
      warnings: false,
      distribution: { cookie: "monster", epmd_port },
    });
  const port = await freePort();
  await using a = await start("a", port);
  await using b = await start("b", port);
  members(a, numbered(2));
  await b.connect(a.name);
  await waitForMembers(b.group("room"), 2, { timeoutMs: 30_000 });
  assert.deepEqual(flood(b), simulated);
});

Deno.test("a program waits for members and for nodes, until a time, a signal or the node's stop", async () => {
  await using nodes = await pair();
  const { a, b, settle, failure, pass } = nodes;
  const one = waitForMembers(b.group("room")),
    two = waitForMembers(b.group("room"), 2);
  await pass(60_000);
  members(a, ["ann"]);
  assert.deepEqual((await settle(one)).map(({ name }) => name), ["ann"]);
  const late = await failure(
    waitForMembers(b.group("room"), 2, { timeoutMs: 300 }),
  );
  assert.deepEqual(
    [late.code, late.message],
    ["timeout", "Waited 300 ms for 2 members in the group room, and found 1"],
  );
  members(b, ["bob"]);
  assert.deepEqual((await settle(two)).map(({ name }) => name), ["ann", "bob"]);

  await waitForNodes(b, 2);
  await b.disconnect(a.name);
  assert.equal(b.nodes().length, 0);
  await settle(waitForNodes(b, 2));
  assert.equal(b.nodes().length, 1);
  const stop = new AbortController();
  const aborted = waitForNodes(b, 3, { signal: stop.signal });
  stop.abort(new Error("enough"));
  await assert.rejects(aborted, /enough/);
  await assert.rejects(waitForNodes(b, 3, { signal: stop.signal }), /enough/);
  for (const count of [-1, 1.5, NaN]) {
    await assert.rejects(waitForNodes(b, count), RangeError);
  }
  await assert.rejects(waitForNodes(b, 3, { timeoutMs: NaN }), RangeError);

  const open = [
    waitForNodes(b, 3),
    waitForNodes(b, 3, { timeoutMs: 60_000 }),
    waitForMembers(b.group("room"), 9),
  ].map((wait) => assert.rejects(wait, { code: "stopped" }));
  await settle(b.stop());
  await Promise.all(open);
  await assert.rejects(waitForNodes(b, 1), { code: "stopped" });
  assert.throws(
    () => b.group("none").broadcast({ type: "say" }, { mandatory }),
    { code: "stopped" },
  );
  await assert.rejects(
    waitForMembers({ members: [] }),
    /must be the result of node.group/,
  );
});

for (
  const [how, fail] of Object.entries({
    "replies with an error": (reply: (answer: unknown) => void) =>
      reply(Promise.reject(new Error("full"))),
    crashes() {
      throw new Error("full");
    },
  })
) {
  Deno.test(`a member that ${how} at once gets less than its share, and all of it once it works`, async () => {
    await using nodes = await pair();
    const { a, b, settle, pass, cluster: { sim } } = nodes;
    let isBroken = true;
    const taken: Record<string, number> = {};
    for (const name of ["bad", "good1", "good2"]) {
      a.spawn(
        name,
        // deno-lint-ignore no-explicit-any
        fromTransition((_, { reply }: any): undefined => {
          if (!reply) return;
          taken[name] = (taken[name] ?? 0) + 1;
          if (name === "bad" && isBroken) fail(reply);
          else sim.clock.setTimeout(() => reply(name), 100);
        }, undefined),
        { groups: ["jobs"], intensity: { restarts: 1_000, withinMs: 1 } },
      );
    }
    await pass(100);
    const work = async () => {
      for (let left = 50; left > 0; left--) {
        await b.group("jobs").ask({ type: "job" }).catch(() => {});
      }
    };
    const round = () => settle(Promise.all(Array.from({ length: 6 }, work)));
    await round();
    assert(taken.bad! >= 5 && taken.bad! <= 20, JSON.stringify(taken));
    isBroken = false;
    taken.bad = 0;
    await round();
    assert(taken.bad >= 85 && taken.bad <= 110, JSON.stringify(taken));
  });
}
