/**
 * The command without options announces itself on the loopback interface, where libcluster nodes listen too.
 *
 * @module
 */
import assert from "node:assert/strict";
import { runNode } from "../../src/node.ts";
import type { LoopbackRole } from "../../src/protocol/topology/loopback.ts";
import { simulation } from "../../src/sim/mod.ts";

function computer() {
  const sim = simulation({ seed: 1 }), heartbeats = { count: 0 };
  sim.network.watch(({ what, bytes }) => {
    const isHeartbeat = new TextDecoder().decode(bytes).startsWith(
      "heartbeat::",
    );
    if (what === "sent" && isHeartbeat) heartbeats.count++;
  });
  const start = (name: string, loopback: LoopbackRole, ip = "10.0.0.1") =>
    sim.settle(
      runNode({ name: `${name}@${ip}` }, { world: sim.host(ip), loopback }),
    );
  return { sim, heartbeats, start };
}

Deno.test("a plain node sends as many heartbeats as libcluster, even if other nodes send probes", async () => {
  const { sim, heartbeats, start } = computer();
  await start("a", "announce");
  await start("b", "listen");
  for (let n = 0; n < 20; n++) {
    await using _elsewhere = await start("c", "listen", "10.0.0.2");
    await sim.advanceAsync(15_000);
  }
  assert.equal((heartbeats.count / 300).toFixed(1), "0.4");
});

for (
  const [role, hasRoute] of [
    ["announce", false],
    ["listen", true],
    ["listen", false],
  ] as const
) {
  Deno.test(`a second terminal that can ${role} finds the first at once, ${hasRoute ? "with" : "without"} a network`, async () => {
    const { sim, start } = computer();
    if (!hasRoute) sim.network.host("10.0.0.1").setInterface("down");
    const first = await start("a", "announce");
    for (let run = 0; run < 5; run++) {
      await sim.advanceAsync(1_000);
      await using second = await start("b", role);
      await sim.advanceAsync(150);
      assert.deepEqual(second.peers().map(({ node }) => node), [first.name]);
    }
  });
}

Deno.test("without a network, a terminal finds the first at once, although that knows its name as alive", async () => {
  const { sim, start } = computer();
  sim.network.host("10.0.0.1").setInterface("down");
  const first = await start("a", "announce");
  // No run says goodbye, as if each had been killed.
  for (let run = 0; run < 4; run++) {
    await sim.advanceAsync(1_000);
    const second = await start("b", "announce");
    await sim.advanceAsync(150);
    assert.deepEqual(second.peers().map(({ node }) => node), [first.name]);
  }
});
