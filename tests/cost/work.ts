/**
 * Work with `n` actors, groups, members and so on. The work for each of them doesn't depend on `n`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine, fromCallback, fromTransition } from "xstate";
import type { ActorEvent, LocalActor } from "../../src/api/erlang.ts";
import { type Node, type Reply, startNode, waitForMembers } from "../../mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import {
  checkConfiguration,
  nodeSettingsOf,
} from "../../src/protocol/settings/configuration.ts";

import { readConfiguration } from "../../src/protocol/settings/read_configuration.ts";
import { Dialing } from "../../src/protocol/distribution/dialing.ts";
import { NodeTable } from "../../src/protocol/distribution/node_table.ts";
import { Redelivery } from "../../src/protocol/overlay/redelivery.ts";
import { encodeHeartbeat } from "../../src/wire/libcluster/heartbeat.ts";
import { group, start } from "../node/nodes.ts";
import { type KnownDigest, Secret } from "../../src/wire/gossiperl/mod.ts";
import { codecOf } from "../support/overlay_client_sim.ts";
import {
  group as multicast,
  key,
  overlay,
  overlayCluster,
  rawSocket,
} from "../support/overlay_cluster.ts";
import { reconfigurationOf } from "../support/reconfiguration.ts";
import { settled } from "../support/settled.ts";
import { cluster } from "../support/sim_cluster.ts";
import { configuredOnly } from "../support/sim_distribution.ts";

const idle = fromTransition((state: null) => state, null);

/** Replies to all pending calls when it receives a cast. */
const lateReplier = fromTransition(
  (calls: (() => void)[], event: ActorEvent) => {
    // Changes the array in place, because copies would be quadratic.
    if (event.type === "call") calls.push(() => event.reply("done"));
    if (event.type === "cast") {
      for (const answer of calls.splice(0)) {
        answer();
      }
    }
    return calls;
  },
  () => [],
);

function times<Value>(n: number, make: (i: number) => Value): Value[] {
  return Array.from({ length: n }, (_, i) => make(i));
}

function spawnAll(node: Node, n: number): LocalActor[] {
  return times(n, (i) => node.erlang.spawn(`actor${i}`, idle));
}

/** Addresses that no host of a cluster has, all with the same length. */
function addressOf(i: number): string {
  return `10.1.1.${100 + i}`;
}

async function connectedNodes() {
  const joined = await cluster(2, { seed: 1 }, configuredOnly());
  const { sim, members: [a, b] } = joined;
  await settled(sim, a.node.connect(b.name));
  return {
    sim,
    a: a.node,
    b: b.node,
    far: b.name,
    [Symbol.asyncDispose]: () => joined[Symbol.asyncDispose](),
  };
}

