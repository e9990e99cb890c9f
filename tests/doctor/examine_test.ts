import assert from "node:assert/strict";
import { startNode } from "../../mod.ts";
import { examine, type ExamineOptions } from "../../src/doctor/examine.ts";
import type { World } from "../../src/ports/world.ts";
import { findingsOf } from "../../src/protocol/doctor/findings.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { resolveOverlaySettings } from "../../src/protocol/overlay/settings.ts";
import { Secret } from "../../src/wire/secret.ts";
import { deafWorld } from "../node/nodes.ts";
import { SimClient } from "../support/overlay_client_sim.ts";

const options: ExamineOptions = {
  gossip: { groups: ["233.252.1.32"], port: 45_892, ttl: 1 },
  overlays: [],
  seconds: 3,
  connect: [],
  epmdPort: 4_369,
};

Deno.test("if no multicast comes back, that is the only error", async () => {
  const sim = simulation({ seed: 1 });
  const findings = await found(sim, deafWorld(sim.host("10.0.0.1")));
  const errors = findings.filter(({ level }) => level === "error");
  assert.deepEqual(errors.map(({ code }) => code), ["probe_lost"]);
  assert.match(errors[0]!.advice!, /container/);
});

Deno.test("a working multicast group is reported with this host's address", async () => {
  const sim = simulation({ seed: 1 });
  const findings = await found(sim, sim.host("10.0.0.1"));
  const works = findings.find(({ code }) => code === "multicast_works");
  assert.match(works!.message, /10\.0\.0\.1$/);
});

Deno.test("a client on an overlay's own port doesn't look like a node with a wrong secret", async () => {
  const sim = simulation({ seed: 1 });
  const world = sim.host("10.0.0.1");
  const key = "correct horse";
  const overlay = resolveOverlaySettings("office", {
    port: 6666,
    symmetric_key: key,
    multicast: { ip: "239.1.2.3" },
  }, "uuid");
  const clientOptions = { name: "printer", port: 7_000, bridgePort: 6666, key };
  const client = new SimClient(world, clientOptions);
  const findings = await found(sim, world, { overlays: [overlay] });
  client.kill();
  const reported = findings.filter(({ message }) =>
    message.startsWith("Overlay office")
  );
  assert.deepEqual(reported.map(({ code }) => code), ["no_members"]);
});

Deno.test("sockets that the doctor can't open for listening and probing are reported", async () => {
  const sim = simulation({ seed: 1 });
  const world = sim.host("10.0.0.1");
  const open: World["udp"]["open"] = (options, handlers) => {
    const fails = options.address === "233.252.1.32" ||
      options.port === 0 && options.shared;
    // The host doesn't have that address.
    return world.udp.open(
      fails ? { ...options, address: "10.9.9.9" } : options,
      handlers,
    );
  };
  const findings = await found(sim, { ...world, udp: { open } });
  const messages = findings.filter(({ code }) => code === "check_incomplete")
    .map(({ message }) => message);
  assert.equal(messages.length, 2);
  assert.match(messages[0]!, /cannot listen to 233\.252\.1\.32: .*10\.9\.9\.9/);
  assert.match(messages[1]!, /cannot send probes: /);
});

Deno.test("an examination closes all its sockets", async () => {
  const sim = simulation({ seed: 1 });
  const world = sim.host("10.0.0.1");
  let open = 0;
  const counted: World = {
    ...world,
    udp: {
      open(options, handlers) {
        const socket = world.udp.open(options, handlers);
        open++;
        let isOpen = true;
        return {
          send: (bytes, to) => socket.send(bytes, to),
          rejoin: () => socket.rejoin(),
          close() {
            if (isOpen) open--;
            isOpen = false;
            socket.close();
          },
        };
      },
    },
  };
  const interfaces = ["10.0.0.1", "10.9.9.9"].map((address, n) => ({
    name: `eth${n}`,
    address,
    subnet: `${address}/24`,
  }));
  await found(sim, counted, { interfaces });
  assert.equal(open, 0);
});

/** The codes of the findings about other nodes, with a node on `address`. */
async function beside(
  address: string,
  { isNodeDeaf = false, isDoctorDeaf = false } = {},
) {
  const sim = simulation({ seed: 1 });
  const settings = { topologies: { lan: { announce: true } } };
  await sim.settle(startNode(settings, firewalled(sim, address, isNodeDeaf)));
  const world = firewalled(sim, "10.0.0.1", isDoctorDeaf);
  const findings = await found(sim, world, { seconds: 6 });
  return findings.map(({ code }) => code).filter((code) =>
    /peer|one_way|answer/.test(code)
  );
}

/** A host that drops what others send to the group's port, if `isOn`. */
function firewalled(sim: Simulation, address: string, isOn = true): World {
  const world = sim.host(address);
  const open: World["udp"]["open"] = (options, handlers) =>
    world.udp.open(options, {
      ...handlers,
      datagram(bytes, from) {
        const isDropped = isOn && options.port > 0 && from.address !== address;
        if (!isDropped) handlers.datagram(bytes, from);
      },
    });
  return { ...world, udp: { open } };
}

