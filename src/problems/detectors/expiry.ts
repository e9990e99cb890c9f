/**
 * Finds certificates that expire soon, or have expired. Open connections outlive a certificate, so nothing else shows its
 * end before the next deployment.
 *
 * @module
 */
import type { Finding } from "../finding.ts";

const weekMs: number = 7 * 86_400_000;

interface Lifetime {
  /** The name of an authority; undefined for the node's own certificate. */
  readonly authority: string | undefined;
  readonly fromMs: number;
  readonly toMs: number;
}

/** The chains of `distribution.tls` and `http.tls`. */
export type Certificates = Readonly<
  Record<"distribution" | "http", readonly Lifetime[]>
>;

type Expiry = Record<"expiring" | "expired", Omit<Finding, "kind">[]>;

export function expiryOf(
  certificates: Certificates | undefined,
  wallMs: number,
  hasMetOthers: boolean,
): Expiry {
  const found: Expiry = { expiring: [], expired: [] };
  for (const part of ["distribution", "http"] as const) {
    for (const { authority, fromMs, toMs } of certificates?.[part] ?? []) {
      const isDue = toMs - wallMs < noticeMs(toMs - fromMs);
      if (!isDue) continue;
      const isOver = toMs <= wallMs;
      const code = isOver ? "tls_expired" : "tls_expiring";
      found[isOver ? "expired" : "expiring"].push({
        about: { part: "certificate", of: part, authority },
        cause: { code, of: part, atMs: toMs },
        // A node that needs no other loses nothing. One that can't reach its seeds reports `alone`.
        isIntended: part === "distribution" && !hasMetOthers,
      });
    }
  }
  return found;
}

/** A person needs a week. Programs renew short-lived certificates, some of them in the last hour. */
function noticeMs(lifeMs: number): number {
  return lifeMs > 10 * weekMs ? weekMs : lifeMs / 50;
}
