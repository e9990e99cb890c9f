import assert from "node:assert/strict";
import * as fc from "fast-check";
import * as v from "valibot";
import { entryOf } from "../../src/cli/log/entry.ts";
import { CommandLog, levelOf } from "../../src/cli/log/log.ts";
import { jsonLogLine, textLogLine } from "../../src/cli/log/line.ts";
import { loggingOf } from "../../src/cli/options/log.ts";
import { runNode } from "../../src/node.ts";
import type { NodeEvent } from "../../src/api/events.ts";
import { loggingSchema } from "../../src/protocol/settings/logging.ts";
import { simulation } from "../../src/sim/mod.ts";

const refused: NodeEvent = {
  type: "socket_refused",
  topology: "gossip",
  reason: "no_route",
  message: "Cannot send",
  advice: "look at the routes",
  retryInMs: 900,
  atMs: 0,
};
const silent: NodeEvent = {
  type: "peer_silent",
  topology: "gossip",
  node: "b@10.0.0.2",
  address: "10.0.0.2",
  atMs: 0,
};

Deno.test("each event is logged with its actor's path and a level", () => {
  const of = (event: NodeEvent) => {
    const { path, level } = entryOf(event);
    return `${level} ${path}`;
  };
  assert.equal(of(refused), "warning topologies/gossip/socket");
  assert.equal(of(silent), "warning topologies/gossip/peers");
  const overlay = { overlay: "office", atMs: 0 };
  assert.deepEqual(
    [
      of({ type: "overlay_started", ...overlay }),
      of({
        type: "overlay_socket_bound",
        socket: "bridge",
        ...overlay,
        address: "127.0.0.1",
        port: 1,
      }),
      of({
        type: "member_in",
        member: "a",
        ...overlay,
        address: "10.0.0.1",
        port: 1,
        local: false,
      }),
      of({
        type: "actor_crashed",
        actor: "topologies/gossip/peers/pool/x",
        reason: "boom",
        atMs: 0,
      }),
      of({ type: "distribution_listening", address: "", port: 1, atMs: 0 }),
      of({ type: "node_stopped", node: "a@b", atMs: 0 }),
    ],
    [
      "info overlays/office",
      "info overlays/office/bridge/socket",
      "info overlays/office/members",
      "error topologies/gossip/peers/pool",
      "info distribution/listener",
      "info node",
    ],
  );
});

Deno.test("an actor's level applies to all actors below it without their own", () => {
  const { level, levels } = settings({
    level: "warning",
    levels: { "topologies/gossip": "debug", "topologies/gossip/beacon": "off" },
  });
  const trials = {
    "topologies/gossip/socket": "debug",
    "topologies/gossip": "debug",
    "topologies/gossips": "warning",
    "topologies/gossip/beacon": "off",
    "topologies": "warning",
    "overlays/office": "warning",
  };
  for (const [path, expected] of Object.entries(trials)) {
    assert.equal(levelOf(path, { level, levels }), expected, path);
  }
});

Deno.test("a repeated entry is written once, and then counted", () => {
  const { clock } = simulation({ seed: 1 });
  const lines: string[] = [];
  using log = new CommandLog(
    settings({ fold_seconds: 10 }),
    push(lines),
    clock,
  );
  for (let i = 0; i < 4; i++) {
    log.logEvent({ ...refused, retryInMs: 900 * 2 ** i });
  }
  log.logEvent(silent);
  assert.equal(lines.length, 2);
  clock.advance(10_000);
  assert.equal(lines.length, 3);
  assert.match(lines[2]!, /Retrying in 7200 ms.*\(repeated 3 times\)$/);
  clock.advance(10_000);
  log.logEvent(refused);
  assert.equal(lines.length, 4, "written at once after a quiet interval");
});

Deno.test("counted entries are written when the log ends", () => {
  const { clock } = simulation({ seed: 1 });
  const lines: string[] = [];
  {
    using log = new CommandLog(settings({}), push(lines), clock);
    log.logEvent(refused);
    log.logEvent(refused);
  }
  assert.equal(lines.length, 2);
  assert.match(lines[1]!, /\(repeated 1 time\)$/);
});

Deno.test("levels can change at run time", () => {
  const { clock } = simulation({ seed: 1 });
  const lines: string[] = [];
  using log = new CommandLog(
    settings({ level: "error", fold_seconds: 0 }),
    push(lines),
    clock,
  );
  log.logEvent(silent);
  assert.deepEqual(lines, []);
  log.setLevels({
    level: "error",
    levels: { "topologies/gossip/peers": "info" },
  });
  log.logEvent(silent);
  assert.equal(lines.length, 1);
  log.reconfigure(settings({ level: "off", format: "json" }));
  log.logEvent(silent);
  assert.equal(lines.length, 1);
});

Deno.test("a debug log contains no secrets, and shows which actors stopped", async () => {
  const world = simulation({ seed: 7 });
  const lines: string[] = [];
  using log = new CommandLog(
    settings({ level: "debug", format: "json" }),
    push(lines),
    world.clock,
  );
  const starting = runNode({
    name: "a@10.0.0.1",
    topologies: {
      gossip: { secret: "correct horse", debug: true, announce: true },
    },
  }, {
    world: world.host("10.0.0.1"),
    onEvent: (event) => log.logEvent(event),
  });
  await world.advanceAsync(1_000);
  const node = await starting;
  log.follow(node.lifecycle);
  await world.advanceAsync(10_000);
  await node.stop();
  const entries = lines.map((line) => JSON.parse(line));
  assert(!lines.join("\n").includes("horse"));
  assert(
    entries.some(({ event, category }) =>
      event === "heartbeat_sent" && category === "topologies/gossip/beacon"
    ),
  );
  assert(
    entries.some(({ event, category }) =>
      event === "actor_stopped" && category === "topologies/gossip/socket"
    ),
  );
});

Deno.test("an entry is one line without control characters, whatever a node is called", async () => {
  const moment = { atMs: 0, repeats: 2 };
  await fc.assert(
    fc.property(fc.string({ unit: "binary" }), (name) => {
      const { clock } = simulation({ seed: 1 });
      const lines: string[] = [];
      const event: NodeEvent = { ...silent, node: name, address: name };
      {
        using log = new CommandLog(settings({}), push(lines), clock);
        log.logEvent(event);
      }
      const entry = entryOf(event);
      assert.equal(lines.length, 1);
      for (
        const line of [
          ...lines,
          textLogLine(entry, moment),
          jsonLogLine(entry, moment),
        ]
      ) {
        // deno-lint-ignore no-control-regex -- these must not be there
        assert(!/[\u0000-\u001f\u007f-\u009f\u2028\u202e]/.test(line));
      }
      const parsed = JSON.parse(jsonLogLine(entry, moment));
      assert.deepEqual([parsed.event, parsed.repeats], ["peer_silent", 2]);
    }),
    { numRuns: 200 },
  );
});

Deno.test("without options nothing is logged, and an unknown level is an error", () => {
  assert.equal(loggingOf(undefined), undefined);
  assert.deepEqual(loggingOf(["warning", "topologies/gossip=debug"], true), {
    level: "warning",
    levels: { "topologies/gossip": "debug" },
    format: "json",
    fold_seconds: 10,
  });
  assert.throws(
    () => loggingOf(["loud"]),
    /--log level: given "loud"; allowed/,
  );
  assert.throws(() => loggingOf(["a=loud"]), /--log levels\.a: given "loud"/);
});

function settings(given: object) {
  return v.parse(loggingSchema, given);
}

function push(lines: string[]) {
  return (line: string) => void lines.push(line);
}
