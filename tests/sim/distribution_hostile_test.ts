/**
 * Attacks on the distribution: nodes must survive any input and any number of connections.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setupMs } from "../../actors/distribution/connection.ts";
import { heartbeatMsMax } from "../../actors/topology/beacon.ts";
import { startNode } from "../../mod.ts";
import {
  dialsMax,
  foreignNames,
} from "../../src/protocol/distribution/dial_queues.ts";
import type { TcpSocket } from "../../src/ports/world.ts";
import type { Simulation } from "../../src/sim/mod.ts";
import {
  challengeDigest,
  encodeEpmdAnswer,
  encodeHandshake,
  flagsOf,
} from "../../src/wire/distribution/mod.ts";
import { encodeHeartbeat } from "../../src/wire/libcluster/heartbeat.ts";
import { Secret } from "../../src/wire/secret.ts";
import { RawConnection } from "../support/raw_connection.ts";
import { cluster, type Member } from "../support/sim_cluster.ts";
import {
  configuredOnly,
  connecting,
  eventsOf,
  nodeChanges,
  nodesOf,
} from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";

const flags = flagsOf({ hidden: false });
const cookie = new Secret("monster");
/** The raw connections of these tests send the frames of a node without TLS. */
const plain = { tls: false };
const nameOf = (name: string) =>
  ({ type: "name", flags, creation: 7, name }) as const;

function portOf(member: Member): number {
  const [listening] = eventsOf(member, "distribution_listening");
  assert.ok(listening);
  return listening.port;
}

function refusals(member: Member): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { reason, count } of eventsOf(member, "connections_refused")) {
    counts[reason] = (counts[reason] ?? 0) + count;
  }
  return counts;
}

scenario(
  "500 invalid first messages are refused and cause no crash",
  async (seed) => {
    await using formed = await cluster(1, { seed }, configuredOnly(plain));
    const { sim, members: [a] } = formed;
    const { random } = sim;
    for (let i = 0; i < 500; i++) {
      const world = sim.host(`10.1.0.${1 + i % 200}`);
      const connection = new RawConnection(world, a.address, portOf(a));
      connection.write(random.bytes(1 + Math.floor(random.next() * 100)));
      // Some wait for more bytes until the time limit.
      sim.advance(50);
      connection.close();
    }
    sim.advance(setupMs + 1_000);
    assert.deepEqual(eventsOf(a, "actor_crashed"), []);
    const counted = Object.values(refusals(a)).reduce((x, y) => x + y, 0);
    assert.equal(counted, 500);
  },
);

Deno.test("a node of another version learns this node's version, gets no chance to prove itself, and is reported", async () => {
  await using formed = await cluster(1, { seed: 1 }, configuredOnly(plain));
  const { sim, members: [a] } = formed;
  for (const version of [0n, 2n]) {
    const other = new RawConnection(sim.host("10.1.0.1"), a.address, portOf(a));
    const theirs = flags & ~(0xffn << 52n) | version << 52n;
    other.sendFrame({ ...nameOf("other@10.1.0.1"), flags: theirs });
    await sim.advanceAsync(2_000);
    assert.equal(other.receiveFrame("status")?.status, "ok");
    assert.equal(other.receiveFrame("challenge")?.flags, 1n << 62n | 1n << 52n);
    assert.ok(other.isClosed);
  }
  assert.deepEqual([refusals(a), nodesOf(a)], [{ other_version: 2 }, []]);
  const refused = a.events
    .flatMap((it) => it.type === "problem_started" ? [it.problem] : [])
    .find(({ kind }) => kind === "peer_refused");
  assert.match(
    JSON.stringify(refused),
    /runs a release of Rookery with another protocol version/,
  );
});

scenario(
  "idle connections of one address make room for a node",
  async (seed) => {
    const settings = { ...configuredOnly(plain), connections_max: 30 };
    await using formed = await cluster(2, { seed }, settings);
    const { sim, members: [a, b] } = formed;
    const world = sim.host("10.1.0.1");
    const idle = Array.from(
      { length: 40 },
      () => new RawConnection(world, a.address, portOf(a)),
    );
    sim.advance(100);
    const open = idle.filter(({ isOpen }) => isOpen);
    assert.equal(open.length, 20);
    const connected = b.node.connect(a.name);
    sim.advance(1_000);
    await connected;
    sim.advance(setupMs);
    assert.ok(
      idle.every(({ isClosed }) => isClosed),
      "they stay open too long",
    );
    // One more connection makes room for the request to EPMD.
    assert.deepEqual(refusals(a), { evicted: 21, timed_out: 19 });
  },
);

