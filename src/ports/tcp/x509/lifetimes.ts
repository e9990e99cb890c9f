/**
 * Reads the dates of the certificates that a node presents.
 *
 * @module
 */
import type { X509Certificate } from "node:crypto";
import { attempt } from "../tls.ts";
import { hasSigned, readCertificates } from "./certificates.ts";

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
  const all = readCertificates(cert + ca);
  const latestFirst = all.toSorted((a, b) =>
    Date.parse(b.validTo) - Date.parse(a.validTo)
  );
  const chain = new Set(all.slice(0, 1));
  for (const one of chain) {
    chain.add(latestFirst.find((by) => hasSigned(by, one)) ?? one);
  }
  return [...chain];
}

function nameOf(one: X509Certificate): string {
  return attempt(() => one.subject.replaceAll("\n", ", ")) || one.serialNumber;
}
