/**
 * Refuses requests from pages of other sites, which a browser lets through to any address that it can reach.
 *
 * @module
 */
import { Problem } from "../../protocol/problem_document.ts";

/**
 * Returns an error response if the host name is unknown or the request comes from a page of another origin.
 *
 * A page can make its own host name resolve to our address, and then call us as its own origin (DNS rebinding). So only
 * names of this host and those in `hosts` are accepted.
 */
export function refusalOf(
  { url, headers, method }: Request,
  hosts: readonly string[],
): Response | undefined {
  const { hostname, origin, pathname } = new URL(url);
  if (!isLoopback(hostname) && !hosts.includes(hostname)) {
    return new Problem(
      421,
      `Unknown host name ${hostname}. To allow it, add it to the option hosts`,
    ).toResponse();
  }
  const from = headers.get("origin");
  const site = headers.get("sec-fetch-site") ?? "none";
  const isOwn = (from === null || from === origin) &&
    (site === "same-origin" || site === "none");
  // A link from another site may open the page, because that site can't read it.
  const isNavigation = method === "GET" && from === null &&
    isPagePath(pathname) && headers.get("sec-fetch-mode") === "navigate";
  if (isOwn || isNavigation) return undefined;
  return new Problem(403, "Only the inspector's own page may send this request")
    .toResponse();
}

/**
 * Whether the page is served at a path. From `/x/` and from `/inspector`, its relative links `./inspector/…` lead back to the
 * inspector. Some frameworks remove a slash at the end.
 */
export function isPagePath(pathname: string): boolean {
  return pathname.endsWith("/") ||
    /^(?!.*\/inspector\/).*\/inspector$/.test(pathname);
}

function isLoopback(hostname: string): boolean {
  return hostname === "localhost" || hostname.endsWith(".localhost") ||
    hostname === "[::1]" || /^127(?:\.\d{1,3}){3}$/.test(hostname);
}
