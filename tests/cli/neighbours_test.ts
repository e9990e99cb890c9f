import assert from "node:assert/strict";
import * as v from "valibot";
import type { NodeEvent, NodeSettings } from "../../mod.ts";
import { tidyLines } from "../../src/cli/event_text.ts";
import { CommandLog } from "../../src/cli/log/log.ts";
import { type RunningNode, runNode } from "../../src/node.ts";
import { loggingSchema } from "../../src/protocol/settings/logging.ts";
import { simulation } from "../../src/sim/mod.ts";
import { settled } from "../support/settled.ts";
import { isFullRun } from "../support/sim_scenario.ts";

/** A node, with what the CLI prints and logs about it. */
async function printing(settings: NodeSettings) {
  const sim = simulation({ seed: 1 }), line = tidyLines();
  const events: NodeEvent[] = [], printed: string[] = [], logged: string[] = [];
  const log = new CommandLog(
    v.parse(loggingSchema, { level: "info" }),
    (text) => logged.push(text),
    sim.clock,
  );
  let created: RunningNode | undefined;
  const node = await settled(
    sim,
    runNode(settings, {
      world: sim.host("10.0.0.1"),
      onCreate: (node) => created = node,
      onEvent(event) {
        // As in `up.ts`.
        if ("problem" in event) return;
        events.push(event);
        printed.push(line(event, created));
        log.logEvent(event, created);
      },
    }),
  );
  return {
    sim,
    node,
    events,
    assertLines(count: number, pattern: RegExp): void {
      for (const lines of [printed, logged]) {
        const found = lines.filter((line) => pattern.test(line));
        assert.equal(found.length, count, `${pattern}\n${found.slice(0, 5)}`);
      }
    },
    [Symbol.asyncDispose]: () => settled(sim, node.stop()),
  };
}

const office = {
  port: 6_666,
  symmetric_key: "ours",
  multicast: { ip: "239.1.1.2", local_port: 6_667 },
};

Deno.test("lines name the current multicast groups, and events keep their fields", async () => {
  await using own = await printing({
    topologies: {
      gossip: { multicast_addr: "239.1.1.1" },
      all: { port: 9, broadcast_only: true, multicast_addr: "10.0.0.255" },
    },
    overlays: { office },
  });
  const { sim, node, events, assertLines } = own;
  assertLines(1, /gossip {2}listening on \S+, multicast group 239.1.1.1$/);
  assertLines(1, /all {2}listening on \S+, broadcast address 10.0.0.255$/);
  assertLines(1, /multicast socket listening .*, multicast group 239.1.1.2$/);
  assertLines(1, /bridge socket listening on 127.0.0.1:6667$/);
  const multicast_addr = ["239.1.1.3", "239.1.1.4"];
  await settled(sim, node.topologies.reconfigure("gossip", { multicast_addr }));
  const multicast = { ...office.multicast, ip: "239.1.1.5" };
  await settled(
    sim,
    node.overlays.reconfigure("office", { ...office, multicast }),
  );
  await sim.advanceAsync(10_000);
  assertLines(1, /multicast groups 239.1.1.3 and 239.1.1.4/);
  assertLines(1, /multicast group 239.1.1.5/);
  assert.doesNotMatch(JSON.stringify(events), /239\.1/);
});

const gossip = (secret?: string): NodeSettings => ({
  topologies: { gossip: { announce: true, ...secret && { secret } } },
});

const overlay = (changes: object): NodeSettings => ({
  topologies: {},
  overlays: { office: { ...office, ...changes } },
});

const cbc = { cipher: "aes-256-cbc" }, key = { symmetric_key: "theirs" };

for (
  const [what, ours, theirs] of [
    ["another secret", gossip("ours"), gossip("theirs")],
    ["no secret", gossip("ours"), gossip()],
    ["the only secret", gossip(), gossip("theirs")],
    ["another key", overlay({}), overlay(key)],
    ["another key for CBC", overlay(cbc), overlay({ ...cbc, ...key })],
    ["another cipher", overlay({}), overlay(cbc)],
    ["another overlay secret", overlay({}), overlay({ secret: "theirs" })],
  ] as const
) {
  Deno.test(`a neighbour with ${what} is reported once, and again after a long absence`, async () => {
    await using own = await printing(ours);
    const { sim, events, assertLines } = own;
    // A long stay has the same effect for all reasons, so an ordinary run tries it with one topology and one overlay.
    const isLong = isFullRun ||
      ["another secret", "another key"].includes(what);
    for (const visit of [1, 2]) {
      const world = sim.host(`10.0.0.${visit + 1}`);
      const neighbour = await settled(sim, runNode(theirs, { world }));
      await sim.advanceAsync(visit === 1 && isLong ? 900_000 : 30_000);
      await settled(sim, neighbour.stop());
      assertLines(visit, /refused/);
      assertLines(visit, /refused .*multicast group.* another s/);
      if (visit === 1) await sim.advanceAsync(610_000);
    }
    assert(
      events.filter(({ type }) => /s_refused/.test(type)).length >
        (isLong ? 100 : 4),
    );
  });
}

Deno.test("a neighbour hides neither other refusals nor those of other topologies", () => {
  const line = tidyLines();
  const isPrinted = (topology: string, reason: string) =>
    line({ type: "datagrams_refused", atMs: 0, count: 1, topology, reason }) !==
    "";
  assert(isPrinted("a", "wrong_secret"));
  assert(!isPrinted("a", "not_heartbeat"));
  assert(isPrinted("b", "wrong_secret"));
  assert(isPrinted("a", "peers_full") && isPrinted("a", "peers_full"));
});
