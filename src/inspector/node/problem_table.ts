/**
 * Reads a node's problems for its viewers.
 *
 * @module
 */
import { P } from "ts-pattern";
import type { About } from "../../problems/finding.ts";
import { type CurrentProblem, groupsOf } from "../../problems/table.ts";
import type { Clock } from "../../ports/world.ts";
import type { ProblemLink, ProblemTable } from "../watch/problems.ts";
import { match } from "../../problems/match.ts";

/** Most rows of a node. Each viewer asks for them every few seconds. */
const rowsMax = 100;

/** Least time between two searches of the store for parked actors, in ms. */
const refreshMs = 30_000;

export interface ProblemSource {
  refresh(): Promise<void>;
  readonly detectors: { list(): readonly CurrentProblem[] };
}

export function problemReader(
  source: ProblemSource,
  clock: Clock,
): () => Promise<ProblemTable> {
  let dueAtMs = -Infinity;
  return async () => {
    if (clock.nowMs() >= dueAtMs) {
      dueAtMs = clock.nowMs() + refreshMs;
      await source.refresh();
    }
    return tableOf(source.detectors.list(), clock.wallMs());
  };
}

/** Lists the first row of each group before the second of any, so that noise of one kind hides no other. */
function tableOf(all: readonly CurrentProblem[], wallMs: number): ProblemTable {
  const ranked = groupsOf(all)
    .flatMap((alike, lane) =>
      alike.map((problem, rank) => ({ problem, lane, rank }))
    )
    .sort((a, b) => a.rank - b.rank);
  const rows = ranked.slice(0, rowsMax).map(({ problem, lane }) => {
    const { kind, severity, subject, text, count, stack, about } = problem;
    const ageMs = Math.round(wallMs - problem.sinceMs);
    const row = { kind, severity, subject, text, ageMs, count, lane, stack };
    return { ...row, link: linkOf(about) };
  });
  return { rows, unlisted: all.length - rows.length };
}

export function linkOf(about: About): ProblemLink {
  const listener = { path: "distribution/listener" };
  const ofType = ({ type }: { type: string }): ProblemLink => ({ actor: type });
  return match<About, ProblemLink>(about)
    .with({ part: P.union("overlay", "topology") }, ({ part, name }) => ({
      tab: `${part} ${name}`,
    }))
    .with({ part: P.union("store", "database", "durable") }, () => ({
      path: "durable/store",
    }))
    .with({ part: "lease" }, () => ({ path: "durable/lease" }))
    .with({ part: P.union("distribution", "connections") }, () => listener)
    .with({ part: P.union("epmd", "address", "discovery") }, ({ part }) => ({
      path: `distribution/${part}`,
    }))
    .with({ part: "global_name" }, () => ({ path: "distribution/global" }))
    .with({ part: "http" }, () => ({ path: "http" }))
    .with({ part: "queue" }, ({ name }) => ({ actor: name.split("/")[0]! }))
    .with({ part: "actor" }, ({ actor }) => {
      if (actor === "distribution") return listener;
      return actor === "http" ? { path: actor } : { actor };
    })
    .with({ part: P.union("next_attempt", "state", "message") }, (it) => ({
      actor: it.actor,
    }))
    .with({ part: P.union("actors", "work", "steps", "run") }, ofType)
    .with({ part: P.union("calls", "new_keys", "operation") }, ofType)
    .with({ part: P.union("sent_events", "stored_events") }, ofType)
    .with({ part: P.union("cluster", "node", "certificate") }, () => ({}))
    .with({ part: P.union("setup", "event_loop") }, () => ({}))
    .with({ part: P.union("listener", "serve") }, () => ({}))
    .exhaustive();
}
