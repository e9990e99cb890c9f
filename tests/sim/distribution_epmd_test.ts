/**
 * How nodes use EPMD: the first one on a host without EPMD serves it, and the others replace it when it stops.
 *
 * @module
 */
import assert from "node:assert/strict";
import { makingRoomMs } from "../../actors/distribution/epmd.ts";
import {
  type Node,
  type NodeEvent,
  type NodeSettings,
  startNode,
} from "../../mod.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import {
  decodeNamesAnswer,
  encodeEpmdRequest,
  type EpmdRequest,
} from "../../src/wire/distribution/mod.ts";
import { configuredOnly } from "../support/sim_distribution.ts";
import { scenario } from "../support/sim_scenario.ts";

const host = "10.0.0.1";

interface Started {
  readonly node: Node;
  readonly events: readonly NodeEvent[];
}

async function started(
  sim: Simulation,
  name: string,
  more: NodeSettings = {},
): Promise<Started> {
  const events: NodeEvent[] = [];
  const starting = startNode(
    { ...configuredOnly(), ...more, name },
    sim.host(host),
    (event) => events.push(event),
  );
  sim.advance(1_000);
  return { node: await starting, events };
}

function epmdEvents({ events }: Started): readonly string[] {
  return events.map(({ type }) => type).filter((type) => /^epmd/.test(type));
}

/** Sends a request to EPMD. Returns the reply if EPMD closes the connection. */
function sendRequest(
  sim: Simulation,
  from: string,
  request: EpmdRequest | Uint8Array,
): Uint8Array | undefined {
  let answer = new Uint8Array(0);
  let isClosed = false;
  const target = from === host ? "127.0.0.1" : host;
  const socket = sim.host(from).tcp.connect(
    { host: target, port: 4_369 },
    {
      opened() {},
      received(bytes) {
        answer = Uint8Array.of(...answer, ...bytes);
      },
      drained() {},
      closed: () => isClosed = true,
    },
  );
  socket.write(
    request instanceof Uint8Array ? request : encodeEpmdRequest(request),
  );
  sim.advance(6_000);
  socket.destroy();
  return isClosed ? answer : undefined;
}

function namesAt(sim: Simulation, from = "10.0.0.9"): readonly string[] {
  const answer = sendRequest(sim, from, { type: "names" });
  const decoded = decodeNamesAnswer(answer ?? new Uint8Array(0));
  assert.ok(decoded.ok);
  return decoded.value.entries.map(({ name }) => name).sort();
}

scenario(
  "the first node of a host serves EPMD, and the others register there",
  async (seed) => {
    const sim = simulation({ seed });
    const first = await started(sim, `a@${host}`);
    const second = await started(sim, `b@${host}`);
    assert.deepEqual(epmdEvents(first), ["epmd_serving"]);
    assert.deepEqual(epmdEvents(second), ["epmd_registered"]);
    assert.deepEqual(namesAt(sim), ["a", "b"]);

    // One of the remaining nodes serves EPMD, after a pause until it notices that none does.
    await first.node.stop();
    sim.advance(5_000);
    assert.equal(epmdEvents(second).at(-1), "epmd_serving");
    assert.deepEqual(namesAt(sim), ["b"]);

    await second.node.stop();
    assert.deepEqual(sim.network.openSockets(), []);
  },
);

scenario(
  "a node doesn't start if another one on its host has the same name",
  async (seed) => {
    const sim = simulation({ seed });
    const first = await started(sim, `a@${host}`);
    await assert.rejects(started(sim, `a@${host}`), {
      reason: "name_taken",
      message:
        `Cannot start a@${host}: another node on this host has that name. Stop it or choose another name`,
    });
    const patient = await started(sim, `a@${host}`, { wait_for_network: true });
    assert.ok(epmdEvents(patient).includes("epmd_refused"));
    await first.node.stop();
    sim.advance(60_000);
    assert.equal(epmdEvents(patient).at(-1), "epmd_serving");
    await patient.node.stop();
  },
);

scenario(
  "a node stops serving EPMD at the request of its own host only",
  async (seed) => {
    const sim = simulation({ seed });
    const kill = Uint8Array.of(0, 1, 0x6b);
    const node = await started(sim, `a@${host}`);
    assert.deepEqual(sendRequest(sim, "10.0.0.9", kill), new Uint8Array(0));
    assert.deepEqual(epmdEvents(node), ["epmd_serving"]);

    const occupier = takeOver(sim);
    assert.deepEqual(
      sendRequest(sim, host, kill),
      new TextEncoder().encode("OK"),
    );
    sim.advance(makingRoomMs + 1_000);
    assert.ok(
      occupier.asked() > 0,
      "it didn't contact the new owner of the port",
    );
    occupier.end();
    sim.advance(60_000);
    assert.equal(epmdEvents(node).at(-1), "epmd_serving");
    await node.node.stop();
    assert.deepEqual(sim.network.openSockets(), []);
  },
);

/** Takes EPMD's port as soon as it is free, and never answers. */
function takeOver(sim: Simulation) {
  let connections = 0;
  let isOver = false;
  const { tcp, clock } = sim.host(host);
  const listen = () => {
    if (isOver) return;
    listener = tcp.listen(
      { address: "0.0.0.0", port: 4_369 },
      {
        listening() {},
        accepted() {
          connections++;
          return { received() {}, drained() {}, closed() {} };
        },
        failed() {
          listener?.close();
          clock.setTimeout(listen, 100);
        },
      },
    );
  };
  let listener: { close(): void } | undefined;
  listen();
  return {
    asked: () => connections,
    end() {
      isOver = true;
      listener?.close();
    },
  };
}

scenario(
  "other hosts can't register, and invalid or idle connections don't block EPMD",
  async (seed) => {
    const sim = simulation({ seed });
    const node = await started(sim, `a@${host}`);
    const { random } = sim;
    const alive = {
      type: "alive",
      port: 9,
      hidden: false,
      highest: 6,
      lowest: 5,
      name: "evil",
    } as const;
    assert.deepEqual(sendRequest(sim, "10.0.0.9", alive), new Uint8Array(0));
    for (let i = 0; i < 50; i++) {
      const length = 1 + Math.floor(random.next() * 40);
      sendRequest(sim, "10.0.0.9", random.bytes(length));
    }
    const idle = Array.from({ length: 100 }, () => {
      let isClosed = false;
      sim.host("10.0.0.8").tcp.connect(
        { host, port: 4_369 },
        {
          opened() {},
          received() {},
          drained() {},
          closed: () => isClosed = true,
        },
      );
      return () => isClosed;
    });
    sim.advance(1_000);
    assert.deepEqual(namesAt(sim), ["a"]);
    assert.ok(
      idle.every((isClosed) => isClosed()),
      "idle connections stay open",
    );
    assert.ok(!node.events.some(({ type }) => type === "actor_crashed"));
    await node.node.stop();
  },
);
