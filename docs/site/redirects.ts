/**
 * Keeps the addresses of released pages working. Redirects are pages, so that any file server can host the site.
 *
 * @module
 */
import { posix } from "node:path";

/** The minor versions that had a page of upgrade steps each, such as `upgrading/from_0_7`. */
const mergedUpgrades: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9];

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
  "reference/upgrading_from_0_1": "upgrading/steps",
  "reference/logs": "reference/durable",
  "reference/steps": "reference/durable_machines",
  "reference/etf": "reference/api/rookery-etf",
  "reference/realtime": "reference/serve",
  "reference/saved": "reference/keyed",
  ...Object.fromEntries(
    mergedUpgrades.map((
      minor,
    ) => [`upgrading/from_0_${minor}`, "upgrading/steps"]),
  ),
};

/**
 * The new place of each section that has left its page. For a page in `moved`, this lists only the sections that went
 * elsewhere, or that have another name now.
 */
export const movedSections: Readonly<
  Record<string, Readonly<Record<string, string>>>
> = {
  "guides/durable": {
    "#a-program": "guides/durable#persist-the-state-of-a-machine",
  },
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
  "reference/actors": {
    "#typescript-types": "reference/api/rookery#startnode",
    "#deferred-replies": "reference/api/rookery#reply-1",
    "#possible-events": "reference/api/rookery#possibilities",
    "#groups": "reference/api/rookery#grouphandle",
    "#watching-a-group": "reference/api/rookery#fromgroup",
    "#spawn": "reference/api/rookery#nodespawn",
    "#what-nodestop-waits-for": "reference/api/rookery#nodestop",
    "#custom-classes": "reference/api/rookery#registerclass",
  },
  "reference/applications": {
    "#create": "reference/api/rookery#durablehandlecreate",
    "#when-effectid-changes": "reference/api/rookery-durable#effectid",
    "#lists-and-pagination": "reference/api/rookery-durable#listoptions",
    "#order-and-fields": "reference/api/rookery-durable#listoptionsorder",
    "#enqueue": "reference/api/rookery#durablehandleenqueue",
  },
  "reference/cli": {
    "#short-forms": "reference/commands#up",
    "#starting-a-node": "reference/commands#up",
    "#demo": "reference/commands#demo",
    "#new": "reference/commands#new",
    "#doctor": "reference/commands#doctor",
    "#inspect": "reference/commands#inspect",
    "#overlays-members": "reference/commands#overlays",
    "#subscribe": "reference/commands#subscribe",
    "#publish": "reference/commands#publish",
    "#actors": "reference/commands#actors",
    "#chart": "reference/commands#chart",
    "#ask-send": "reference/commands#ask",
    "#call": "reference/commands#call",
    "#durable": "reference/commands#durable",
    "#completions": "reference/commands#completions",
  },
  "reference/durable": {
    "#handles": "reference/api/rookery#durablehandle",
    "#delete-actors": "reference/api/rookery#durablehandledelete",
    "#forget-deleted-actors":
      "reference/api/rookery-durable#hostoptionsforgetdeletedafterms",
    "#late-lease-renewal": "internals/durable#late-lease-renewal",
    "#what-an-actor-waits-for": "reference/api/rookery-durable#waiting",
    "#stores": "reference/api/rookery-durable#durablestore",
  },
  "reference/durable_machines": {
    "#migrate": "reference/api/rookery-durable#hostoptionsmigrate",
  },
  "reference/erlang": {
    "#calls-to-elixir": "reference/api/rookery#nodeprocess",
    "#durable-actors": "reference/api/rookery-durable#hostoptionserlang",
    "#functions": "reference/api/rookery#nodefunctions",
    "#when-a-process-ends": "reference/api/rookery#nodeerlang",
  },
  "reference/inspector": {
    "#user-interface": "internals/inspector#user-interface",
    "#keyboard-shortcuts": "internals/inspector#keyboard-shortcuts",
    "#sending-events": "internals/inspector#sending-events",
    "#actors-by-key": "internals/inspector#actors-by-key",
    "#durable-actors": "internals/inspector#durable-actors",
    "#recordings": "internals/inspector#recordings",
    "#http-routes": "internals/inspector#http-routes",
  },
  "reference/keyed": {
    "#options": "reference/api/rookery-durable#memoryoptions",
    "#warnings": "reference/keyed#moves",
  },
  "reference/overlays": {
    "#publish-and-subscribe": "reference/api/rookery#overlay",
    "#methods": "reference/api/rookery#overlays",
    "#events": "reference/api/rookery#overlaynotification",
  },
  "reference/serve": {
    "#options": "reference/api/rookery-serve#serveoptions",
    "#identify": "reference/api/rookery-serve#serveoptionsidentify",
    "#authorize": "reference/api/rookery-serve#exposedauthorize",
    "#view": "reference/api/rookery-serve#exposedview",
    "#origins": "reference/api/rookery-serve#serveoptionsorigins",
    "#logout-and-changed-roles": "reference/api/rookery-serve#reauthorize",
    "#the-servers-log": "reference/api/rookery-serve#serveoptionsonerror",
    "#middleware": "reference/api/rookery-serve#served",
    "#the-client": "reference/api/rookery-client#client",
    "#subscriptions": "reference/api/rookery-client#clientactor-1",
    "#logs": "reference/api/rookery-client#clientlog",
    "#error-codes": "reference/api/rookery-client#clienterrorcode",
    "#admission-control-and-reconnect-storms":
      "reference/api/rookery-serve#servelimitsidentifyms",
    "#limits-of-sockets": "reference/api/rookery-serve#serveoptionssocket",
  },
  "reference/stores": {
    "#crashes": "internals/durable#rare-cases-of-postgresql",
  },
  "reference/supervision": {
    "#supervisors": "reference/api/rookery-otp#supervisor",
    "#restart-budget-and-backoff":
      "reference/api/rookery-otp#childspecintensity",
    "#ports": "reference/api/rookery-otp#fromport",
    "#actions-with-side-effects": "reference/api/rookery-otp#effect",
    "#pools": "reference/api/rookery-otp#pool",
    "#lifecycle-events": "reference/api/rookery-otp#lifecycleevent",
    "#without-starttree": "reference/api/rookery-otp#starttree",
  },
  "start": {
    "#1-install": "install#install",
    "#2-define-an-actor": "start#start",
    "#3-run-it": "start#run-it",
    "#4-call-it-from-another-process": "start#call-it-from-another-process",
    "#5-look-inside": "start#look-inside",
    "#6-use-several-computers": "start#use-several-computers",
    "#7-publish-and-subscribe": "start#further-reading",
    "#bundlers-and-test-runners": "install#bundlers-and-test-runners",
  },
  "upgrading": {
    "#from-070": "upgrading/steps#from-070",
    "#from-060": "upgrading/steps#from-060",
    "#from-050": "upgrading/steps#from-050",
    "#from-040": "upgrading/steps#from-040",
    "#from-030": "upgrading/steps#from-030",
    "#from-020": "upgrading/steps#from-020",
  },
  ...Object.fromEntries(
    mergedUpgrades.map((
      minor,
    ) => [`upgrading/from_0_${minor}`, upgradeSections(minor)]),
  ),
};

