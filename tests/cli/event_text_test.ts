import assert from "node:assert/strict";
import * as fc from "fast-check";
import { jsonLine, tidyLine, tidyLines } from "../../src/cli/event_text.ts";
import type { NodeEvent, NodeNotification } from "../../src/api/events.ts";
import { warnings } from "../../src/problems/from_events.ts";
import { entryOf } from "../../src/cli/log/entry.ts";
import { textLogLine } from "../../src/cli/log/line.ts";

const atMs = Date.UTC(2025, 0, 1, 12, 34, 56, 789);
const at = "2025-01-01T12:34:56.789Z";
const node = "b@10.0.0.2";
const address = "10.0.0.2";
const topology = "gossip";
const refusal = {
  type: "socket_refused",
  topology,
  reason: "no_route",
  message: "Cannot send",
  advice: "look at the routes",
  retryInMs: 900,
} as const;

const table: [NodeNotification, string][] = [
  [
    { type: "node_started", node, topologies: ["gossip", "other"] },
    "b@10.0.0.2 started (gossip, other)",
  ],
  [{ type: "node_stopped", node }, "b@10.0.0.2 stopped"],
  [
    { type: "peer_alive", topology, node, address },
    "gossip  b@10.0.0.2 is reachable at 10.0.0.2",
  ],
  [
    { type: "peer_silent", topology, node, address },
    "gossip  b@10.0.0.2 is unreachable",
  ],
  [
    { type: "peer_forgotten", topology, node, address },
    "gossip  removed b@10.0.0.2",
  ],
  [{ type: "heartbeat_sent", topology, node }, "gossip  sent heartbeat"],
  [
    { type: "heartbeat_received", topology, node, address },
    "gossip  received heartbeat from b@10.0.0.2 (10.0.0.2)",
  ],
  [
    { type: "socket_bound", topology, address: "0.0.0.0", port: 45_892 },
    "gossip  listening on 0.0.0.0:45892",
  ],
  [
    refusal,
    "gossip  socket failed: Cannot send: look at the routes. Retrying in 900 ms",
  ],
  [
    {
      type: "announcement_refused",
      topology,
      reason: "address_unknown",
      advice: "give it a name",
    },
    "gossip  cannot announce this node: give it a name",
  ],
  [
    { type: "datagrams_refused", topology, reason: "bad_term", count: 3 },
    "gossip  refused 3 datagrams: bad_term",
  ],
  [
    { type: "actor_crashed", actor: "identity", reason: "boom" },
    "identity crashed: boom",
  ],
  [
    { type: "actor_restarted", actor: "identity", restarts: 2 },
    "identity restarted (recent restarts: 2)",
  ],
  [
    {
      type: "actor_suspended",
      actor: "actors/jobs",
      reason: "needed more than 3 restarts within 5000 ms: boom",
      restartInMs: 2_000,
    },
    "actors/jobs suspended for 2 s: needed more than 3 restarts within 5000 ms: boom",
  ],
  [
    {
      type: "supervisor_gave_up",
      actor: "overlays",
      reason: "overlays gave up: office needed more than 3 restarts",
    },
    "overlays gave up: office needed more than 3 restarts",
  ],
];

const overlay = "office";
const overlaySocket = { overlay, socket: "bridge" } as const;
const member = { overlay, member: "c", address: "127.0.0.1", port: 7 };
const overlayRefusal = {
  ...refusal,
  ...overlaySocket,
  type: "overlay_socket_refused",
} as const;

table.push(
  [{ type: "node_started", node, topologies: [] }, "b@10.0.0.2 started"],
  [{ type: "overlay_started", overlay }, "office  overlay started"],
  [{ type: "overlay_stopped", overlay }, "office  overlay stopped"],
  [{ type: "overlay_reconfigured", overlay }, "office  overlay reconfigured"],
  [
    { type: "overlay_warning", overlay, setting: "iface", message: "none" },
    "office  warning: iface: none",
  ],
  [
    { type: "overlay_socket_bound", ...overlaySocket, address, port: 1 },
    "office  bridge socket listening on 10.0.0.2:1",
  ],
  [
    { type: "member_in", ...member, local: true },
    "office  member_in c (127.0.0.1:7, local)",
  ],
  [
    { type: "member_out", ...member, local: false },
    "office  member_out c (127.0.0.1:7)",
  ],
  [
    { type: "digests_refused", overlay, reason: "bad_secret", count: 2 },
    "office  refused 2 digests: bad_secret",
  ],
);

Deno.test("in JSON, `type` is the type of a forwarded digest", () => {
  const news = {
    type: "digest_forwarded",
    overlay,
    digest: "chat",
    id: "1",
    to: ["a", "b"],
  } as const;
  assert.deepEqual(JSON.parse(jsonLine({ atMs, ...news })), {
    at,
    event: "digest_forwarded",
    overlay,
    type: "chat",
    id: "1",
    to: ["a", "b"],
  });
  assert.match(tidyLine({ atMs, ...news }), /office {2}chat 1 to a, b$/);
});

