import assert from "node:assert/strict";
import { fromTransition } from "xstate";
import {
  type ActorEvent,
  ActorExit,
  type LocalActor,
} from "../../src/api/erlang.ts";
import { ActorError } from "../../mod.ts";
import { forEachSeed } from "../../src/sim/mod.ts";
import { atom, format, type Pid, type Term } from "../../src/wire/etf/mod.ts";
import { type Cluster, cluster, type Member } from "../support/sim_cluster.ts";
import {
  configuredOnly,
  connecting,
  isMesh,
} from "../support/sim_distribution.ts";
import { isFullRun } from "../support/sim_scenario.ts";

type Own = { type: "boom"; error: Error };

/** Answers calls, and keeps all other events. */
const keeper = fromTransition(
  (received: readonly string[], event: ActorEvent | Own) => {
    switch (event.type) {
      case "boom":
        throw event.error;
      case "call":
        event.reply(event.request);
        return received;
      case "cast":
        return [...received, `cast ${format(event.request)}`];
      case "info":
        return [...received, `info ${format(event.message)}`];
      default:
        return [...received, `${event.type} ${format(event.reason)}`];
    }
  },
  [],
);

function receivedBy(actor: LocalActor): readonly string[] {
  return (actor.snapshot() as { context: readonly string[] }).context;
}

