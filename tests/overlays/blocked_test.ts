/** What members report if a firewall or a busy event loop blocks them. */
import assert from "node:assert/strict";
import { defineOverlay, problemsOf, startNode, type World } from "rookery";
import { simulation } from "rookery/sim";
import { Run } from "./trial/run.ts";
import { multicast } from "./worlds.ts";

const settings = { topologies: {}, overlays: { shop: multicast() } };
const shop = defineOverlay<{ type: "price" }>("shop");

for (const [count, gapsDue] of [[3, 0], [40, 1]] as const) {
  Deno.test(`a subscriber that is busy for a publisher's last ${count} events gets a gap only if it misses some`, async () => {
    const sim = simulation({ seed: 1 }), run = new Run(sim, "10.0.0.2", false);
    const start = (world: World) =>
      sim.settle(startNode({ ...settings, warnings: false }, world));
    const publisher = await start(sim.host("10.0.0.1"));
    await using subscriber = await start(run.world());
    let got = 0, gaps = 0;
    const onMissed = () => void gaps++;
    shop.via(subscriber).on("price", () => void got++, { onMissed });
    await sim.advanceAsync(3_000);
    const resume = run.block();
    for (let n = 0; n < count; n++) {
      shop.via(publisher).publish({ type: "price" });
      await sim.advanceAsync(100);
    }
    await sim.settle(publisher.stop());
    resume();
    await sim.advanceAsync(1_000);
    assert.deepEqual([got < count, gaps], [gapsDue > 0, gapsDue]);
  });
}

for (const code of ["no_route", "permission_denied"] as const) {
  Deno.test(`a firewall that causes ${code} is one problem, which ends with it`, async () => {
    const sim = simulation({ seed: 1 }), host = sim.host("10.0.0.1");
    const lines: string[] = [];
    let isBlocked = false;
    const open: World["udp"]["open"] = (options, handlers) => {
      const socket = host.udp.open(options, handlers);
      return {
        rejoin: () => socket.rejoin(),
        close: () => socket.close(),
        send(bytes, to): void {
          if (!isBlocked) return socket.send(bytes, to);
          const failure = { during: "send", code, message: "No", to } as const;
          sim.clock.setTimeout(() => handlers.failed(failure), 1);
        },
      };
    };
    const warn = (line: string) => void lines.push(line);
    await using node = await sim.settle(
      startNode(settings, { ...host, udp: { open }, warn }),
    );
    const severities = async () =>
      (await problemsOf(node)).filter(({ kind }) => kind === "network_refused")
        .map(({ severity }) => severity);
    const ends = () => lines.filter((it) => it.endsWith("works again")).length;
    isBlocked = true;
    await sim.advanceAsync(310_000);
    assert.deepEqual([ends(), await severities()], [0, ["critical"]]);
    isBlocked = false;
    await sim.advanceAsync(9_000);
    assert.deepEqual([ends(), await severities()], [1, []]);
  });
}