scenario(
  "an unproven connection can neither take a name nor keep its owner out",
  async (seed) => {
    await using formed = await cluster(2, { seed }, configuredOnly(plain));
    const { sim, members: [a, b] } = formed;
    const impostor = new RawConnection(
      sim.host("10.1.0.1"),
      a.address,
      portOf(a),
    );
    impostor.sendFrame(nameOf(b.name));
    sim.advance(100);
    assert.equal(impostor.receiveFrame("status")?.status, "ok");
    const challenge = impostor.receiveFrame("challenge");
    assert.ok(challenge);
    const connected = b.node.connect(a.name);
    sim.advance(1_000);
    await connected;
    impostor.sendFrame({
      type: "challenge_reply",
      challenge: 1,
      digest: challengeDigest(new Secret("guess"), challenge.challenge),
    });
    sim.advance(1_000);
    assert.ok(impostor.isClosed);
    assert.deepEqual(nodeChanges(a.events), [`node_up ${b.name}`]);
    assert.deepEqual(refusals(a), { wrong_cookie: 1 });
  },
);

scenario(
  "a peer with the cookie is connected, and disconnected after invalid data",
  async (seed) => {
    await using formed = await cluster(1, { seed }, configuredOnly(plain));
    const { sim, members: [a] } = formed;
    const peer = new RawConnection(sim.host("10.1.0.1"), a.address, portOf(a));
    peer.sendFrame(nameOf("peer@10.1.0.1"));
    sim.advance(100);
    assert.equal(peer.receiveFrame("status")?.status, "ok");
    const { challenge } = peer.receiveFrame("challenge")!;
    const digest = challengeDigest(cookie, challenge);
    peer.sendFrame({ type: "challenge_reply", challenge: 99, digest });
    sim.advance(100);
    const ack = peer.receiveFrame("challenge_ack");
    assert.deepEqual(ack?.digest, challengeDigest(cookie, 99));
    assert.deepEqual(nodesOf(a), ["peer@10.1.0.1"]);
    peer.write(Uint8Array.of(0, 0, 0, 3, 112, 131, 255));
    sim.advance(1_000);
    assert.deepEqual(nodesOf(a), []);
    assert.ok(peer.isClosed);
    assert.deepEqual(eventsOf(a, "actor_crashed"), []);
  },
);

scenario(
  "returning our own challenge to us gives no answer that would log in",
  async (seed) => {
    await using formed = await cluster(1, { seed }, configuredOnly(plain));
    const { sim, members: [a] } = formed;
    const world = sim.host("10.1.0.1");
    const connection = new RawConnection(world, a.address, portOf(a));
    // Use another name than the mirror's, to which we connect at once.
    connection.sendFrame(nameOf("stranger@10.1.0.1"));
    sim.advance(100);
    connection.receiveFrame("status");
    const { challenge } = connection.receiveFrame("challenge")!;

    // The attacker makes the node connect to it, and requests the answer that it needs here.
    const received: number[] = [];
    // The first frame contains the name after two bytes of length. It may arrive in pieces.
    const nameBytes = () => 2 + received[0]! * 256 + received[1]!;
    using _ = mirror((socket, bytes) => {
      received.push(...bytes);
      if (received.length !== nameBytes()) return;
      socket.write(encodeHandshake({ type: "status", status: "ok" }));
      socket.write(encodeHandshake({
        type: "challenge",
        flags,
        challenge,
        creation: 7,
        name: "mirror@10.1.0.1",
      }));
    });
    const connecting = a.node.connect("mirror@10.1.0.1");
    sim.advance(30_000);
    await assert.rejects(connecting, { reason: "reflected" });
    assert.equal(received.length, nameBytes(), "only the name was sent");
    const [error] = eventsOf(a, "connect_node_error");
    assert.equal(error?.detail, "reflected");

    function mirror(
      onReceived: (socket: TcpSocket, bytes: Uint8Array) => void,
    ): Disposable {
      const listening = { listening() {}, failed() {} };
      const epmd = world.tcp.listen(
        { address: "0.0.0.0", port: 4_369 },
        {
          ...listening,
          accepted(socket) {
            socket.write(encodeEpmdAnswer({
              type: "port",
              port: 5_000,
              hidden: false,
              highest: 6,
              lowest: 5,
              name: "mirror",
            }));
            socket.close();
            return { received() {}, drained() {}, closed() {} };
          },
        },
      );
      const node = world.tcp.listen(
        { address: "0.0.0.0", port: 5_000 },
        {
          ...listening,
          accepted: (socket) => ({
            received: (bytes) => onReceived(socket, bytes),
            drained() {},
            closed() {},
          }),
        },
      );
      return {
        [Symbol.dispose]() {
          epmd.close();
          node.close();
        },
      };
    }
  },
);

