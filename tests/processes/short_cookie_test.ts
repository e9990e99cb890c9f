/**
 * A cookie under 16 characters stays on its computer. These nodes run in real time, since simulations take any cookie,
 * but a mock takes what they would bind or dial beyond loopback.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, type NodeEvent, startNode } from "../../mod.ts";
import { realWorld } from "../../src/ports/real_world.ts";
import type { TcpNetwork } from "../../src/ports/world.ts";
import type { DistributionSettings } from "../../src/protocol/distribution/settings.ts";
import { authority, issue } from "../support/certificates.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { eventsOf } from "../support/sim_distribution.ts";

const cookie = "15 characters..", far = "web@192.0.2.7";

function scene() {
  const world = realWorld(), erl_epmd_port = freePort();
  const events: NodeEvent[] = [], bound: string[] = [], dialled: string[] = [];
  const tcp: TcpNetwork = {
    listen(at, handlers) {
      bound.push(at.address);
      return world.tcp.listen(
        { ...at, address: "127.0.0.1" },
        { ...handlers, listening: () => handlers.listening(at) },
      );
    },
    connect(to, handlers) {
      dialled.push(to.host);
      return world.tcp.connect(
        { host: "127.0.0.1", port: freePort() },
        handlers,
      );
    },
  };
  const settings = (more: Partial<DistributionSettings>) => ({
    cookie,
    erl_epmd_port,
    ...more,
  });
  const start = (
    name: string,
    more: Partial<DistributionSettings> = {},
  ): Promise<Node> =>
    startNode(
      { name, topologies: {}, warnings: false, distribution: settings(more) },
      { ...world, tcp },
      (event) => events.push(event),
    );
  return { events, bound, dialled, settings, start };
}

Deno.test("a node that other hosts can reach refuses a short cookie, and says how to stay on loopback", async () => {
  const { start, bound } = scene();
  await assert.rejects(start("a@192.0.2.1"), {
    name: "SettingsError",
    message: /^distribution\.cookie: it has 15 .*openssl rand.*@127\.0\.0\.1$/,
  });
  await assert.rejects(
    start("a@127.0.0.1", { address: "0.0.0.0", tls: true }),
    /set distribution\.address to 127\.0\.0\.1$/,
  );
  // With only the address changed, it would start, but not dial nodes with names like its own.
  await assert.rejects(
    start("a@192.0.2.1", { address: "0.0.0.0" }),
    /set distribution\.address to 127\.0\.0\.1, and end the node's name with/,
  );
  assert.equal(bound.length, 0);
  await using _ = await start("a@192.0.2.1", { cookie: `${cookie}.` });
  assert(bound.includes("0.0.0.0"));
});

Deno.test("a change can't expose a short cookie", async () => {
  const { start, settings, bound } = scene();
  await using node = await start("a@127.0.0.1");
  const open = settings({ address: "0.0.0.0" });
  await assert.rejects(node.reconfigureDistribution(open), /at least 16/);
  assert.deepEqual(bound, ["127.0.0.1"]);
  await node.reconfigureDistribution({ ...open, tls: false });
  await assert.rejects(node.reconfigureDistribution(open), /at least 16/);
});

Deno.test("a node with a short cookie dials no other host, and says why", async () => {
  const { start, events, dialled } = scene();
  await using node = await start("a@127.0.0.1", { connect: [far] });
  await eventually(() => {
    const [failed] = eventsOf({ events }, "connect_node_error");
    assert.equal(failed?.detail, "short_cookie");
  });
  await assert.rejects(node.connect("b@example.invalid"), {
    reason: "short_cookie",
    message: /cookie has fewer than 16/,
  });
  await assert.rejects(node.connect("b@localhost"), { reason: "refused" });
  assert.deepEqual(dialled, ["localhost"]);
});

Deno.test({
  name:
    "a short cookie is accepted where it makes no certificate, with a warning unless certificates are verified",
  ignore: needs("openssl"),
}, async () => {
  const by = authority(), own = { ca: by.cert, ...issue({ by }) };
  const kinds = [
    [false, 1],
    [{ ...own, verify: "none" }, 1],
    [own, 0],
  ] as const;
  for (const [tls, count] of kinds) {
    const { start, events, dialled } = scene();
    await using node = await start("a@127.0.0.1", { address: "0.0.0.0", tls });
    await assert.rejects(node.connect(far), { reason: "refused" });
    assert.deepEqual(dialled, ["192.0.2.7"]);
    assert.deepEqual(
      eventsOf({ events }, "distribution_warning").map((it) => it.reason),
      Array(count).fill("short_cookie"),
    );
  }
});
