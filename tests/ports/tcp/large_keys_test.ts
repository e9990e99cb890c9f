/** Our verification of signatures, against certificates from openssl. */

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { hasSigned } from "../../../src/ports/tcp/x509/certificates.ts";
import {
  type CertificateParts,
  partsOf,
} from "../../../src/ports/tcp/x509/der.ts";
import {
  verifyP521,
  verifyRsa,
} from "../../../src/ports/tcp/x509/large_keys.ts";
import {
  authority,
  curve,
  type Identity,
  issue,
} from "../../support/certificates.ts";
import { needs } from "../../support/needs.ts";
import { isFullRun } from "../../support/sim_scenario.ts";

const pss = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen";
const ofRsa = ["-sha256", "-sha512", `-sha384 ${pss}:digest`, `${pss}:max`];

/** The arithmetic is the same for small keys. With 1,025 bits, the message of PSS is a byte shorter than the key. */
const kinds = [
  ["RSA", "rsa:1024", verifyRsa, ofRsa],
  ["RSA of an odd size", "rsa:1025", verifyRsa, ofRsa],
  [
    "P-521",
    curve("P-521"),
    verifyP521,
    Array<string>(isFullRun ? 100 : 3).fill("-sha256"),
  ],
] as const;

for (const [name, kind, verify, signings] of kinds) {
  Deno.test({
    name: `${name}: a signature fits only its own key and body`,
    ignore: needs("openssl"),
  }, () => {
    const by = authority({ key: kind }), { key } = parts(by);
    const other = parts(authority({ key: kind }));
    for (const signing of signings) {
      const leaf = issue({ by, signing }), { body, signature } = parts(leaf);
      const replay = by.cert + leaf.cert;
      assert(verify(key, { body, signature }), replay);
      assert(!verify(other.key, { body, signature }), replay);
      assert(!verify(key, { body: other.body, signature }), replay);
      const invalid = [
        signature.with(-1, signature.at(-1)! ^ 1),
        signature.with(0, signature[0]! ^ 1),
        Uint8Array.of(0, ...signature),
        Uint8Array.of(...signature, 0),
        new Uint8Array(),
        new Uint8Array(signature.length).fill(0xff),
        Uint8Array.of(0x30, 6, 2, 1, 0, 2, 1, 0),
      ];
      for (const signature of invalid) {
        assert(!verify(key, { body, signature }), replay);
      }
    }
  });
}

Deno.test({
  name: "a signature with RSA-PSS may have a salt of any length",
  ignore: needs("openssl"),
}, () => {
  const key = "rsa:1024", by = authority({ key }), other = authority({ key });
  for (const salt of [0, 20, "digest", "max"]) {
    const { cert } = issue({ by, signing: `${pss}:${salt}` });
    const results = [by, other].map((it) =>
      hasSigned(new X509Certificate(it.cert), new X509Certificate(cert))
    );
    assert.deepEqual(results, [true, false], by.cert + cert);
  }
});

function parts({ cert }: Identity): CertificateParts {
  return partsOf(new Uint8Array(new X509Certificate(cert).raw));
}
