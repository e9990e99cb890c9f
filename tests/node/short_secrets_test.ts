/**
 * Beyond loopback, an overlay's keys and HTTP passwords need 16 characters.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  type HttpSettings,
  type NodeSettings,
  type OverlaySettings,
  SettingsError,
  startNode,
} from "../../mod.ts";
import { realClock } from "../../src/ports/clock.ts";
import { resolveHttp } from "../../src/protocol/settings/http.ts";
import { shortPasswords } from "../../src/protocol/settings/short_secrets.ts";
import { simulation } from "../../src/sim/mod.ts";

const short = "fifteen letters", long = "sixteen letters!";

/** With the real clock, a node doesn't count as simulated. Its packets still stay in the simulated network. */
function lan(isReal = true) {
  const sim = simulation({ seed: 1 }), host = sim.host("10.0.0.1");
  const world = isReal ? { ...host, clock: realClock } : host;
  const base = { name: "a@10.0.0.1", topologies: {}, warnings: false };
  const start = (settings: NodeSettings = {}) =>
    sim.settle(startNode({ ...base, ...settings }, world));
  return { sim, start };
}

async function refusalOf(attempt: Promise<unknown>): Promise<string> {
  const error = await attempt.then(() => "accepted", (error) => error);
  assert.ok(error instanceof SettingsError, String(error));
  assert.ok(!error.message.includes(short));
  return error.message;
}

type Place = Omit<OverlaySettings, "symmetric_key">;

const group = { ip: "239.1.2.3" };
const onNetwork: readonly Place[] = [
  {},
  { multicast: { local_iface_address: "10.0.0.1" } },
  { multicast: { local_iface_address: "all" } },
  { port: 6666, multicast: group },
  // A multicast overlay ignores `ip`.
  { port: 6666, ip: "127.0.0.1", multicast: group },
  { port: 6666, ip: "10.0.0.1" },
  { port: 6666, ip: "0.0.0.0" },
  { seeds: [] },
];
const onLoopback: readonly Place[] = [
  { multicast: { local_iface_address: "127.0.0.1" } },
  { port: 6666, multicast: { ...group, local_iface_address: "127.0.0.1" } },
  { port: 6666, ip: "127.0.0.1" },
];

Deno.test("a short key is refused on the network, and works on loopback and in simulations", async () => {
  const starts = async (isReal: boolean, town: OverlaySettings) => {
    const { sim, start } = lan(isReal);
    const node = await start({ overlays: { town } });
    assert.deepEqual(node.overlays.names(), ["town"]);
    await sim.settle(node.stop());
  };
  for (const place of onNetwork) {
    assert.match(
      await refusalOf(starts(true, { ...place, symmetric_key: short })),
      /^overlays\.town\.symmetric_key: it has 15 characters, .*openssl rand .*To stay on this computer, .*127\.0\.0\.1/,
    );
    await starts(true, { ...place, symmetric_key: long });
    await starts(false, { ...place, symmetric_key: "x" });
  }
  for (const place of onLoopback) {
    await starts(true, { ...place, symmetric_key: "x" });
  }
});

Deno.test("a running node refuses a short key in a list, and a move from loopback with one", async () => {
  const { sim, start } = lan();
  const town = { ...onLoopback[0], symmetric_key: short };
  const node = await start({ overlays: { town } });
  const symmetric_keys = [{ id: "1", key: long }, { id: "2", key: short }];
  assert.match(
    await refusalOf(
      node.overlays.add("shop", { symmetric_key: long, symmetric_keys }),
    ),
    /^symmetric_keys\.1\.key: it has 15 characters[^\n]*$/,
  );
  assert.match(
    await refusalOf(
      node.overlays.reconfigure("town", { symmetric_key: "protected" }),
    ),
    /^symmetric_key: it has 15 characters/,
  );
  const { multicast } = node.overlays.settings("town");
  assert.equal(multicast?.local_iface_address, "127.0.0.1");
  await sim.settle(node.stop());
});

Deno.test("a topology's secret has no minimum", async () => {
  const { sim, start } = lan();
  const node = await start({ topologies: { gossip: { secret: "x" } } });
  assert.deepEqual(node.topologies.names(), ["gossip"]);
  await sim.settle(node.stop());
});

Deno.test("a short password is refused if other hosts can reach the server, also through a proxy", async () => {
  const { sim, start } = lan();
  const node = await start();
  const reachable: readonly HttpSettings[] = [
    { address: "0.0.0.0", tls: true },
    { address: "::", insecure: true },
    { trusted_proxies: ["127.0.0.1"] },
  ];
  for (const user of ["superuser", "rest_user"]) {
    const withPassword = (password: string, place: HttpSettings) => ({
      ...place,
      [user]: { username: "root", password },
    });
    const refusal = new RegExp(
      `^http.${user}.password: it has 15 characters, .*openssl rand .*listen on 127.0.0.1`,
    );
    for (const place of reachable) {
      const http = withPassword(short, place);
      assert.match(await refusalOf(start({ http })), refusal);
      assert.match(await refusalOf(node.reconfigureHttp(http)), refusal);
      assert.deepEqual(shortPasswords(resolveHttp(http), sim.clock), []);
      const longer = resolveHttp(withPassword(long, place));
      assert.deepEqual(shortPasswords(longer), []);
    }
    for (const address of ["127.0.0.1", "::1"]) {
      const local = resolveHttp(withPassword("x", { address }));
      assert.deepEqual(shortPasswords(local), []);
    }
  }
  await sim.settle(node.stop());
});