Deno.test("only a node of another host shows that the network works", async () => {
  assert.deepEqual(await beside("10.0.0.2"), ["peer_found"]);
  assert.deepEqual(await beside("10.0.0.1"), ["no_peers", "local_peer"]);
});

Deno.test("only a member of another host shows that an overlay works", async () => {
  const office = {
    port: 6666,
    symmetric_key: "correct horse",
    multicast: { ip: "239.1.2.3" },
  };
  const overlays = [resolveOverlaySettings("office", office, "uuid")];
  for (const address of ["10.0.0.1", "10.0.0.2"]) {
    const sim = simulation({ seed: 1 });
    await sim.settle(startNode({ overlays: { office } }, sim.host(address)));
    const findings = await found(sim, sim.host("10.0.0.1"), { overlays });
    assert.equal(
      findings.some(({ code }) => code === "no_members"),
      address === "10.0.0.1",
    );
  }
});

Deno.test("multicast that goes one way is noticed on either side", async () => {
  assert.deepEqual(await beside("10.0.0.2", { isDoctorDeaf: true }), [
    "one_way",
  ]);
  assert.deepEqual(await beside("10.0.0.2", { isNodeDeaf: true }), [
    "no_answer",
    "peer_found",
  ]);
});

Deno.test("two doctors agree on the way that multicast goes", async () => {
  const sim = simulation({ seed: 1 });
  const both = await sim.settle(Promise.all(
    [firewalled(sim, "10.0.0.1"), sim.host("10.0.0.2")].map((world) =>
      examine(world, { ...options, seconds: 6 })
    ),
  ));
  assert.deepEqual(both.map((it) => findingsOf(it)[0]!.message), [
    "Multicast goes only one way, from this host to 10.0.0.2",
    "Multicast goes only one way, from 10.0.0.1 to this host",
  ]);
});

Deno.test("a name that can't be dialled from here is reported as the cause", async () => {
  const names = [
    ["nonode@nohost", "10.0.0.2", "unnamed_node"],
    ["app@127.0.0.1", "10.0.0.2", "loopback_name"],
    ["app@127.0.0.1", "10.0.0.1", undefined],
  ] as const;
  for (const [name, ip, cause] of names) {
    const sim = simulation({ seed: 1 });
    const topologies = { gossip: { announce: true } };
    await sim.settle(startNode({ name, topologies }, sim.host(ip)));
    const more = {
      seconds: 6,
      cookie: new Secret("a long enough test cookie"),
    };
    const findings = await found(sim, sim.host("10.0.0.1"), more);
    assert.deepEqual(
      findings.map(({ code }) => code).filter((code) =>
        /name|not_found/.test(code)
      ),
      cause ? [cause] : [],
    );
  }
});

/** Examines `world` and returns the findings. */
async function found(
  sim: Simulation,
  world: World,
  more: Partial<ExamineOptions> = {},
) {
  const examining = examine(world, { ...options, ...more });
  let isOver = false;
  examining.finally(() => isOver = true);
  for (let second = 0; second < 30 && !isOver; second++) {
    await sim.advanceAsync(1_000);
  }
  assert(isOver, "the examination takes longer than 30 s");
  return findingsOf(await examining);
}

Deno.test("a node's own EPMD is recognized on another port", async () => {
  const sim = simulation({ seed: 1 });
  const world = sim.host("10.0.0.1");
  const starting = startNode({
    name: "shop@10.0.0.1",
    topologies: {},
    distribution: { cookie: "correct horse battery", epmd_port: 14_369 },
  }, world);
  sim.advance(1_000);
  await using _node = await starting;
  const findings = await found(sim, world, { epmdPort: 14_369 });
  const ofEpmd = findings.filter(({ code }) => code.startsWith("epmd"));
  assert.deepEqual(ofEpmd.map(({ level }) => level), ["ok"]);
  assert.match(ofEpmd[0]!.message, /shop/);
});

Deno.test("libcluster's AuthenticatedGossip isn't blamed on the secret", async () => {
  const sim = simulation({ seed: 1 });
  const elixir = sim.host("10.0.0.2").udp.open(
    {
      address: "0.0.0.0",
      port: 0,
      shared: false,
      broadcast: false,
      receiveBytesMax: 1_500,
    },
    { bound() {}, datagram() {}, failed() {} },
  );
  const heartbeat = new TextEncoder().encode("LCAG\x01".padEnd(64, "x"));
  const group = { address: "233.252.1.32", port: 45_892 };
  for (const ms of [1_000, 3_000]) {
    sim.clock.setTimeout(() => elixir.send(heartbeat, group), ms);
  }
  const findings = await found(sim, sim.host("10.0.0.1"));
  const errors = findings.filter(({ level }) => level === "error");
  assert.deepEqual(errors.map(({ code }) => code), ["authenticated_gossip"]);
});
