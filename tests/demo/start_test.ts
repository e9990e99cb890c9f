import assert from "node:assert/strict";
import type { AnyMachineSnapshot } from "xstate";
import { startDemo } from "../../src/demo/demo.ts";
import { guestMs } from "../../src/demo/guest.ts";
import { lostParcel } from "../../src/demo/post.ts";
import { recentEvents } from "../../src/inspector/mod.ts";
import { roomKeys } from "../../src/demo/rooms.ts";
import type { RunningNode } from "../../src/node.ts";
import { crash } from "../../src/otp/mod.ts";
import { httpPorts } from "../../src/protocol/settings/http.ts";
import { simulation } from "../../src/sim/mod.ts";
import { HttpPorts } from "../support/http_ports.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { settled } from "../support/settled.ts";

Deno.test("the demo starts when no port is free for HTTP", async () => {
  const sim = simulation({ seed: 1 });
  const http = new HttpPorts();
  for (let port = httpPorts.first; port <= httpPorts.last; port++) {
    http.take(`127.0.0.1:${port}`);
  }
  const starting = startDemo({
    world: { ...sim.host("10.0.0.1"), http },
    cookie: "monster",
    http: {},
    onEvent: () => {},
    signal: new AbortController().signal,
  });
  await using demo = await settled(sim, starting);
  assert.equal(demo.nodes[0].nodes().length, 2);
});

Deno.test("rooms move to the demo's fourth node and back, and keep their rounds", async () => {
  const sim = simulation({ seed: 1 }), lost: unknown[] = [];
  const demo = await settled(
    sim,
    startDemo({
      world: { ...sim.host("10.0.0.1"), http: new HttpPorts() },
      cookie: "monster",
      http: {},
      onEvent: (event) =>
        void (event.type === "state_lost" && lost.push(event)),
      signal: new AbortController().signal,
      hasGuest: true,
    }),
  );
  const rounds = () =>
    demo.nodes.flatMap((node) => {
      const keyed = (node as RunningNode).keyed!;
      return [...keyed.keys("room")].map((key) =>
        (keyed.actor("room", key)!.getSnapshot() as AnyMachineSnapshot).context
          .round
      );
    });
  await sim.advanceAsync(guestMs / 2);
  assert.equal(rounds().length, roomKeys.length);
  await sim.advanceAsync(guestMs);
  assert(rounds().length <= roomKeys.length - 2, "east has some");
  await sim.advanceAsync(guestMs);
  assert.equal(rounds().length, roomKeys.length);
  assert(rounds().every((round) => round >= 5), `${rounds()}`);
  await sim.advanceAsync(guestMs);
  assert.deepEqual(lost, []);
  await settled(sim, Promise.resolve(demo[Symbol.asyncDispose]()));
  assert.deepEqual(sim.network.openSockets(), [], "east stops with the demo");
});

Deno.test("each ring of the client is answered by another node, also after sockets crash", async () => {
  const sim = simulation({ seed: 1 });
  const answers: number[] = [], restarted: string[] = [];
  const demo = await settled(
    sim,
    startDemo({
      world: { ...sim.host("10.0.0.1"), http: new HttpPorts() },
      cookie: "monster",
      http: {},
      onEvent: (event) =>
        void (event.type === "actor_restarted" && restarted.push(event.actor)),
      onAnswer: (ring) => answers.push(ring),
      signal: new AbortController().signal,
    }),
  );
  const north = demo.nodes[0] as RunningNode;
  await sim.advanceAsync(6_000);
  for (const path of ["overlays/town/multicast", "overlays/town/bridge"]) {
    const before = answers.length;
    crash(
      north.root.system.get(path).getSnapshot().children.socket,
      new Error("test"),
    );
    await sim.advanceAsync(10_000);
    assert(restarted.includes(path), path);
    assert(answers.length >= before + 2, `${answers}`);
  }
  assert.deepEqual(answers, answers.map((_, at) => at + 1));
  await settled(sim, Promise.resolve(demo[Symbol.asyncDispose]()));
  assert.deepEqual(sim.network.openSockets(), []);
});

Deno.test("a demo that has run for a while has no critical problem, and loses its first parcel again", async () => {
  const sim = simulation({ seed: 1 });
  const demo = await settled(
    sim,
    startDemo({
      world: { ...sim.host("10.0.0.1"), http: new HttpPorts() },
      cookie: "monster",
      http: {},
      onEvent: () => {},
      signal: new AbortController().signal,
    }),
  );
  for (let left = isFullRun ? 5 : 1; left > 0; left--) {
    await sim.advanceAsync(420_000);
    for (const node of demo.nodes) {
      const problems = await settled(sim, (node as RunningNode).problems());
      assert.deepEqual(problems.filter((it) => it.severity === "critical"), []);
    }
    const rows = recentEvents(demo.nodes, lostParcel);
    assert(rows.match(/deliver +ignored/g)!.length > 1, rows);
  }
  await settled(sim, Promise.resolve(demo[Symbol.asyncDispose]()));
});