/** Sends 300 heartbeats a second from one host, each with another name at one of these hosts. */
function flood(
  { host, clock }: Simulation,
  { address, hosts, seconds }: {
    readonly address: string;
    readonly hosts: readonly string[];
    readonly seconds: number;
  },
): void {
  const group = { address: "233.252.1.32", port: 45_892 };
  const socket = host(address).udp.open(
    {
      address: "0.0.0.0",
      port: 0,
      shared: false,
      broadcast: false,
      receiveBytesMax: 1_500,
    },
    { bound() {}, datagram() {}, failed() {} },
  );
  for (let i = 0; i < 300 * seconds; i++) {
    const packet = encodeHeartbeat(`x${i}@${hosts[i % hosts.length]}`);
    clock.setTimeout(() => socket.send(packet, group), i * 1_000 / 300);
  }
  clock.setTimeout(() => socket.close(), seconds * 1_000);
}

scenario(
  "nodes connect as fast as ever while a host floods them with made-up names",
  async (seed) => {
    await using formed = await cluster(1, { seed }, connecting(plain));
    const { sim, members: [a] } = formed;
    assert.ok(a);
    const address = "10.66.6.6";
    flood(sim, { address, hosts: [address, "10.9.9.9"], seconds: 10 });
    sim.advance(4_000);
    const starting = startNode(
      { ...connecting(plain), name: "late@10.0.0.99" },
      sim.host("10.0.0.99"),
    );
    // Both discover each other within one heartbeat interval, as without a flood.
    sim.advance(heartbeatMsMax + 1_000);
    await using _ = await starting;
    assert.deepEqual(nodesOf(a), ["late@10.0.0.99"]);
  },
  { count: 3 },
);

scenario(
  "made-up names can't make a node flood another host",
  async (seed) => {
    await using formed = await cluster(1, { seed }, connecting(plain));
    const { sim } = formed;
    const victim = "10.9.9.9";
    let connections = 0;
    const epmd = sim.host(victim).tcp.listen(
      { address: victim, port: 4_369 },
      { listening() {}, failed() {}, accepted: () => void connections++ },
    );
    const seconds = 10;
    flood(sim, { address: "10.66.6.6", hosts: [victim], seconds });
    sim.advance(seconds * 1_000);
    const { burst, perSecond } = foreignNames.ratePerIntroducer;
    assert.ok(connections > 0, "some connections are attempted");
    assert.ok(connections <= burst + seconds * perSecond, `${connections}`);
    epmd.close();
  },
  { count: 2 },
);

scenario(
  "a flood of made-up names doesn't call the program's connect for each of them",
  async (seed) => {
    let calls = 0;
    const connect = () => {
      calls++;
      return new Promise<boolean>(() => {});
    };
    const settings = connecting({ strategy: { connect } });
    await using formed = await cluster(1, { seed }, settings);
    const { sim } = formed;
    flood(sim, {
      address: "10.66.6.6",
      hosts: ["10.66.6.6", "10.9.9.9"],
      seconds: 5,
    });
    sim.advance(5_000);
    assert.ok(calls > 0 && calls <= dialsMax, `${calls}`);
  },
  { count: 2 },
);