/** Advances time until `work` has settled. */
async function ended<Value>({ sim }: Cluster, work: Promise<Value>) {
  let is: { value?: Value; error?: unknown } | undefined;
  work.then((value) => is = { value }, (error) => is = { error });
  for (let left = 2_000; !is; left--) {
    assert.ok(left > 0, "it doesn't settle");
    sim.advance(10);
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
  if ("error" in is) throw is.error;
  return is.value as Value;
}

async function codeOf(cluster: Cluster, work: Promise<unknown>) {
  try {
    await ended(cluster, work);
    return "nothing";
  } catch (error) {
    assert.ok(error instanceof ActorError, String(error));
    return error.code;
  }
}

async function mesh(count: number, seed: number): Promise<Cluster> {
  const joined = await cluster(count, { seed }, connecting());
  assert.ok(joined.sim.runUntil(() => isMesh(joined), 20_000), "no mesh");
  return joined;
}

Deno.test("actors can call, cast to, monitor and link actors of another node", async () => {
  await forEachSeed(isFullRun ? 10 : 3, async (seed) => {
    await using joined = await mesh(2, seed);
    const [a, b] = joined.members;
    const near = a.node.erlang.spawn("near", keeper, { trapExit: true });
    const far = b.node.erlang.spawn("far", keeper);
    const handle = a.node.erlang.actor(`far@${b.name}`);
    const answer: Term = await ended(joined, handle.call("hello"));
    assert.equal(format(answer), '<<"hello">>');
    for (let sent = 0; sent < 100; sent++) handle.send(sent);
    handle.cast("last");
    near.monitor(far);
    near.link(far);
    joined.sim.advance(1_000);
    const expected = Array.from({ length: 100 }, (_, sent) => `info ${sent}`);
    assert.deepEqual(receivedBy(far), [...expected, 'cast <<"last">>']);
    far.send({ type: "boom", error: new ActorExit(atom("broken")) } as Own);
    joined.sim.advance(1_000);
    assert.deepEqual([...receivedBy(near)].sort(), [
      "down broken",
      "exit broken",
    ]);
    assert.equal(
      await codeOf(joined, a.node.erlang.actor(`no@${b.name}`).call(0)),
      "noproc",
    );
    const rpc = a.node.erlang.rpc(b.name, "erlang", "node", []);
    assert.equal(await codeOf(joined, rpc), "badrpc");
  });
});

Deno.test("a message to a node without a connection connects first", async () => {
  await using joined = await cluster(2, { seed: 1 }, configuredOnly());
  const [a, b] = joined.members;
  const far = b.node.erlang.spawn("far", keeper);
  const handle = a.node.erlang.actor(`far@${b.name}`);
  handle.send(1);
  const answer = await ended(joined, handle.call(2));
  assert.equal(answer, 2);
  assert.deepEqual(receivedBy(far), ["info 1"]);
  assert.ok(isMesh(joined));
  const nowhere = a.node.erlang.actor("far@x@10.0.0.99").call(0, {
    timeoutMs: 60_000,
  });
  assert.equal(await codeOf(joined, nowhere), "noconnection");
});

Deno.test("a call repeated after a failed connection gets the result of the new attempt", async () => {
  await forEachSeed(isFullRun ? 5 : 1, async (seed) => {
    await using joined = await cluster(2, { seed }, configuredOnly());
    const [a, b] = joined.members;
    const { network } = joined.sim;
    const far = b.node.erlang.spawn("far", keeper);
    const handle = a.node.erlang.actor(`far@${b.name}`);
    let answer: Promise<Term> | undefined;
    const retrying = fromTransition(
      (received: readonly string[], event: ActorEvent) => {
        if (!answer) {
          network.heal();
          near.monitor(far);
          near.link(far);
          handle.send("again");
          answer = handle.call("hello");
        }
        return [...received, event.type];
      },
      [],
    );
    const near = a.node.erlang.spawn("near", retrying, { trapExit: true });
    network.partition([[a.address], [b.address]]);
    near.monitor(far);
    joined.sim.advance(20_000);
    assert.ok(answer, "the connection did not fail");
    assert.equal(format(await ended(joined, answer)), '<<"hello">>');
    assert.deepEqual(receivedBy(far), ['info <<"again">>']);
    assert.deepEqual(receivedBy(near), ["down"]);
  });
});

Deno.test("losing a node ends calls, links and monitors, and removes its group members until it returns", async () => {
  await forEachSeed(isFullRun ? 5 : 1, async (seed) => {
    await using joined = await mesh(3, seed);
    const [a, b, c] = joined.members;
    const near = a.node.erlang.spawn("near", keeper, { trapExit: true });
    const far = b.node.erlang.spawn("far", keeper);
    const deaf = b.node.erlang.spawn("deaf", fromTransition(() => 0, 0));
    near.link(far);
    near.monitor(far);
    for (const { node } of joined.members) node.erlang.groups();
    a.node.erlang.groups().join("team", near);
    b.node.erlang.groups().join("team", far);
    joined.sim.advance(1_000);
    const members = ({ node }: Member): readonly Pid[] =>
      node.erlang.groups().members("team");
    for (const member of joined.members) {
      assert.equal(members(member).length, 2, member.name);
    }
    const call = a.node.erlang.actor(deaf.pid).call(0, { timeoutMs: 600_000 });
    const lost = codeOf(joined, call);
    joined.sim.network.partition([[a.address, c.address], [b.address]]);
    joined.sim.advance(120_000);
    assert.equal(await lost, "noconnection");
    assert.deepEqual([...receivedBy(near)].sort(), [
      "down noconnection",
      "exit noconnection",
    ]);
    assert.equal(members(a).length, 1);
    assert.equal(members(c).length, 1);
    // Its own member was linked to the other one, so it ended as well, and joined again after its restart.
    assert.deepEqual(members(b), [far.pid]);
    joined.sim.network.heal();
    assert.ok(joined.sim.runUntil(() => isMesh(joined), 60_000), "no mesh");
    joined.sim.advance(1_000);
    for (const member of joined.members) {
      assert.equal(members(member).length, 2, member.name);
    }
  });
});

Deno.test("a stopping node tells monitors that its actors shut down", async () => {
  await using joined = await mesh(2, 3);
  const [a, b] = joined.members;
  const near = a.node.erlang.spawn("near", keeper);
  near.monitor(b.node.erlang.spawn("far", keeper));
  joined.sim.advance(1_000);
  const stopping = b.node.stop();
  joined.sim.advance(1_000);
  await stopping;
  assert.deepEqual(receivedBy(near), ["down shutdown"]);
});
