/**
 * A node with all features stops: it notifies others, frees its ports, and doesn't wait for open connections.
 *
 * @module
 */
import assert from "node:assert/strict";
import { httpLimits } from "../../src/ports/http/server.ts";
import { TCP_CLOSING_MS_MAX } from "../../src/ports/tcp/world.ts";
import { needs } from "../support/needs.ts";
import {
  type RunningProcess,
  segment,
  type SegmentHost,
} from "../support/netns.ts";
import { NodeProcess, patienceMs } from "../support/node_process.ts";
import { exitCodeOf } from "../support/pty.ts";
import { key, port } from "./overlay_lan.ts";
import { someOf } from "../support/sim_scenario.ts";

const ignore = needs("ip", "curl", "sh");

const cookie = ["--cookie", "the cookie of this test"];

// The tests below can't measure the promised two seconds, because a busy machine may take any time. They show that a stop
// ends although clients stay, and this one bounds how long it waits for them.
Deno.test("a stopping node waits at most a second for HTTP and TCP connections", () => {
  const limitsMs = {
    HTTP: httpLimits.closingMsMax,
    TCP: TCP_CLOSING_MS_MAX,
  };
  assert.deepEqual(Object.entries(limitsMs).filter(([, ms]) => ms > 1_000), []);
});

for (const tls of someOf("stops", [[], ["--tls"]])) {
  const scheme = tls.length > 0 ? "https" : "http";

  Deno.test({
    name:
      `SIGTERM stops a node in spite of open ${scheme} connections, and it notifies other nodes`,
    ignore,
  }, async () => {
    await using lan = await segment(2);
    const here = lan.host(0), there = lan.host(1);
    // Another node serves the host's EPMD, and keeps running.
    await using epmd = NodeProcess.start(here, [
      ...["--name", `epmd@${here.address}`, "--no-gossip", "--no-http"],
      ...cookie,
    ]);
    await epmd.waitFor("epmd_serving");
    await using node = startFullNode(here, "leaves", tls);
    await node.waitFor("epmd_registered");
    await using other = startFullNode(there, "stays", tls);
    await other.waitFor("member_in", { member: "leaves" });
    await other.waitFor("node_up", { node: `leaves@${here.address}` });

    const curl = ["curl", "-sSNk", "-u", "root:root-pass"];
    const url = `${scheme}://127.0.0.1:8080`;
    await using reader = here.spawn([...curl, "-i", `${url}/v1/events`]);
    await reader.waitFor(/^HTTP\/1\.1 200/, patienceMs);
    // The body of this request never ends.
    await using slow = spawnClient(here, [
      ...[...curl, "-v", "-X", "POST", "-T", "."],
      `${url}/overlays/x`,
    ]);
    await slow.waitFor(/^> POST /, patienceMs);
    await slow.writeLine("{");
    await using silent = spawnClient(here, [
      ...["curl", "-sv", "telnet://127.0.0.1:8080"],
    ]);
    await silent.waitFor(/Connected to 127\.0\.0\.1/, patienceMs);

    node.process.kill("SIGTERM");
    assert.equal(await exitCodeOf(node.process, patienceMs), 0);

    assert.equal((await reader.status).code, 0, "the stream ended regularly");
    assert(reader.lines.includes("event: node_stopped"));
    const down = await other.waitFor("node_down", {
      node: `leaves@${here.address}`,
    });
    assert.notEqual(down.reason, "net_tick_timeout");
    await other.waitFor("member_out", { member: "leaves" });
    const eventTypes = other.events.map(({ event }) => event);
    assert(!eventTypes.includes("member_quarantine"));

    // Its ports and its name at EPMD are free.
    await using again = startFullNode(here, "leaves", tls);
    await again.waitFor("epmd_registered");
    await again.waitFor("http_listening", { port: 8080 });
    await other.waitFor("member_in", { member: "leaves" });
    await other.waitFor("node_up", { node: `leaves@${here.address}` });
    assert(!again.events.some(({ event }) => event === "epmd_refused"));
  });
}

/** Starts a client whose input stays open. Its standard error is part of its output. */
function spawnClient(
  host: SegmentHost,
  command: readonly string[],
): RunningProcess {
  const script = 'exec "$0" "$@" 2>&1';
  return host.spawn(["sh", "-c", script, ...command], { input: true });
}

/** Starts a node with an overlay, a distribution and HTTP. */
function startFullNode(
  host: SegmentHost,
  name: string,
  more: readonly string[],
): NodeProcess {
  const settings = {
    member_name: name,
    port,
    symmetric_key: key,
    multicast: { ip: "239.255.1.1" },
  };
  return NodeProcess.start(host, [
    ...["--name", `${name}@${host.address}`, ...cookie],
    ...["--overlay", `office=${JSON.stringify(settings)}`],
    ...["--http", "127.0.0.1:8080", "--superuser", "root:root-pass"],
    ...more,
  ]);
}
