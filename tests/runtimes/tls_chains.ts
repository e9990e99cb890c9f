/**
 * Chains of certificates that a client must accept, and ones that it must refuse.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import {
  authority,
  chain,
  curve,
  type Identity,
  issue,
  ofServer,
} from "../support/certificates.ts";

export interface Row {
  readonly name: string;
  readonly server: Identity;
  /** What the client trusts. */
  readonly ca: string;
  readonly isGood: boolean;
  /** Runtimes whose own TLS doesn't support this good chain. */
  readonly except?: readonly string[];
}

export function chains(): readonly Row[] {
  return [...ofEachShape(), ...ofEachAlgorithm()];
}

function ofEachShape(): readonly Row[] {
  const root = authority(), other = authority();
  const good = (name: string, server: Identity, ca = root.cert): Row => ({
    name,
    server,
    ca,
    isGood: true,
  });
  const bad = (name: string, server: Identity): Row => ({
    ...good(name, server),
    isGood: false,
  });
  const behind = (by: Identity, extensions = ofServer): Identity =>
    chain(issue({ by, extensions }), by);
  const ofMiddle = { name: "middle", by: root }, v1 = { extensions: [] };
  const middle = authority(ofMiddle);
  const outdated = authority({ ...ofMiddle, key: middle, ageDays: 100 });
  const direct = issue({ by: root }), leaf = issue({ by: middle });
  const own = issue();
  const unusual = [...ofServer, "basicConstraints=DER:30:03:01:01:01"];
  return [
    good("direct", direct),
    good("version 1", issue({ by: root, ...v1 })),
    good("trusted itself", own, own.cert),
    good("intermediate", chain(leaf, middle)),
    good("version 1 behind an intermediate", behind(middle, [])),
    good("out of order", chain(leaf, root, middle)),
    good("intermediate in ca", leaf, middle.cert + root.cert),
    {
      ...good("only the intermediate in ca", leaf, middle.cert),
      except: ["node26", "bun"],
    },
    {
      ...good("renewed intermediate", chain(leaf, outdated, middle)),
      except: ["bun"],
    },
    good("replaced authority", direct, other.cert + root.cert),
    good("bundle", direct, [...rootCertificates, root.cert].join("\ntext\n")),
    bad("self-signed", own),
    bad(
      "other host",
      issue({
        by: root,
        name: "other",
        extensions: ["subjectAltName=DNS:other"],
      }),
    ),
    bad("other authority", issue({ by: other })),
    bad("other authority, version 1", issue({ by: other, ...v1 })),
    bad("other authority, sent along", behind(other, [])),
    bad(
      "other authority, ours sent along",
      chain(issue({ by: other, ...v1 }), root),
    ),
    bad("other authority, unusual", issue({ by: other, extensions: unusual })),
    bad("other intermediate", behind(issue({ ...ofMiddle, by: other, ...v1 }))),
    bad("issuer of version 1", behind(issue({ ...ofMiddle, ...v1 }))),
    bad("issuer is a server", behind(issue(ofMiddle), [])),
    bad("expired", issue({ by: root, ageDays: 100 })),
    bad("expired, version 1", issue({ by: root, ageDays: 100, ...v1 })),
    bad("not yet valid", issue({ by: root, ageDays: -2, ...v1 })),
    bad("expired intermediate", behind(outdated, [])),
    ...damaged(other).map((cert, at) =>
      bad(
        `damaged issuer ${at}`,
        chain(issue({ by: other, ...v1 }), { ...other, cert }),
      )
    ),
    bad("wrong key", { ...direct, key: own.key }),
    ...damaged(direct).map((cert, at) =>
      bad(`damaged ${at}`, { cert, key: own.key })
    ),
  ];
}

function ofEachAlgorithm(): readonly Row[] {
  const pss = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest";
  const kinds: readonly (readonly [key: string, ...signings: string[]])[] = [
    [curve("P-384"), "-sha256"],
    [curve("P-521"), "-sha256"],
    [curve("P-521"), "-sha512", "-sha256"],
    ["ed25519", ""],
    ["rsa:2048", "-sha256", pss],
    // Four primes are found much faster than two.
    ["rsa:4608 -pkeyopt rsa_keygen_primes:4", "-sha512", pss],
  ];
  return kinds.flatMap(([key, ...signings]) => {
    const request = { name: "Bücher", key, signing: signings[0]! };
    const root = authority(request), other = authority(request);
    return signings.flatMap((signing): Row[] => {
      const name = `${key} ${request.signing}: ${signing}`, ca = root.cert;
      const foreign = issue({ by: other, signing, extensions: [] });
      return [
        { name, ca, server: issue({ by: root, signing }), isGood: true },
        { name: `other ${name}`, ca, server: foreign, isGood: false },
      ];
    });
  });
}

/** Copies of a certificate that aren't valid DER. */
function damaged({ cert }: Identity): readonly string[] {
  const { raw } = new X509Certificate(cert);
  const longer = Buffer.from([...raw, 5, 0]);
  longer.writeUint16BE(longer.length - 4, 2);
  return [
    longer,
    Buffer.from([...raw, 0]),
    Buffer.from([0x3f, 0x10, ...raw.subarray(1)]),
    Buffer.from([0x30, 0x83, 0, ...raw.subarray(2)]),
  ].map((der) =>
    `-----BEGIN CERTIFICATE-----\n${
      der.toString("base64")
    }\n-----END CERTIFICATE-----\n`
  );
}
