/**
 * The nodes of a cluster and their connections, from the shown node and from visits to the others.
 *
 * @module
 */
import type { ActorRow, NodeFacts } from "../../watch/frame.ts";
import type { NodeProblems } from "../../watch/problems.ts";
import { agoText, countOf, countText } from "../words/durations.ts";
import { isTroubled } from "../words/tone.ts";

/** Nodes in the drawing. The list has all of them. */
export const drawnMax = 16;

/** How long a crash is mentioned, in ms. */
const crashToldMs = 60_000;

/** The `refusal` of a visit that has timed out. */
export const silence = "It does not respond.";

/** The result of a visit to a node. */
export interface Glance {
  /** In ms since the Unix epoch, on the node's clock. */
  readonly atMs: number;
  readonly actors: number;
  /** Number of those that need attention. */
  readonly troubled: number;
  /** Time of the last crash. */
  readonly crashedAtMs?: number;
  readonly facts?: NodeFacts;
  /** Why the visit failed. */
  readonly refusal?: string;
}

export interface Sights {
  /** The current problems of the nodes. */
  readonly tables?: readonly NodeProblems[];
  readonly shown: string;
  /** By node, including the shown one. */
  readonly glances: ReadonlyMap<string, Glance>;
  /** Nodes that have an inspector. */
  readonly lookable: readonly string[];
  /** When the shown node was last connected to others, in ms since the Unix epoch. */
  readonly met: ReadonlyMap<string, number>;
  readonly nowMs: number;
}

export interface MapNode {
  /** `name@host`. */
  readonly name: string;
  readonly isShown: boolean;
  readonly canLook: boolean;
  /** Decides the mark. */
  readonly state:
    | "reachable"
    | "crashed"
    | "quarantine"
    | "unreachable"
    | "stopped"
    | "silent";
  /** The state as text. */
  readonly words: string;
  /** Missing if it was not visited. */
  readonly actors?: number;
  readonly overlays: readonly string[];
}

export interface MapLink {
  readonly from: string;
  readonly to: string;
}

export interface ClusterMap {
  readonly nodes: readonly MapNode[];
  readonly links: readonly MapLink[];
}

export function glanceOf(
  atMs: number,
  rows: Iterable<ActorRow>,
  facts: NodeFacts | undefined,
): Glance {
  let actors = 0, troubled = 0, crashedAtMs = facts?.keyCrashedAtMs ?? 0;
  for (const row of rows) {
    actors++;
    if (isTroubled(row)) troubled++;
    crashedAtMs = Math.max(crashedAtMs, row.crash?.atMs ?? 0);
  }
  return { atMs, actors, troubled, crashedAtMs, ...facts && { facts } };
}

export function mapOf(sights: Sights): ClusterMap {
  const { shown, glances, lookable, met } = sights;
  const told = [...glances].map(([name, { facts }]) => ({ name, facts }));
  const own = glances.get(shown)?.facts;
  const links = new Map<string, MapLink>();
  for (const { name, facts } of told) {
    for (const { node } of facts?.connections ?? []) {
      // Other nodes notice later that a node is gone.
      const isGone = [name, node].some((one) =>
        met.has(one) && !isConnected(own, one)
      );
      if (isGone) continue;
      const [from, to] = name < node ? [name, node] : [node, name];
      links.set(`${from}\n${to}`, { from, to });
    }
  }
  const names = new Set([
    ...[shown, ...lookable, ...met.keys()],
    ...peersOf(own).map(({ node }) => node),
    ...[...links.values()].flatMap(({ from, to }) => [from, to]),
  ]);
  return {
    nodes: [...names].sort().map((name) => nodeOf(name, sights)),
    links: [...links.values()],
  };
}

/** The nodes to draw: the shown one first, then those that need attention. */
export function drawnOf(nodes: readonly MapNode[]): readonly MapNode[] {
  if (nodes.length <= drawnMax) return nodes;
  const worth = ({ isShown, state }: MapNode) =>
    isShown ? 0 : state === "reachable" ? 2 : state === "stopped" ? 3 : 1;
  return nodes.toSorted((a, b) => worth(a) - worth(b)).slice(0, drawnMax)
    .sort((a, b) => a.name < b.name ? -1 : 1);
}

function nodeOf(name: string, sights: Sights): MapNode {
  const { shown, glances, lookable } = sights;
  const glance = glances.get(name);
  const fare = fareOf(name, sights);
  // The result of an earlier visit no longer applies.
  const isSeen = glance !== undefined && glance.refusal === undefined &&
    fare.state !== "unreachable" && fare.state !== "stopped";
  return {
    name,
    isShown: name === shown,
    canLook: lookable.includes(name),
    ...fare,
    ...isSeen && { actors: glance.actors },
    overlays: glance?.facts?.overlays.map(({ name }) => name) ?? [],
  };
}

function fareOf(
  name: string,
  { shown, glances, met, nowMs, tables }: Sights,
): Pick<MapNode, "state" | "words"> {
  const own = glances.get(shown)?.facts;
  const metAtMs = met.get(name);
  const isHere = name === shown || isConnected(own, name);
  if (!isHere && metAtMs !== undefined) {
    const ago = agoText(nowMs - metAtMs);
    if (own?.lost?.some(({ node, isSilent }) => node === name && isSilent)) {
      return { state: "unreachable", words: `fell silent ${ago}` };
    }
    return own?.stopped?.includes(name)
      ? { state: "stopped", words: `stopped ${ago}` }
      : { state: "unreachable", words: `disconnected ${ago}` };
  }
  const peer = peersOf(own).find(({ node }) => node === name);
  if (!isHere && peer) {
    return peer.state === "silent"
      ? { state: "silent", words: "silent" }
      : { state: "silent", words: "discovered, not connected" };
  }
  const glance = glances.get(name);
  const table = tables?.find(({ node }) => node === name);
  const plain = table?.rows.length
    ? {
      state: "quarantine",
      words: countOf(table.rows.length + table.unlisted, "problem"),
    } as const
    : {
      state: "reachable",
      words: table && !table.unknown ? "no known problems" : "connected",
    } as const;
  if (!glance) return plain;
  const { refusal, troubled, crashedAtMs = 0, atMs } = glance;
  // After two such visits, the next one waits long. The table shows sooner that the node answers again.
  if (refusal === silence) {
    return table && !table.unknown
      ? plain
      : { state: "quarantine", words: "no answer" };
  }
  if (refusal !== undefined) {
    return { state: "reachable", words: "no inspector" };
  }
  if (troubled > 0) {
    return {
      state: "quarantine",
      words: `${countText(troubled)} ${
        troubled === 1 ? "needs" : "need"
      } attention`,
    };
  }
  const crashedMs = atMs - crashedAtMs;
  // Tenths of a second would flicker.
  const ago = agoText(crashedMs).replace(/\.\d/, "");
  return crashedMs < crashToldMs
    ? { state: "crashed", words: `an actor crashed ${ago}` }
    : plain;
}

/** The nodes whose heartbeats arrive, and to which there is no connection. */
export function unconnectedIn(facts: NodeFacts | undefined): readonly string[] {
  const connected = new Set(facts?.connections.map(({ node }) => node));
  const peers = peersOf(facts).filter(({ node, state }) =>
    state === "alive" && !connected.has(node)
  );
  return [...new Set(peers.map(({ node }) => node))];
}

function isConnected(facts: NodeFacts | undefined, name: string): boolean {
  return facts?.connections.some(({ node }) => node === name) ?? false;
}

function peersOf(facts: NodeFacts | undefined) {
  return facts?.topologies.flatMap(({ peers }) => peers) ?? [];
}
