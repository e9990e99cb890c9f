/**
 * Metrics that are read from the node's current state on request.
 *
 * @module
 */
import type { Node } from "../api/node.ts";
import {
  type AnyRef,
  childrenOf,
  mailboxDepth,
  membersOf,
  pathOf,
} from "../otp/mod.ts";
import type { Family, Sample } from "./registry.ts";

/** Most actors visited for one request. Trees are much smaller, because members of pools are only counted. */
const actorsMax = 4_096;

/** Messages dropped outside of actors. */
export interface Drops {
  /** Path of the actor that they were meant for. */
  readonly place: string;
  /** One word. */
  readonly reason: string;
  /** Since the node started, or since its topology or overlay was added. */
  readonly count: number;
}

/** What one overlay keeps for its subscribers. */
export interface Backlog {
  readonly overlay: string;
  readonly events: number;
  readonly bytes: number;
  readonly retransmissions: number;
}

export function backlogFamilies(
  backlogs: readonly Backlog[],
): readonly Family[] {
  const samples = (key: Exclude<keyof Backlog, "overlay">): Sample[] =>
    backlogs.map((each) => ({ labels: [each.overlay], value: each[key] }));
  return [
    gauge(
      "rookery_overlay_backlog_events",
      "Events that subscribers have not acknowledged, counted for each stream.",
      ["overlay"],
      samples("events"),
    ),
    gauge(
      "rookery_overlay_backlog_bytes",
      "Estimated memory of the events that wait in streams.",
      ["overlay"],
      samples("bytes"),
    ),
    {
      name: "rookery_overlay_retransmissions_total",
      help: "Segments and envelopes that were sent again.",
      type: "counter",
      labels: ["overlay"],
      samples: samples("retransmissions"),
    },
  ];
}

export function sampledFamilies(
  node: Node,
  root: AnyRef,
  outside: readonly Drops[],
): readonly Family[] {
  const actors = actorsUnder(root);
  const connections = countBy(node.nodes(), ({ direction }) => [direction]);
  return [
    gauge("rookery_actors", "Actors, without members of pools.", [], [
      { labels: [], value: actors.length },
    ]),
    gauge(
      "rookery_pool_members",
      "Actors in each pool.",
      ["pool"],
      actors.filter(isPool)
        .map((ref) => ({ labels: [pathOf(ref)], value: membersOf(ref).size })),
    ),
    gauge(
      "rookery_peers",
      "Discovered peers, by state.",
      ["topology", "state"],
      countBy(node.peers(), ({ topology, state }) => [topology, state]),
    ),
    gauge(
      "rookery_members",
      "Members of overlays, by state.",
      ["overlay", "state"],
      node.overlays.names().flatMap((overlay) =>
        countBy(node.overlays.members(overlay), ({ state }) => [overlay, state])
      ),
    ),
    gauge(
      "rookery_connections",
      "Connections to other nodes, by direction.",
      ["direction"],
      connections,
    ),
    gauge(
      "rookery_mailbox_events",
      "Events waiting in the mailbox of an actor, if there are any.",
      ["actor"],
      actors
        .map((ref) => ({ labels: [pathOf(ref)], value: mailboxDepth(ref) }))
        .filter(({ value }) => value > 0),
    ),
    {
      name: "rookery_dropped_total",
      help:
        "Messages and datagrams dropped because they expired, had no receiver or exceeded a limit. Pools and sockets start at zero after a restart.",
      type: "counter",
      labels: ["actor", "reason"],
      samples: [
        ...drops(actors),
        ...outside.map(({ place, reason, count }) => ({
          labels: [place, reason],
          value: count,
        })),
      ],
    },
    {
      name: "rookery_events_dropped_total",
      help: "Events of the node that slow listeners missed.",
      type: "counter",
      labels: [],
      samples: [{ labels: [], value: node.events.dropped }],
    },
  ];
}

export function gauge(
  name: string,
  help: string,
  labels: readonly string[],
  samples: Iterable<Sample>,
): Family {
  return { name, help, type: "gauge", labels, samples };
}

export function countBy<Item>(
  items: readonly Item[],
  labelsOf: (item: Item) => readonly string[],
): readonly Sample[] {
  const counts = new Map<
    string,
    { labels: readonly string[]; value: number }
  >();
  for (const item of items) {
    const labels = labelsOf(item);
    const key = labels.join("\0");
    const known = counts.get(key);
    if (known) known.value++;
    else counts.set(key, { labels, value: 1 });
  }
  return [...counts.values()];
}

/** `root` and its descendants, without members of pools. */
function actorsUnder(root: AnyRef): readonly AnyRef[] {
  const found: AnyRef[] = [root];
  for (let at = 0; at < found.length && found.length < actorsMax; at++) {
    const ref = found[at]!;
    if (!isPool(ref)) found.push(...childrenOf(ref));
  }
  return found;
}

interface Dropping {
  /** Pools count by reason, sockets have one number. */
  readonly dropped?: Readonly<Record<string, number>> | number;
}

function isPool(ref: AnyRef): boolean {
  const { dropped } = (ref.getSnapshot() ?? {}) as Dropping;
  return typeof dropped === "object";
}

function drops(actors: readonly AnyRef[]): readonly Sample[] {
  return actors.flatMap((ref) => {
    const state = (ref.getSnapshot() ?? {}) as Dropping & {
      readonly context?: Dropping;
    };
    const dropped = state.dropped ?? state.context?.dropped;
    if (typeof dropped === "number") {
      return [{ labels: [pathOf(ref), "datagrams"], value: dropped }];
    }
    return Object.entries(dropped ?? {}).map(([reason, value]) => ({
      labels: [pathOf(ref), reason],
      value,
    }));
  });
}
