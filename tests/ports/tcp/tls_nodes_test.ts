/** Nodes whose settings for TLS don't fit. Each runtime's sockets report that differently. */

import assert from "node:assert/strict";
import { createPrivateKey } from "node:crypto";
import { type Node, type NodeEvent, startNode } from "rookery";
import { tcpFailure } from "../../../src/ports/tcp/failure.ts";
import type { DistributionSettings } from "../../../src/protocol/distribution/settings.ts";
import { connectionFindings } from "../../../src/protocol/doctor/distribution.ts";
import { authority, issue } from "../../support/certificates.ts";
import { eventually } from "../../support/eventually.ts";
import { freePort } from "../../support/free_port.ts";
import { needs } from "../../support/needs.ts";
import { eventsOf } from "../../support/sim_distribution.ts";

const ignore = needs("openssl");

function settings() {
  const by = authority(), tls = { ca: by.cert, ...issue({ by }) };
  const plain = {
    cookie: "32_random_characters_not_a_word",
    epmd_port: freePort(),
    tls: false,
  };
  return { plain, secure: { ...plain, tls } };
}

function start(
  name: string,
  distribution: DistributionSettings,
  events: NodeEvent[] = [],
): Promise<Node> {
  return startNode(
    {
      name: `${name}@127.0.0.1`,
      topologies: {},
      warnings: false,
      distribution,
    },
    undefined,
    (event) => events.push(event),
  );
}

Deno.test({
  name: "if only one node has TLS, both directions and the doctor name it",
  ignore,
}, async () => {
  const { plain, secure } = settings(), events: NodeEvent[] = [];
  await using a = await start("a", plain, events);
  await using b = await start("b", secure, events);
  await assert.rejects(
    a.connect(b.name),
    (error: Error & { reason: string }) => {
      assert.match(error.message, /uses? TLS/);
      const [finding] = connectionFindings({
        node: b.name,
        reason: error.reason,
      });
      assert.match(finding!.advice!, /distribution\.tls/);
      return true;
    },
  );
  await assert.rejects(b.connect(a.name), /both sides use TLS/);
  await eventually(() => {
    const reasons = eventsOf({ events }, "connections_refused").map((it) =>
      it.reason
    );
    const [warning] = eventsOf({ events }, "distribution_warning");
    assert.equal(warning?.reason, "tls_required");
    return Promise.resolve(assert(reasons.includes("tls_required")));
  });
});

Deno.test({
  name: "turning TLS on warns of open connections, and a renewal doesn't",
  ignore,
}, async () => {
  const { plain, secure } = settings(), events: NodeEvent[] = [];
  await using a = await start("a", plain, events);
  await using b = await start("b", plain);
  await using lone = await start("lone", plain, events);
  await a.connect(b.name);
  await lone.reconfigureDistribution(secure);
  await a.reconfigureDistribution(secure);
  await a.reconfigureDistribution({ ...secure, tls: settings().secure.tls });
  const reasons = eventsOf({ events }, "distribution_warning").map((it) =>
    it.reason
  );
  assert.deepEqual(reasons, ["unencrypted_connections"]);
  assert.equal(a.nodes().length, 1);
});

Deno.test({ name: "an encrypted key is refused as such", ignore }, async () => {
  const { secure } = settings(), { cert } = secure.tls;
  for (const type of ["pkcs8", "sec1"] as const) {
    const key = String(
      createPrivateKey(secure.tls.key).export({
        type,
        format: "pem",
        cipher: "aes-128-cbc",
        passphrase: "test",
      }),
    );
    await assert.rejects(
      start("a", { ...secure, tls: { ...secure.tls, key } }),
      /the key is encrypted/,
    );
    const http = {
      port: freePort(),
      tls: { cert, key },
      read_token: "t".repeat(32),
    };
    await assert.rejects(
      startNode({ topologies: {}, warnings: false, http }),
      /the key is encrypted/,
    );
  }
});

Deno.test("alerts about this side's certificate are recognised in each spelling of OpenSSL", () => {
  for (const prefix of ["SSLV3", "SSL/TLS"]) {
    for (
      const alert of [
        "CERTIFICATE_EXPIRED",
        "UNSUPPORTED_CERTIFICATE",
        "BAD_CERTIFICATE",
      ]
    ) {
      const { code, message } = tcpFailure("read", "peer", {
        code: `ERR_SSL_${prefix}_ALERT_${alert}`,
      });
      assert.equal(code, "certificate_refused");
      assert.match(message, /this side's certificate/);
    }
  }
});
