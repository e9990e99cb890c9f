/**
 * Metrics that are read from the node's current state on request.
 *
 * @module
 */
import type { Node } from "../api/node.ts";
import {
  type AnyRef,
  childrenOf,
  kindOf,
  mailboxDepth,
  membersOf,
  pathOf,
} from "../otp/mod.ts";
import { getOrInsert } from "../wire/built_ins.ts";
import { ActorLabels, isProgram } from "./actor_labels.ts";
import type { Cell, Family, Sample } from "./registry.ts";

const memberStates = ["reachable", "quarantine", "unreachable", "dropped"];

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
  readonly unread: number;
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
    gauge(
      "rookery_overlay_unread_events",
      "Events that subscribers in this process have not read yet.",
      ["overlay"],
      samples("unread"),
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
  const pools = actors.filter(isPool);
  const overlays = node.overlays.names();
  return [
    gauge("rookery_actors", "Actors, without members of pools.", [], [
      { labels: [], value: actors.length },
    ]),
    gauge(
      "rookery_pool_members",
      "Actors in each pool.",
      ["pool"],
      byActor(pools, (ref) => membersOf(ref).size),
    ),
    gauge(
      "rookery_peers",
      "Discovered peers, by state.",
      ["topology", "state"],
      counted(
        node.peers().map(({ topology, state }) => [topology, state]),
        pairs(node.topologies.names(), ["alive", "silent"]),
      ),
    ),
    gauge(
      "rookery_members",
      "Members of overlays, by state.",
      ["overlay", "state"],
      counted(
        overlays.flatMap((overlay) =>
          node.overlays.members(overlay).map(({ state }) => [overlay, state])
        ),
        pairs(overlays, memberStates),
      ),
    ),
    gauge(
      "rookery_connections",
      "Connections to other nodes, by direction.",
      ["direction"],
      counted(node.nodes().map(({ direction }) => [direction]), [["in"], [
        "out",
      ]]),
    ),
    gauge(
      "rookery_mailbox_events",
      "Events waiting in the mailbox of an actor, if there are any.",
      ["actor"],
      byActor(actors.filter((ref) => mailboxDepth(ref) > 0), mailboxDepth),
    ),
    {
      name: "rookery_dropped_total",
      help:
        "Messages and datagrams dropped because they expired, had no receiver or exceeded a limit. Pools and sockets start at zero after a restart.",
      type: "counter",
      labels: ["actor", "reason"],
      samples: [
        ...poolDrops(pools),
        ...socketDrops(actors),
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

type Labels = Sample["labels"];

/** How often each series occurs. The `expected` ones are 0 if they don't, since no alert matches a missing series. */
export function counted(
  occurrences: readonly Labels[],
  expected: readonly Labels[],
): readonly Sample[] {
  return summed([
    ...expected.map((labels) => ({ labels, value: 0 })),
    ...occurrences.map((labels) => ({ labels, value: 1 })),
  ]);
}

/** All combinations of the values of two labels. */
export function pairs(firsts: Labels, seconds: Labels): readonly Labels[] {
  return firsts.flatMap((first) => seconds.map((second) => [first, second]));
}

export function summed(samples: readonly Sample[]): readonly Sample[] {
  const sums = new Map<string, Cell>();
  for (const { labels, value } of samples) {
    const zero = (): Cell => ({ labels, value: 0 });
    getOrInsert(sums, labels.join("\0"), zero).value += value;
  }
  return [...sums.values()];
}

function byActor(
  actors: readonly AnyRef[],
  valueOf: (ref: AnyRef) => number,
): readonly Sample[] {
  const names = new ActorLabels();
  return summed(actors.map((ref) => ({
    labels: names.of(pathOf(ref)),
    value: valueOf(ref),
  })));
}

/** `root` and its descendants, without members of pools. */
function actorsUnder(root: AnyRef): readonly AnyRef[] {
  const found = new Set([root]);
  for (const ref of found) {
    if (isPool(ref)) continue;
    for (const child of childrenOf(ref)) found.add(child);
  }
  return [...found];
}

function isPool(ref: AnyRef): boolean {
  // The first check is the quicker one.
  return ref.getSnapshot()?.dropped !== undefined && kindOf(ref) === "pool";
}

function poolDrops(pools: readonly AnyRef[]): readonly Sample[] {
  return ["full", "missed"].flatMap((reason) =>
    byActor(pools, (ref) => ref.getSnapshot().dropped[reason])
      .map(({ labels, value }) => ({ labels: [...labels, reason], value }))
  );
}

/** Never reads the context of a program's actor. */
function socketDrops(actors: readonly AnyRef[]): readonly Sample[] {
  return actors.flatMap((ref) => {
    const path = pathOf(ref);
    if (isProgram(path)) return [];
    const value: unknown = ref.getSnapshot()?.context?.dropped;
    if (typeof value !== "number") return [];
    return [{ labels: [path, "datagrams"], value }];
  });
}
