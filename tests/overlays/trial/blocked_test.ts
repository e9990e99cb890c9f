/**
 * What members report if a busy event loop or a firewall blocks them.
 *
 * - A subscriber that is busy until its publisher has stopped gets the first events in order, and then one gap exactly if
 *   some are missing.
 * - The publisher's warning advises `flush()` unless the program has called it after its last event.
 * - A firewall causes one problem, which lasts as long as the firewall does.
 */
import assert from "node:assert/strict";
import {
  connectOverlay,
  defineOverlay,
  type NodeSettings,
  problemsOf,
  startNode,
  type World,
} from "rookery";
import { type Simulation, simulation } from "rookery/sim";
import * as fc from "fast-check";
import { isFullRun, someOf } from "../../support/sim_scenario.ts";
import { Run } from "./run.ts";
import { key, multicast } from "../worlds.ts";

const settings = { topologies: {}, overlays: { shop: multicast() } };
const shop = defineOverlay<{ type: "price"; n: number }>("shop");

async function startMember(sim: Simulation, isClient: boolean, world: World) {
  if (isClient) {
    const client = await sim.settle(
      connectOverlay({ port: 6667, symmetric_key: key }, world),
    );
    return { bus: shop.via(client), stop: () => sim.settle(client.close()) };
  }
  const node = await sim.settle(startNode(settings, world));
  return { bus: shop.via(node), stop: () => sim.settle(node.stop()) };
}

const ways = ["node to node", "node to client", "client to node"] as const;

interface Job {
  readonly count: number;
  readonly pauseMs?: number;
  /** The number of the event after which the job calls `flush()`. */
  readonly flushAfter?: number;
}

/** Publishes events and stops, while the subscriber's event loop is blocked. */
async function runJob(
  way: typeof ways[number],
  { count, pauseMs = 100, flushAfter }: Job,
) {
  const sim = simulation({ seed: 1 }), warnings: string[] = [];
  const busy = new Run(
    sim,
    way === "node to node" ? "10.0.0.2" : "10.0.0.1",
    false,
  );
  const warn = (line: string) => void warnings.push(line);
  const startSubscriber = () =>
    startMember(sim, way === "node to client", { ...busy.world(), warn() {} });
  // A client needs its node to be running.
  const node = way === "client to node" ? await startSubscriber() : undefined;
  const publisher = await startMember(sim, node !== undefined, {
    ...sim.host("10.0.0.1"),
    warn,
  });
  const subscriber = node ?? await startSubscriber();
  const got: (number | "gap")[] = [];
  subscriber.bus.on("price", ({ n }) => void got.push(n), {
    onMissed: () => void got.push("gap"),
  });
  await sim.advanceAsync(3_000);
  const resume = busy.block();
  let silent: readonly string[] = [];
  for (let n = 1; n <= count; n++) {
    publisher.bus.publish({ type: "price", n });
    if (n === flushAfter) silent = await sim.settle(publisher.bus.flush());
    await sim.advanceAsync(pauseMs);
  }
  await publisher.stop();
  // The last datagrams must join those that wait, as in a real socket.
  await sim.advanceAsync(100);
  resume();
  await sim.advanceAsync(1_000);
  await subscriber.stop();
  return { got, silent, warnings: warnings.join("\n") };
}

for (const way of someOf("blocked ways", ways)) {
  Deno.test(`${way}: a subscriber that is busy until the publisher stops gets a gap exactly if it misses events`, async () => {
    assert.deepEqual((await runJob(way, { count: 3 })).got, [1, 2, 3]);
    assert.equal((await runJob(way, { count: 40 })).got.at(-1), "gap");
    const jobs = fc.record({
      count: fc.integer({ min: 1, max: 400 }),
      spanMs: fc.nat(8_000),
    });
    await fc.assert(
      fc.property(jobs, async ({ count, spanMs }) => {
        const { got } = await runJob(way, {
          count,
          pauseMs: Math.floor(spanMs / count),
        });
        const first = got.filter((it) => it !== "gap").map((_, at) => at + 1);
        assert.deepEqual(got, first.length < count ? [...first, "gap"] : first);
      }),
      { numRuns: isFullRun ? 100 : 3 },
    );
  });

  Deno.test(`${way}: the warning advises flush() unless that followed the last event`, async () => {
    for (const flushAfter of [undefined, 2]) {
      const { warnings } = await runJob(way, { count: 3, flushAfter });
      assert.match(warnings, /, stopped: lost events.* Await flush\(\)/);
    }
    const { warnings, silent } = await runJob(way, { count: 3, flushAfter: 3 });
    assert.match(warnings, /, stopped: lost events.* a member was silent/);
    assert.doesNotMatch(warnings, /flush/);
    assert.equal(silent.length, 1);
  });
}

const senders: Readonly<Record<string, NodeSettings>> = {
  "a multicast overlay": settings,
  "a topology": { name: "a@10.0.0.1", topologies: { lan: { announce: true } } },
};

for (const [name, settings] of Object.entries(senders)) {
  for (const code of someOf(name, ["no_route", "permission_denied"] as const)) {
    Deno.test(`a firewall that causes ${code} in ${name} is one problem, which ends with it`, async () => {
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
            const failure = {
              during: "send",
              code,
              message: "No",
              to,
            } as const;
            sim.clock.setTimeout(() => handlers.failed(failure), 1);
          },
        };
      };
      const warn = (line: string) => void lines.push(line);
      await using node = await sim.settle(
        startNode(settings, { ...host, udp: { open }, warn }),
      );
      const severities = async () =>
        (await problemsOf(node)).filter(({ kind }) =>
          kind === "network_refused"
        )
          .map(({ severity }) => severity);
      const ends = () =>
        lines.filter((it) => it.endsWith("works again")).length;
      isBlocked = true;
      await sim.advanceAsync(310_000);
      assert.deepEqual([ends(), await severities()], [0, ["critical"]]);
      assert.match(lines.join("\n"), /No: .*firewall/);
      isBlocked = false;
      // A topology retries less often.
      await sim.advanceAsync(name === "a multicast overlay" ? 9_000 : 90_000);
      assert.deepEqual([ends(), await severities()], [1, []]);
    });
  }
}
