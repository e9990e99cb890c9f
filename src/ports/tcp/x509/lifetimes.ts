/**
 * Reads the dates of the certificates that a node presents.
 *
 * @module
 */
import { X509Certificate } from "node:crypto";
import { attempt, certificatesOf } from "../tls.ts";

interface Lifetime {
  /** The name of an authority; undefined for the node's own certificate. */
  readonly authority: string | undefined;
  readonly fromMs: number;
  readonly toMs: number;
}

interface Texts {
  readonly cert: string;
  readonly ca?: string | undefined;
}

/** A node asks every few seconds, and `ca` may be a large bundle. */
const known = new WeakMap<Texts, readonly Lifetime[]>();

/** Of the certificate in a setting `tls`, and of its issuers. Nothing depends on other authorities, or on outdated copies. */
export function lifetimesOf(
  tls: Texts | boolean | undefined,
): readonly Lifetime[] {
  if (typeof tls !== "object") return [];
  const lifetimes = known.get(tls) ?? chainOf(tls).map((one, at) => ({
    authority: at === 0 ? undefined : nameOf(one),
    fromMs: Date.parse(one.validFrom),
    toMs: Date.parse(one.validTo),
  }));
  known.set(tls, lifetimes);
  return lifetimes;
}

function chainOf({ cert, ca = "" }: Texts): readonly X509Certificate[] {
  const all = certificatesOf(cert + ca)
    .flatMap((pem) => attempt(() => new X509Certificate(pem)) ?? []);
  const latestFirst = all.toSorted((a, b) =>
    Date.parse(b.validTo) - Date.parse(a.validTo)
  );
  const chain = new Set(all.slice(0, 1));
  for (const one of chain) chain.add(issuerOf(one, latestFirst) ?? one);
  return [...chain];
}

/** Deno verifies only the commonest kinds of signature. For the others, the issuer's name and key identifier decide. */
function issuerOf(
  one: X509Certificate,
  all: readonly X509Certificate[],
): X509Certificate | undefined {
  const named = all.filter((by) => attempt(() => one.checkIssued(by)));
  const verified = named.find((by) => attempt(() => one.verify(by.publicKey)));
  // A root names itself, and may share that name with other roots.
  return verified ?? (named.includes(one) ? undefined : named[0]);
}

function nameOf(one: X509Certificate): string {
  return attempt(() => one.subject.replaceAll("\n", ", ")) || one.serialNumber;
}