/** Leads a former upgrade page, and the headings that several of them shared, to the section of that page's release. */
function upgradeSections(minor: number): Record<string, string> {
  const hashes = [
    "",
    `#upgrading-from-0${minor}0`,
    "#before-you-upgrade",
    "#behaviour-that-changed",
    "#while-both-releases-run",
    "#beside-nodes-of-090",
  ];
  return Object.fromEntries(
    hashes.map((hash) => [hash, `upgrading/steps#from-0${minor}0`]),
  );
}

/** The HTML of each redirect, by its path in the site. */
export function redirects(): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(moved).map(([from, to]) => [
      `${from}.html`,
      redirect(from, to),
    ]),
  );
}

/** For each page that still exists but has lost sections, a script for its head, by the page's path in the site. */
export function sectionRedirects(): ReadonlyMap<string, string> {
  return new Map(
    Object.keys(movedSections).filter((page) => !(page in moved)).map((
      page,
    ) => [
      `${page}.html`,
      `<script>{ const to = ${
        sectionsOf(page)
      }[location.hash]; if (to) location.replace(to) }</script>`,
    ]),
  );
}

/** The new address of each of a page's moved sections, as JSON. */
function sectionsOf(page: string): string {
  const addresses = Object.entries(movedSections[page] ?? {})
    .map(([hash, target]) => [hash, addressOf(target, page)]);
  return JSON.stringify(Object.fromEntries(addresses));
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
  const sections = sectionsOf(from);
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
