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
import type { Detectors } from "../problems/detectors/mod.ts";
import { kinds } from "../problems/kinds.ts";
import { ActorLabels, isProgram } from "./actor_labels.ts";
import {
  counter,
  type Family,
  gauge,
  type Reading,
  type Sample,
} from "./registry.ts";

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
  const samples = (key: Exclude<keyof Backlog, "overlay">): Reading[] =>
    backlogs.map((each) => [each.overlay, each[key]]);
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
    counter(
      "rookery_overlay_retransmissions_total",
      "Segments and envelopes that were sent again.",
      ["overlay"],
      samples("retransmissions"),
    ),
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
  const members = overlays.flatMap((name) =>
    node.overlays.members(name).map((it): Reading => [name, it.state, 1])
  );
  const connections = node.nodes().map((it): Reading => [it.direction, 1]);
  return [
    gauge(
      "rookery_actors",
      "Actors, without members of pools.",
      [],
      [[
        actors.length,
      ]],
    ),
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
      [
        ...zeros(node.topologies.names(), ["alive", "silent"]),
        ...node.peers().map((it): Reading => [it.topology, it.state, 1]),
      ],
    ),
    gauge(
      "rookery_members",
      "Members of overlays, by state.",
      ["overlay", "state"],
      [...zeros(overlays, memberStates), ...members],
    ),
    gauge(
      "rookery_connections",
      "Connections to other nodes, by direction.",
      ["direction"],
      [["in", 0], ["out", 0], ...connections],
    ),
    gauge(
      "rookery_mailbox_events",
      "Events waiting in the mailbox of an actor, if there are any.",
      ["actor"],
      byActor(actors.filter((ref) => mailboxDepth(ref) > 0), mailboxDepth),
    ),
    counter(
      "rookery_dropped_total",
      "Messages and datagrams dropped because they expired, had no receiver or exceeded a limit. Pools and sockets start at zero after a restart.",
      ["actor", "reason"],
      [
        ...["full", "missed"].flatMap((why) =>
          byActor(pools, (ref) => ref.getSnapshot().dropped[why], why)
        ),
        ...socketDrops(actors),
        ...outside.map((it): Reading => [it.place, it.reason, it.count]),
      ],
    ),
    counter(
      "rookery_events_dropped_total",
      "Events of the node that slow listeners missed.",
      [],
      [[node.events.dropped]],
    ),
  ];
}

type Labels = Sample["labels"];

/** A reading of 0 for each combination of two labels, since no alert matches a missing series. */
export function zeros(firsts: Labels, seconds: Labels): readonly Reading[] {
  return firsts.flatMap((first) =>
    seconds.map((second): Reading => [first, second, 0])
  );
}

/** `more` has the labels after that of the actor. */
function byActor(
  actors: readonly AnyRef[],
  valueOf: (ref: AnyRef) => number,
  ...more: Labels
): readonly Reading[] {
  const names = new ActorLabels();
  return actors.map((ref) => [...names.of(pathOf(ref)), ...more, valueOf(ref)]);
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

/** Never reads the context of a program's actor. */
function socketDrops(actors: readonly AnyRef[]): readonly Reading[] {
  return actors.flatMap((ref): Reading[] => {
    const path = pathOf(ref);
    if (isProgram(path)) return [];
    const value: unknown = ref.getSnapshot()?.context?.dropped;
    return typeof value === "number" ? [[path, "datagrams", value]] : [];
  });
}

/** The metrics of problems, and of the operations in which the detectors look for them. */
export function problemFamilies(detectors: Detectors): readonly Family[] {
  const found = Map.groupBy(detectors.list(), (it) => it.kind + it.severity);
  // Each series always exists, so that it falls to 0.
  const samples = Object.entries(kinds).flatMap(([kind, rules]) => {
    const canPage = rules.criticalAfterMs < Infinity;
    return (canPage ? ["warning", "critical"] : ["warning"]).map((
      level,
    ): Reading => [kind, level, found.get(kind + level)?.length ?? 0]);
  });
  const help = "Current problems, which GET /v1/problems explains.";
  return [
    {
      name: "rookery_operations_total",
      help:
        "Events and work of stored actors, and functions of serve, by outcome: ok or failed.",
      type: "counter",
      labels: ["type", "operation", "outcome"],
      samples: detectors.operations.counts,
    },
    gauge("rookery_problems", help, ["kind", "severity"], samples),
    postponedFamily(detectors),
  ];
}

function postponedFamily({ stalls }: Detectors): Family {
  const names = new ActorLabels();
  const samples = stalls.list().map((
    { actor, count },
  ): Reading => [...names.of(`actors/${actor.split("/")[0]}`), count]);
  const help =
    "Events that wait because of postpone, for each named actor or type that has any.";
  return gauge("rookery_postponed_events", help, ["actor"], samples);
}
