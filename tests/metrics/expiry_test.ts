/** Certificates that expire, and other problems with TLS, on the simulated clock. */

import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { expiryOf } from "../../src/problems/detectors/expiry.ts";
import { lifetimesOf } from "../../src/ports/tcp/x509/lifetimes.ts";
import type { World } from "../../src/ports/world.ts";
import { authority, chain, curve, issue } from "../support/certificates.ts";
import { HttpPorts } from "../support/http_ports.ts";
import { needs } from "../support/needs.ts";

const hourMs = 3_600_000, dayMs = 24 * hourMs;
const cookie = "32_random_characters_not_a_word";
const http = { port: 8145, read_token: "t".repeat(32), local_token: false };
const ignore = needs("openssl");

/** Nodes whose network ignores TLS, and whose date can be set. */
function cluster() {
  const sim = simulation({ seed: 1 }), nodes: Node[] = [];
  let aheadMs = 0;
  function worldAt(address: string): World {
    const host = sim.host(address), { tcp, clock } = host;
    return {
      ...host,
      http: new HttpPorts(),
      clock: {
        nowMs: () => clock.nowMs(),
        wallMs: (atMs) => clock.wallMs(atMs) + aheadMs,
        setTimeout: (...timer) => clock.setTimeout(...timer),
        clearTimeout: (timer) => clock.clearTimeout(timer),
      },
      tcp: {
        connect: ({ tls: _, ...to }, handlers) => tcp.connect(to, handlers),
        listen: ({ tls: _, ...at }, handlers) => tcp.listen(at, handlers),
      },
    };
  }
  return {
    sim,
    async start(
      address: string,
      more: Parameters<typeof startNode>[0],
    ): Promise<Node> {
      const settings = {
        name: `app@${address}`,
        topologies: {},
        warnings: false,
        http,
        ...more,
      };
      nodes.push(await sim.settle(startNode(settings, worldAt(address))));
      return nodes.at(-1)!;
    },
    /** The node's problems, once they have lasted for six minutes on that day from now. */
    async problemsOn(day: number, node: Node): Promise<string[]> {
      aheadMs = Date.now() + day * dayMs - sim.clock.wallMs();
      const read = async () => {
        const headers = { authorization: `Bearer ${http.read_token}` };
        const request = new Request("http://127.0.0.1:8145/v1/problems", {
          headers,
        });
        return (await node.http!.fetch(request)).json();
      };
      await sim.settle(read());
      await sim.advanceAsync(360_000);
      const { problems } = await sim.settle(read());
      return problems.map((it: Record<string, string>) =>
        `${it.severity} ${it.kind}: ${it.subject}`
      );
    },
    async [Symbol.asyncDispose]() {
      await sim.settle(Promise.all(nodes.map((node) => node.stop())));
    },
  };
}

Deno.test({
  name:
    "a node's certificate causes advice, then a critical problem among other nodes, until it is renewed",
  ignore,
}, async () => {
  await using made = cluster();
  const { sim, start, problemsOn } = made, by = authority({ days: 400 });
  const lasting = (days: number) => ({
    cookie,
    tls: { ca: by.cert, ...issue({ by, days }) },
  });
  const node = await start("10.0.0.1", { distribution: lasting(90) });
  const subject = "certificate in distribution.tls";
  assert.deepEqual(await problemsOn(82, node), []);
  assert.deepEqual(await problemsOn(84, node), [`warning advice: ${subject}`]);
  assert.deepEqual(await problemsOn(91, node), [
    `warning network_refused: ${subject}`,
  ]);
  const other = await start("10.0.0.2", { distribution: lasting(900) });
  await sim.settle(node.connect(other.name));
  assert.deepEqual(await problemsOn(92, node), [
    `critical network_refused: ${subject}`,
  ]);
  await sim.settle(node.reconfigureDistribution(lasting(900)));
  assert.deepEqual(await problemsOn(93, node), []);
  assert.deepEqual(await problemsOn(395, node), [
    "warning advice: certificate of CN=shop-ca in distribution.tls",
  ]);
});

