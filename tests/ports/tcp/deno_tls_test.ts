/** Our check of a server's chain, with input that is damaged or repetitive. */

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import type { ConnectionOptions, PeerCertificate } from "node:tls";
import { requireSigned } from "../../../src/ports/tcp/deno_tls.ts";
import { contentsOf } from "../../../src/ports/tcp/x509/der.ts";
import { authority, type Identity, issue } from "../../support/certificates.ts";
import { needs } from "../../support/needs.ts";

const ignore = !("Deno" in globalThis) || needs("openssl");

function derOf({ cert }: Identity): Uint8Array {
  return new X509Certificate(cert).raw;
}

function isTrusted(root: Identity, ...sent: readonly Uint8Array[]): boolean {
  const options: ConnectionOptions = {
    ca: root.cert,
    checkServerIdentity: () => undefined,
  };
  requireSigned(options);
  const peer = sent.reduceRight<object>(
    (issuerCertificate, raw) => ({ raw, issuerCertificate }),
    {},
  );
  return !options.checkServerIdentity!("localhost", peer as PeerCertificate);
}

Deno.test({
  name: "a damaged certificate is refused without an exception",
  ignore,
}, () => {
  const key = "ed25519", root = authority({ key });
  const own = derOf(issue({ by: root }));
  const foreign = derOf(issue({ by: authority({ key }) }));
  assert(isTrusted(root, own));
  for (const der of [own, foreign]) {
    const withLongTag = Uint8Array.of(0x3f, 0x10, ...der.subarray(1));
    assert(!isTrusted(root, withLongTag));
  }
  for (const at of foreign.keys()) {
    assert(!isTrusted(root, foreign.subarray(0, at)));
    assert(!isTrusted(root, Uint8Array.from(foreign).with(at, 0x80)));
  }
});

Deno.test({
  name: "copies of an authority don't multiply the checks of signatures",
  ignore,
}, () => {
  const root = authority(), other = authority();
  const sent = [
    issue({ by: other }),
    ...Array(7).fill(root),
    ...Array(8).fill(other),
  ];
  const { prototype } = X509Certificate, { verify } = prototype;
  let checks = 0;
  prototype.verify = function (key): boolean {
    checks++;
    return verify.call(this, key);
  };
  try {
    assert(!isTrusted(root, ...sent.map(derOf)));
  } finally {
    prototype.verify = verify;
  }
  assert.equal(checks, sent.filter((it) => it !== root).length);
});

Deno.test("a sequence has no contents if it or an element is truncated", () => {
  const read = (...bytes: number[]) => contentsOf(Uint8Array.from(bytes));
  assert.deepEqual(read(0x30, 3, 2, 1, 7), [Uint8Array.of(7)]);
  assert.deepEqual(read(0x30, 4, 2, 1, 7), []);
  assert.deepEqual(read(0x30, 3, 2, 2, 7), []);
});
