import assert from "node:assert/strict";
import { warnings } from "../../src/problems/from_events.ts";
import { type NodeNotification, startNode } from "../../mod.ts";
import { simulation } from "../../src/sim/mod.ts";
import type { Cause } from "../../src/problems/finding.ts";
import { linesPerMinuteMax } from "../../src/problems/table.ts";
import { textOf } from "../../src/problems/wording.ts";
import { adviceFor } from "../../src/protocol/advice.ts";

const refused: NodeNotification = {
  type: "http_refused",
  reason: "address_in_use",
  message: "Cannot listen on 127.0.0.1:80: listen EADDRINUSE",
  advice: "stop the other program",
  retryInMs: 250,
};
const listening: NodeNotification = {
  type: "http_listening",
  scheme: "http",
  address: "127.0.0.1",
  port: 80,
};
const inUse = lineOf("HTTP server", {
  code: "refused",
  message: "Cannot listen on 127.0.0.1:80",
  advice: "stop the other program",
});

function lineOf(subject: string, cause: Cause): string {
  return `rookery: ${subject}: ${textOf(cause)}`;
}

function unreachable(node: string): NodeNotification {
  return {
    type: "connect_node_error",
    node,
    reason: "unreachable",
    detail: "timed_out",
    advice: "check the firewall",
    durationMs: 1,
  };
}

/** The warnings for these events, which are `everyMs` apart. */
function written(news: readonly NodeNotification[], everyMs = 1_000) {
  const lines: string[] = [];
  const listener = warnings({ warn: (line) => void lines.push(line) });
  news.forEach((one, index) => listener({ atMs: index * everyMs, ...one }));
  return lines;
}

Deno.test("a problem is reported once, again when it changes, and when it is over", () => {
  assert.deepEqual(written([listening]), [], "nothing was wrong");
  assert.deepEqual(written([refused, refused, refused]), [inUse]);
  const other = { ...refused, advice: "run as root" };
  assert.deepEqual(written([refused, other, listening, listening, refused]), [
    inUse,
    lineOf("HTTP server", {
      code: "refused",
      message: "Cannot listen on 127.0.0.1:80",
      advice: "run as root",
    }),
    lineOf("HTTP server", { code: "recovered" }),
    inUse,
  ]);
});

Deno.test("a failed lookup in DNS is a warning until the name leads to nodes", () => {
  const name = "web.svc";
  const failed: NodeNotification = {
    type: "discovery_refused",
    source: name,
    reason: "dns_unavailable",
    message: "Cannot look up web.svc: EAI_AGAIN",
    advice: "check the DNS server",
    retryInMs: 5_000,
  };
  const found: NodeNotification = {
    type: "nodes_discovered",
    source: name,
    nodes: [],
  };
  assert.deepEqual(written([found, failed, found]), [
    lineOf("discovery in web.svc", {
      code: "refused",
      message: "Cannot look up web.svc",
      advice: "check the DNS server",
    }),
    lineOf("discovery in web.svc", { code: "recovered" }),
  ]);
});

Deno.test("a warning has the system's message if there is no advice for the reason", () => {
  const odd = { ...refused, reason: "unknown", message: "Cannot listen: EODD" };
  assert.deepEqual(written([odd]), [
    lineOf("HTTP server", {
      code: "refused",
      message: "Cannot listen: EODD",
      advice: "stop the other program",
    }),
  ]);
});

Deno.test("a bound socket doesn't end the warning that a node can't announce itself", () => {
  const topology = "gossip";
  const unannounced: NodeNotification = {
    type: "announcement_refused",
    topology,
    reason: "address_unknown",
    advice: "give the node a name",
  };
  const address = "0.0.0.0";
  const bound: NodeNotification = {
    type: "socket_bound",
    topology,
    address,
    port: 1,
  };
  assert.deepEqual(written([unannounced, bound]), [
    lineOf("topology gossip, announcements", {
      code: "unannounced",
      advice: "give the node a name",
    }),
  ]);
});

Deno.test("a problem that returns after a long time is reported again", () => {
  const crash: NodeNotification = {
    type: "actor_crashed",
    actor: "actors/a",
    reason: "boom",
  };
  assert.equal(written([crash, crash], 3_600_000).length, 2);
});

Deno.test("made-up names can't fill a disk or move the cursor", () => {
  const names = Array.from({ length: 6_000 }, (_, i) => `a${i}@\u001b[2J`);
  const lines = written(names.map(unreachable), 20);
  assert.equal(lines.length, 2 * linesPerMinuteMax);
  // deno-lint-ignore no-control-regex -- these must not be there
  assert(!/[\u0000-\u001f]/.test(lines.join("")));
});

Deno.test("a program without event listeners sees why nodes can't connect", async () => {
  const settings = {
    topologies: {},
    distribution: { cookie: "monster" },
  };
  for (const isSilent of [false, true]) {
    const sim = simulation({ seed: 1 });
    const lines: string[] = [];
    const started = async (name: string, cookie: string, connect: string[]) => {
      const address = name.split("@")[1]!;
      const warn = (line: string) => void lines.push(line);
      const starting = startNode(
        {
          ...settings,
          name,
          warnings: !isSilent,
          distribution: { cookie: cookie.repeat(4), connect },
        },
        { ...sim.host(address), warn },
      );
      await sim.advanceAsync(1_000);
      return await starting;
    };
    await using _a = await started("a@10.0.0.1", "monster", []);
    await using _b = await started("b@10.0.0.2", "other", ["a@10.0.0.1"]);
    await sim.advanceAsync(60_000);
    const reason = "wrong_cookie", advice = adviceFor(reason);
    assert.deepEqual(
      lines.sort(),
      isSilent ? [] : [
        lineOf("cluster", { code: "nodes_silent", names: "a@10.0.0.1" }),
        lineOf("node a@10.0.0.1", { code: "unreachable", advice }),
        lineOf("refused a connection", { code: "handshake_failed", reason }),
      ],
    );
  }
});

Deno.test("the end of EPMD is a warning only if no other takes over", () => {
  const registered: NodeNotification = { type: "epmd_registered", port: 1 };
  const serving: NodeNotification = { type: "epmd_serving", port: 1 };
  const closed: NodeNotification = {
    type: "epmd_refused",
    reason: "epmd_closed",
    advice: "check its port",
    retryInMs: 250,
  };
  assert.deepEqual(
    written([registered, closed, registered, closed, serving]),
    [],
  );
  assert.deepEqual(written([registered, closed, closed, serving]), [
    lineOf("EPMD", { code: "unregistered", advice: "check its port" }),
    lineOf("EPMD", { code: "recovered" }),
  ]);
});
