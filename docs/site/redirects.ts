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
  "internals/keys_and_pages": "internals/keyed",
  "internals/protocols": "internals/wire",
  "reference/kubernetes": "guides/kubernetes",
  "reference/operating": "guides/operating",
  "reference/streams": "reference/durable",
  "reference/typed_events": "reference/overlays",
  "reference/upgrading_from_0_1": "upgrading/from_0_1",
  "reference/logs": "reference/durable",
  "reference/steps": "reference/durable_machines",
  "reference/etf": "reference/api/rookery-etf",
  "reference/realtime": "reference/serve",
  "reference/saved": "reference/keyed",
};

/** For a page that was split, the sections that didn't go to the page in `moved`, or that have another name there. */
export const movedSections: Readonly<
  Record<string, Readonly<Record<string, string>>>
> = {
  "internals/keys_and_pages": {
    "#the-way-of-one-event": "internals/serve#the-way-of-one-event",
    "#the-connection": "internals/serve#the-connection",
    "#the-way-of-an-edit": "internals/serve#the-way-of-an-edit",
  },
  "internals/protocols": {
    "#keyed-actors": "internals/keyed#messages-between-nodes",
    "#durable-actors": "internals/durable#messages-between-nodes",
    "#the-stored-format": "internals/durable#the-stored-format",
    "#clients-and-servers": "internals/serve#revisions-of-the-protocol",
    "#libclusters-gossip": "reference/erlang#libclusters-gossip",
    "#refused": "reference/erlang#refused",
    "#gossiperl": "reference/erlang#gossiperl",
  },
  "reference/operating": {
    "#doctor-findings": "reference/commands#doctor",
    "#reverse-proxies": "guides/operating#behind-a-reverse-proxy",
    "#start-and-reload": "guides/operating#configuration-file",
  },
  "reference/logs": {
    "#reading": "reference/api/rookery-durable#log",
    "#writing": "reference/api/rookery-durable#ownlog",
    "#streams-that-end": "reference/api/rookery-durable#logpolicy",
    "#how-a-loop-ends": "reference/api/rookery-durable#runerrorcode",
  },
  "reference/steps": {
    "#stepname-work-policy": "reference/api/rookery-durable#runstep",
    "#attempts": "reference/api/rookery-durable#steppolicy",
    "#limits-and-requeue": "reference/api/rookery-durable#workpolicyrequeue",
    "#see-the-steps": "reference/api/rookery-durable#stepstatus",
    "#repeat-a-step": "reference/api/rookery#durablehandleretry",
    "#a-function-that-is-hosted-by-itself":
      "reference/api/rookery-durable#stepshostoptions",
  },
  "reference/realtime": {
    "#prerendered-snapshots": "reference/api/rookery-client#prerendered",
    "#credentials-and-token-refresh":
      "reference/api/rookery-client#connectoptionsheaders",
    "#changing-the-user": "reference/api/rookery-client#clientreconnect",
  },
  "reference/saved": {
    "#eviction": "reference/api/rookery-durable#memoryoptionskeysmax",
    "#options": "reference/api/rookery-durable#hostoptions",
    "#crashes-failover-and-network-partitions":
      "reference/keyed#crashes-and-failover",
    "#shutdown": "reference/keyed#how-long-a-stop-takes",
    "#changing-the-machine": "reference/keyed#incompatible-machines",
    "#costs-and-limits": "reference/keyed#limits",
  },
};

/** The HTML of each redirect, by its path in the site. */
export function redirects(): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(moved).map(([from, to]) => [
      `${from}.html`,
      redirect(from, to),
    ]),
  );
}

/** The relative address of a page, or of one of its sections. */
function addressOf(target: string, from: string): string {
  return posix.relative(posix.dirname(`/${from}`), `/${target}`).replace(
    /(?=#)|$/,
    ".html",
  );
}

/** The script keeps the section, which a refresh would drop. */
function redirect(from: string, to: string): string {
  const address = addressOf(to, from);
  const sections = JSON.stringify(
    Object.fromEntries(
      Object.entries(movedSections[from] ?? {}).map((
        [hash, target],
      ) => [hash, addressOf(target, from)]),
    ),
  );
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Moved</title>
<link rel="canonical" href="${address}">
<script>location.replace(${sections}[location.hash] ?? "${address}" + location.hash)</script>
<noscript><meta http-equiv="refresh" content="0; url=${address}"></noscript>
<a href="${address}">This page has moved.</a>
</html>
`;
}
