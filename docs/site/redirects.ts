/**
 * Keeps the addresses of released pages working. Redirects are pages, so that any file server can host the site.
 *
 * @module
 */
import { posix } from "node:path";

/** By former page, the one that has its subject now. */
export const moved: Readonly<Record<string, string>> = {
  "examples/restaurant": "examples/building",
  "guides/durable_alternatives": "reference/alternatives",
  "guides/network": "reference/lan",
  "guides/restaurant": "guides/mqtt",
  "internals/decisions/0034-elixir-cluster":
    "internals/decisions/0023-elixir-cluster",
  "internals/decisions/0035-tour": "internals/decisions/0024-tour",
  "reference/streams": "reference/logs",
  "reference/typed_events": "reference/overlays",
};

/** The HTML of each redirect, by its path in the site. */
export function redirects(): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(moved).map(([from, to]) => [
      `${from}.html`,
      redirectTo(posix.relative(posix.dirname(`/${from}`), `/${to}.html`)),
    ]),
  );
}

/** The script keeps the section, which a refresh would drop. */
function redirectTo(address: string): string {
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Moved</title>
<link rel="canonical" href="${address}">
<script>location.replace("${address}" + location.hash)</script>
<noscript><meta http-equiv="refresh" content="0; url=${address}"></noscript>
<a href="${address}">This page has moved.</a>
</html>
`;
}