Deno.test("a dropped digest is printed with the reason", () => {
  const drop = {
    type: "digest_dropped",
    overlay,
    digest: "chat",
    id: "1",
    to: ["a", "b"],
    reason: "expired",
  } as const;
  assert.match(
    tidyLine({ atMs, ...drop }),
    /office {2}dropped chat 1 to a, b: expired$/,
  );
  const { type, reason } = JSON.parse(jsonLine({ atMs, ...drop }));
  assert.deepEqual([type, reason], ["chat", "expired"]);
  assert.match(
    tidyLine({ atMs, ...drop, to: [], reason: "no_subscriber" }),
    /office {2}dropped chat 1: no_subscriber$/,
  );
});

Deno.test("no line is printed if an overlay's socket fails again", () => {
  const line = tidyLines();
  line({ atMs, ...refusal });
  assert.match(
    line({ atMs, ...overlayRefusal }),
    /bridge socket failed: Cannot send: look/,
  );
  assert.equal(line({ atMs, ...overlayRefusal }), "");
  assert.match(
    line({ atMs, ...overlayRefusal, socket: "multicast" }),
    /multicast socket failed: Cannot send: look/,
  );
  line({
    atMs,
    type: "overlay_socket_bound",
    ...overlaySocket,
    address,
    port: 1,
  });
  assert.match(
    line({ atMs, ...overlayRefusal }),
    /bridge socket failed: Cannot send: look/,
  );
});

for (const [event, sentence] of table) {
  Deno.test(`${event.type} is printed as: ${sentence}`, () => {
    assert.equal(tidyLine({ atMs, ...event }), `12:34:56.789  ${sentence}`);
    assert.equal(tidyLines()({ atMs, ...event }), `12:34:56.789  ${sentence}`);
  });

  Deno.test(`${event.type} is printed as JSON: ${sentence}`, () => {
    const { type, ...rest } = event;
    const line = jsonLine({ atMs, ...event });
    assert.equal(line, JSON.stringify({ at, event: type, ...rest }));
  });
}

Deno.test("names from other hosts can't forge lines or move the cursor", async () => {
  const text = fc.string({ unit: "binary" });
  await fc.assert(
    fc.property(text, text, (name, where) => {
      const peer = { topology, node: name, address: where };
      for (const type of ["peer_alive", "heartbeat_received"] as const) {
        const event: NodeEvent = { atMs, type, ...peer };
        for (const line of [tidyLine(event), jsonLine(event)]) {
          assert.doesNotMatch(line, /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/u);
        }
        assert.deepEqual(JSON.parse(jsonLine(event)), {
          at,
          event: type,
          ...JSON.parse(JSON.stringify(peer)),
        });
      }
    }),
  );
});

Deno.test("no line is printed if a socket fails again for the same reason", () => {
  const line = tidyLines();
  const lineFor = (change: Partial<typeof refusal> | object = {}) =>
    line({ atMs, ...refusal, ...change }).slice("12:34:56.789  ".length);
  const full =
    "gossip  socket failed: Cannot send: look at the routes. Retrying in 900 ms";
  assert.equal(lineFor(), full);
  assert.equal(lineFor({ retryInMs: 1_800 }), "");
  assert.match(
    lineFor({ reason: "probe_lost" }),
    /failed: Cannot send: look at the routes/,
  );
  assert.equal(lineFor(), full, "the reason changed back");
});

Deno.test("no line is printed if the HTTP server fails again", () => {
  const line = tidyLines();
  const failed = { ...refusal, type: "http_refused" } as const;
  assert.match(line({ atMs, ...failed }), /look at the routes/);
  assert.equal(line({ atMs, ...failed }), "");
});

Deno.test("the system's message is printed only if there is no advice for the reason", () => {
  const message = "Cannot send: EODD: odd";
  const known = tidyLine({ atMs, ...refusal, message });
  assert.match(known, /failed: Cannot send: look/);
  const unknown = tidyLine({ atMs, ...refusal, message, reason: "unknown" });
  assert.match(unknown, /failed: Cannot send: EODD: odd: /);
});

Deno.test("the line is complete again after the socket has worked", () => {
  const line = tidyLines();
  const full = line({ atMs, ...refusal });
  assert.notEqual(line({ atMs, ...refusal }), full);
  line({ atMs, type: "socket_bound", topology, address, port: 1 });
  assert.equal(line({ atMs, ...refusal }), full);
});

Deno.test("the first failure in each topology has a complete line", () => {
  const line = tidyLines();
  line({ atMs, ...refusal });
  const other = line({ atMs, ...refusal, topology: "other" });
  assert.match(other, /other {2}socket failed: Cannot send: look/);
});

Deno.test("the output, the log and warnings join the lines of a message", () => {
  const event = { atMs, type: "store_failed", reason: "a:\n- b\n- c" } as const;
  const lines = [
    tidyLine(event),
    textLogLine(entryOf(event), { atMs, repeats: 0 }),
  ];
  warnings({ warn: (line) => lines.push(line) })(event);
  assert.equal(lines.filter((line) => line.includes("a: b; c")).length, 3);
});
