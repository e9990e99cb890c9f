/**
 * Protects against pages of other sites, which can make a browser send requests to this node: checks before a request is
 * handled, and headers of every response.
 *
 * @module
 */
import { Problem } from "../../protocol/problem_document.ts";
import type { ResolvedHttp } from "../../protocol/settings/http.ts";

/** Added to every response that doesn't set them itself. */
const securityHeaders: Readonly<Record<string, string>> = {
  "cache-control": "no-store",
  "content-security-policy":
    "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  "x-frame-options": "DENY",
  // No Strict-Transport-Security: it would apply to all other ports of the host too.
};

/**
 * Refuses unknown host names and pages of other origins.
 *
 * A page can make its own host name resolve to our address, and then call us as its own origin (DNS rebinding). So plain
 * HTTP accepts only IP addresses, `localhost` and the names in `hosts`. With TLS, the browser checks the certificate.
 *
 * @throws {Problem} 421 or 403.
 */
export function checkOrigin(
  request: Request,
  { hosts, origins }: Pick<ResolvedHttp, "hosts" | "origins">,
): void {
  const url = new URL(request.url);
  if (url.protocol === "http:" && !isOurs(url.hostname, hosts)) {
    throw new Problem(
      421,
      `Unknown host name ${url.hostname}. Use the IP address, or add the name to the setting hosts`,
    );
  }
  const origin = request.headers.get("origin");
  const isForeign = origin === null
    ? request.headers.get("sec-fetch-site") === "cross-site"
    : origin !== url.origin && !origins.includes(origin);
  // Without an origin, it may be a link that a person clicked.
  const isNavigation = origin === null && request.method === "GET" &&
    request.headers.get("sec-fetch-mode") === "navigate";
  if (isForeign && !isNavigation) {
    throw new Problem(
      403,
      "Requests from pages of other origins are not allowed. To allow one, add it to the setting origins",
    );
  }
}

/**
 * Accepts only requests of our own page, and those that no page sent. Used where a cookie authenticates the request:
 * browsers share cookies between all ports of a host, and `origins` is for pages that send credentials themselves.
 *
 * @throws {Problem} 403.
 */
export function checkOwnPage({ headers, url }: Request): void {
  const origin = headers.get("origin");
  const site = headers.get("sec-fetch-site") ?? "none";
  const { origin: own, protocol, host } = new URL(url);
  // A reverse proxy may have terminated TLS.
  const isOwn = origin === null || origin === own ||
    protocol === "http:" && origin === `https://${host}`;
  if (isOwn && (site === "same-origin" || site === "none")) return;
  throw new Problem(403, "Only the inspector's own page may send this request");
}

/** Adds security headers, and CORS headers for allowed origins. */
export function protect(
  response: Response,
  request: Request,
  { origins }: Pick<ResolvedHttp, "origins">,
): Response {
  const { headers } = response;
  for (const [name, value] of Object.entries(securityHeaders)) {
    if (!headers.has(name)) headers.set(name, value);
  }
  const origin = request.headers.get("origin");
  if (origins.length > 0) headers.append("vary", "origin");
  if (origin !== null && origins.includes(origin)) {
    headers.set("access-control-allow-origin", origin);
    headers.set(
      "access-control-expose-headers",
      "x-session-token, retry-after",
    );
    headers.set("cross-origin-resource-policy", "cross-origin");
  }
  return response;
}

/** Answers a CORS preflight request of an allowed origin. */
export function preflight(methods: readonly string[]): Response {
  return new Response(null, {
    status: 204,
    headers: {
      "access-control-allow-methods": methods.join(", "),
      "access-control-allow-headers":
        "authorization, content-type, idempotency-key, last-event-id, x-session-token",
      "access-control-max-age": "600",
    },
  });
}

function isOurs(hostname: string, hosts: readonly string[]): boolean {
  const isAddress = hostname.startsWith("[") || /^[\d.]+$/.test(hostname);
  return isAddress || hostname === "localhost" ||
    hostname.endsWith(".localhost") || hosts.includes(hostname);
}