Deno.test({
  name:
    "the chain of http.tls is critical also on a lone node, but a certificate that nobody verifies is not",
  ignore,
}, async () => {
  await using made = cluster();
  const { sim, start, problemsOn } = made;
  const middle = authority({ name: "middle", by: authority(), days: 95 });
  const tls = chain(issue({ by: middle }), middle);
  const node = await start("10.0.0.1", {
    http: { ...http, tls },
    distribution: { cookie, tls: { ...tls, ca: middle.cert, verify: "none" } },
  });
  assert.deepEqual(await problemsOn(91, node), [
    "critical network_refused: certificate in http.tls",
    "warning advice: certificate of CN=middle in http.tls",
  ]);
  await sim.settle(
    node.reconfigureHttp({ ...http, tls: issue({ days: 900 }) }),
  );
  assert.deepEqual(await problemsOn(92, node), []);
});

Deno.test({
  name: "only the latest copies of a certificate's own issuers count",
  ignore,
}, () => {
  const root = authority({ days: 400 }),
    ofMiddle = { name: "middle", by: root };
  const middle = authority({ ...ofMiddle, days: 200 });
  const outdated = authority({ ...ofMiddle, key: middle, days: 1 });
  const { cert } = chain(issue({ by: middle }), outdated, middle);
  const ca = chain(authority({ days: 1 }), authority({ days: 900 }), root).cert;
  const days = lifetimesOf({ cert, ca }).map((it) =>
    Math.round((it.toMs - it.fromMs) / dayMs)
  );
  assert.deepEqual(days, [90, 200, 400]);
});

Deno.test({
  name: "issuers count also if Deno can't verify their kind of signature",
  ignore,
}, () => {
  const pss = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest";
  for (const [key, signing] of [[curve("P-521"), ""], ["rsa:1024", pss]]) {
    const by = authority({ key, signing, days: 400 });
    const ca = chain(authority({ key, signing, days: 900 }), by).cert;
    const days = lifetimesOf({ ...issue({ by, signing }), ca }).map((it) =>
      Math.round((it.toMs - it.fromMs) / dayMs)
    );
    assert.deepEqual(days, [90, 400], key);
  }
});

Deno.test("certificates that are renewed on schedule cause no advice", () => {
  const rows = [
    [1, 1, 0.4],
    [7, 24, 3],
    [90, 240, 160],
    [365, 360, 160],
    [3_650, 170, 160],
  ] as const;
  for (const [days, quietHours, lateHours] of rows) {
    const http = [{ authority: undefined, fromMs: -days * dayMs, toMs: 0 }];
    const counts = [quietHours, lateHours].map((hoursLeft) =>
      expiryOf({ http, distribution: [] }, -hoursLeft * hourMs, true).expiring
        .length
    );
    assert.deepEqual(counts, [0, 1], `${days} days`);
  }
});

Deno.test("a stranger with TLS at the address of a stopped seed doesn't make being alone critical", async () => {
  await using made = cluster();
  const { sim, start, problemsOn } = made, port = 9_100;
  const distribution = {
    cookie,
    tls: false,
    connect: ["app@10.0.0.1"],
    erl_epmd_port: port,
  };
  const seed = await start("10.0.0.1", { distribution });
  const last = await start("10.0.0.2", { distribution });
  await sim.advanceAsync(10_000);
  await sim.settle(seed.stop());
  sim.host("10.0.0.1").tcp.listen(
    { address: "10.0.0.1", port },
    {
      listening() {},
      failed: ({ message }) => assert.fail(message),
      accepted: (socket) => ({
        received: () => void socket.write(Uint8Array.of(21, 3, 3, 0, 2, 2, 10)),
        drained() {},
        closed() {},
      }),
    },
  );
  assert((await problemsOn(0, last)).includes("warning alone: cluster"));
  await assert.rejects(sim.settle(last.connect(seed.name)), {
    reason: "tls_required",
  });
});