export const work: Readonly<Record<string, (n: number) => Promise<void>>> = {
  async actors(n) {
    const { node } = await start({ name: "a@10.0.0.1", topologies: {} });
    const actors = spawnAll(node, n);
    for (const actor of actors) {
      actor.send({ type: "hello" });
      node.erlang.actor(actor.pid).cast("hello");
    }
    for (const actor of actors) actor.stop();
    await node.stop();
  },

  async "actors that keep crashing"(n) {
    const { sim, node } = await start({ name: "a@10.0.0.1", topologies: {} });
    const broken = fromTransition((): null => {
      throw new Error("broken");
    }, null);
    const groups = ["broken"];
    const actors = times(
      // Both sizes must fill the table of problems and the queue of early events, or only the larger would evict.
      8 * n,
      (i) => node.erlang.spawn(`actor${i}`, broken, { groups }),
    );
    for (let round = 0; round < 10; round++) {
      for (const actor of actors) actor.send({ type: "hello" });
      await sim.advanceAsync(round < 4 ? 10 : 1_000);
    }
    await node.stop();
  },

  async "typed actors of another node"(n) {
    await using joined = await connectedNodes();
    const { sim, a, b } = joined;
    const actors = times(n, (i) => b.spawn(`actor${i}`, idle));
    const hello = { type: "hello" };
    const replies = times(n, (i) => {
      const remote = a.actor(`actor${i}`);
      remote.send(hello);
      return remote.ask(hello);
    });
    await settled(sim, Promise.all(replies));
    for (const actor of actors) actor.stop();
    await sim.advanceAsync(1_000);
  },

  async "keys that move to another node"(n) {
    await using joined = await connectedNodes();
    const { sim, a, b } = joined;
    const room = createMachine({ on: { hello: {} }, after: { 60_000: {} } });
    const hello = { type: "hello" };
    b.host("room", room, { store: false, idleMs: 60_000 });
    for (let i = 0; i < n; i++) a.actor("room", `${i}`).send(hello);
    await sim.advanceAsync(3_000);
    a.host("room", room, { store: false });
    await sim.advanceAsync(100);
    await settled(sim, b.stop());
    assert.equal(a.keyed!.count("room"), n);
  },

  async "members that get a broadcast"(n) {
    await using joined = await connectedNodes();
    const { sim, a, b } = joined;
    let got = 0;
    const counting = fromTransition(() => ++got, 0);
    times(n, (i) => b.spawn(`actor${i}`, counting, { groups: ["all"] }));
    const all = a.group("all");
    assert.equal((await settled(sim, waitForMembers(all, n))).length, n);
    all.broadcast({ type: "hello" });
    await sim.advanceAsync(1_000);
    assert.equal(got, n);
  },

  async "pending calls"(n) {
    await using joined = await connectedNodes();
    const { sim, a, b, far } = joined;
    b.erlang.spawn("patient", lateReplier);
    const handle = a.erlang.actor(`patient@${far}`);
    const calls = times(n, () => handle.call("when?"));
    await sim.advanceAsync(1_000);
    handle.cast("now");
    assert.equal((await settled(sim, Promise.all(calls))).length, n);
  },

  async "monitors and links"(n) {
    await using joined = await connectedNodes();
    const { sim, a, b, far } = joined;
    const near = a.erlang.spawn("near", idle, { trapExit: true });
    const others = spawnAll(b, n);
    for (const other of others) {
      near.monitor(other);
      near.link(other);
    }
    await sim.advanceAsync(1_000);
    for (const other of others.slice(0, n / 2)) other.stop();
    await sim.advanceAsync(1_000);
    a.disconnect(far);
    await sim.advanceAsync(1_000);
  },

  async "unanswered requests to a group"(n) {
    const { node } = await start({ name: "a@10.0.0.1", topologies: {} });
    const replies: Reply<string>[] = [];
    const logic = fromCallback<{ type: "work"; reply: Reply<string> }>(
      ({ receive }) => receive(({ reply }) => void replies.push(reply)),
    );
    node.spawn("worker", logic, { groups: ["jobs"] });
    const answers = times(n, () => node.group("jobs").ask({ type: "work" }));
    assert.equal(replies.length, n);
    for (const reply of replies) reply("done");
    await Promise.all(answers);
    await node.stop();
  },

  async groups(n) {
    await using joined = await connectedNodes();
    const { sim, a, b, far } = joined;
    const actor = a.erlang.spawn("actor", idle);
    b.erlang.groups().watch(() => {});
    for (let i = 0; i < n; i++) a.erlang.groups().join(i, actor);
    await sim.advanceAsync(1_000);
    a.disconnect(far);
    await sim.advanceAsync(1_000);
    assert.equal(b.erlang.groups().groups().length, 0);
    await settled(sim, a.connect(far));
    await sim.advanceAsync(1_000);
    assert.equal(b.erlang.groups().groups().length, n);
    actor.stop();
    await sim.advanceAsync(1_000);
    assert.equal(b.erlang.groups().groups().length, 0);
  },

  async "members of a process group"(n) {
    await using joined = await connectedNodes();
    const { sim, a, b } = joined;
    const actors = spawnAll(a, n);
    b.erlang.groups();
    for (const actor of actors) a.erlang.groups().join("all", actor);
    await sim.advanceAsync(1_000);
    assert.equal(b.erlang.groups().members("all").length, n);
    for (const actor of actors) actor.stop();
    await sim.advanceAsync(1_000);
    assert.equal(b.erlang.groups().members("all").length, 0);
  },

  async connections(twice) {
    // Each connection needs a node, so use half as many.
    const n = twice / 2;
    await using joined = await cluster(n + 1, { seed: 1 }, configuredOnly());
    const { sim, members: [hub, ...others] } = joined;
    hub.node.erlang.spawn("hub", idle);
    const all = others.map(({ node }) => node.connect(hub.name));
    await settled(sim, Promise.all(all));
    assert.equal(hub.node.nodes().length, n);
    for (const { node } of others) {
      node.erlang.actor(`hub@${hub.name}`).cast("hello");
    }
    await sim.advanceAsync(30_000);
    for (const { node } of others) node.disconnect(hub.name);
    await sim.advanceAsync(1_000);
    assert.equal(hub.node.nodes().length, 0);
  },

  "claimed names that wait to be dialled"(n) {
    const nodes = new NodeTable();
    const dialing = new Dialing(() => 0.5);
    for (let i = 0; i < n; i++) {
      nodes.claim(`${i}`, `${i}@10.0.0.9`);
      dialing.want(`${i}@10.0.0.9`, "discovered", 0, "10.0.0.9");
    }
    assert.deepEqual(dialing.take(0, (node) => nodes.isClaimed(node)), []);
    return Promise.resolve();
  },

  async "peers of a topology"(n) {
    const { sim, node } = await start(group());
    const to = { address: "233.252.1.32", port: 45_892 };
    const sockets = times(n, (i) => rawSocket(sim, addressOf(i)));
    for (let round = 0; round < 3; round++) {
      for (const [i, socket] of sockets.entries()) {
        socket.send(encodeHeartbeat(`peer@${addressOf(i)}`), to);
      }
      await sim.advanceAsync(5_000);
    }
    assert.equal(node.peers().length, n);
    await sim.advanceAsync(200_000);
    assert.equal(node.peers().length, 0);
    await node.stop();
  },

  async "clients and subscriptions of an overlay"(n) {
    await using formed = await overlayCluster(1, { seed: 1 });
    const { sim, nodes: [node] } = formed;
    const clients = times(n, (i) => formed.client(node!, [`type${i}`]));
    await sim.advanceAsync(5_000);
    for (const [i, client] of clients.entries()) {
      client.publish(`type${(i + 1) % n}`, "hello");
    }
    await sim.advanceAsync(10_000);
    for (const client of clients) {
      assert.equal(client.envelopes.size, 1);
      client.leave();
    }
    await sim.advanceAsync(1_000);
    assert.equal(node!.node.overlays.members(overlay).length, 0);
  },

  async "subscriptions of one client"(n) {
    await using formed = await overlayCluster(1, { seed: 1 });
    const { sim, nodes: [node] } = formed;
    const client = formed.client(node!, times(n, (i) => `type${i}`));
    await sim.advanceAsync(5_000);
    for (let i = 0; i < n; i++) {
      node!.node.overlays.publish(overlay, `type${i}`, []);
    }
    await sim.advanceAsync(10_000);
    assert.equal(client.envelopes.size, n);
  },

  async "members of an overlay"(n) {
    const settings = { secret: "shared", cipher: "aes-256-cbc" } as const;
    await using formed = await overlayCluster(1, { seed: 1, settings });
    const { sim, nodes: [node] } = formed;
    const codec = codecOf(sim.host("10.66.6.6"), key);
    const secret = new Secret(settings.secret);
    const members = times(n, (i) => {
      const name = `member${100 + i}`;
      const socket = rawSocket(sim, addressOf(i));
      const sendDigest = (digest: KnownDigest) => {
        const id = crypto.randomUUID();
        socket.send(codec.seal({ type: "digest", id, digest }), multicast);
      };
      return { name, sendDigest, close: () => socket.close() };
    });
    const secondsOf = () => Math.floor(sim.clock.wallMs() / 1_000);
    for (let round = 0; round < 3; round++) {
      const heartbeat = secondsOf();
      for (const { name, sendDigest } of members) {
        const id = `${name}-${round}`;
        const row = {
          eventType: `type of ${name}`,
          memberName: name,
          origin: name,
          heartbeat,
        };
        sendDigest({
          type: "digest",
          name,
          port: 6_666,
          heartbeat,
          id,
          secret,
        });
        sendDigest({
          type: "digestSubscriptions",
          name,
          heartbeat,
          replyId: id,
          subscriptions: [row],
        });
      }
      await sim.advanceAsync(2_000);
    }
    const { overlays } = node!.node;
    assert.equal(overlays.members(overlay).length, n);
    for (const { name } of members) {
      overlays.publish(overlay, `type of ${name}`, []);
    }
    await sim.advanceAsync(2_000);
    for (const { name, sendDigest } of members) {
      sendDigest({ type: "digestExit", name, heartbeat: secondsOf(), secret });
    }
    await sim.advanceAsync(2_000);
    assert.equal(overlays.members(overlay).length, 0);
    for (const member of members) member.close();
  },

  async "events that wait for an acknowledgement"(n) {
    await using formed = await overlayCluster(1, { seed: 1 });
    const { sim, nodes: [node] } = formed;
    const client = formed.client(node!, ["news"], { acknowledges: false });
    await sim.advanceAsync(5_000);
    for (let i = 0; i < n; i++) {
      node!.node.overlays.publish(overlay, "news", []);
    }
    await sim.advanceAsync(30_000);
    assert.equal(client.envelopes.size, n);
    client.leave();
    await sim.advanceAsync(1_000);
  },

  "subscriptions that end while events wait"(n) {
    const it = new Redelivery({ everyMs: 1, attemptsMax: 0, ageMsMax: 0 });
    const types = times(n, (i) => `type${i}`);
    for (const payloadType of types) {
      const bytes = new Uint8Array(1);
      it.await({ id: payloadType, payloadType, bytes }, ["member"], 0);
    }
    for (const type of types) it.endOfSubscription(type, "member");
    assert.equal(it.size, 0);
    return Promise.resolve();
  },

  "mistakes in a settings file"(n) {
    const texts = [
      "x\n".repeat(n * 20),
      `{${times(n, (i) => `"a${i}":1`)}}`,
      `{${'"a":1,'.repeat(n)}}`,
    ];
    for (const text of texts) assert(!readConfiguration(text).ok);
    return Promise.resolve();
  },

  async settings(n) {
    const configurationOf = (port: number) => {
      const given = {
        name: "a@10.0.0.1",
        topologies: Object.fromEntries(
          times(n, (i) => [`t${100 + i}`, { port: port + i }]),
        ),
        overlays: Object.fromEntries(times(n, (i) => [`o${100 + i}`, {
          port: port + 1_000 + 2 * i,
          symmetric_key: "key",
          multicast: { ip: "239.1.2.3" },
        }])),
        distribution: {
          cookie: "monster",
          connect: times(n, (i) => `b${port + i}@10.0.0.2`),
        },
      };
      const text = JSON.stringify(given);
      const checked = checkConfiguration(given);
      assert(checked.ok, JSON.stringify(checked));
      return { text, configuration: checked.value };
    };
    const { configuration } = configurationOf(10_000);
    const sim = simulation({ seed: 1 });
    const starting = startNode(
      nodeSettingsOf(configuration),
      sim.host("10.0.0.1"),
    );
    const node = await settled(sim, starting);
    const follows = reconfigurationOf(node, configuration);
    const { text } = configurationOf(20_000);
    const result = await settled(sim, follows.reconfigure(text));
    assert(result.ok, JSON.stringify(result));
    await node.stop();
  },
};
