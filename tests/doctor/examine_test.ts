import assert from "node:assert/strict";
import { examine, type ExamineOptions } from "../../src/doctor/examine.ts";
import type { World } from "../../src/ports/world.ts";
import { findingsOf } from "../../src/protocol/doctor/findings.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { resolveOverlaySettings } from "../../src/protocol/overlay/settings.ts";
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
  await found(sim, counted, { interfaces: ["10.0.0.1", "10.9.9.9"] });
  assert.equal(open, 0);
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
