/**
 * Reads a node's problems for its viewers.
 *
 * @module
 */
import type { About } from "../../problems/finding.ts";
import { type CurrentProblem, groupsOf } from "../../problems/table.ts";
import type { Clock } from "../../ports/world.ts";
import type { ProblemLink, ProblemTable } from "../watch/problems.ts";
import { isParking } from "../../problems/detectors/recoveries.ts";
import { lengthText } from "../../protocol/general/length_text.ts";
import { textOf } from "../../problems/wording.ts";

/** Most rows of a node. Each viewer asks for them every few seconds. */
const rowsMax = 100;

/** Least time between two searches of the store for parked actors, in ms. */
const refreshMs = 30_000;

/** The same after an actor has recovered. The node reuses a count for this long. */
const recountMs = 5_000;

export interface ProblemSource {
  refresh(): Promise<void>;
  readonly detectors: {
    confirm(): Promise<void>;
    list(): readonly CurrentProblem[];
  };
}

export function problemReader(
  source: ProblemSource,
  clock: Clock,
): () => Promise<ProblemTable> {
  let dueAtMs = -Infinity, parked = 0;
  return async () => {
    if (clock.nowMs() >= dueAtMs) {
      dueAtMs = clock.nowMs() + refreshMs;
      await source.refresh();
    }
    await source.detectors.confirm();
    const all = source.detectors.list(), before = parked;
    parked = all.filter(isParking).length;
    if (parked < before) dueAtMs = Math.min(dueAtMs, clock.nowMs() + recountMs);
    return tableOf(all, clock.wallMs());
  };
}

/** The node's own text has the pause as it was at the failure. */
function textAt(problem: CurrentProblem, wallMs: number): string {
  const { cause, dueAtMs, text } = problem;
  if (cause.code !== "suspended" || dueAtMs === undefined) return text;
  const restartInMs = Math.ceil((dueAtMs - wallMs) / 1_000) * 1_000;
  return restartInMs > 0
    ? textOf({ ...cause, restartInMs })
    : `was due ${
      lengthText(-restartInMs)
    } ago, after this failure: ${cause.reason}`;
}

/** Lists the first row of each group before the second of any, so that noise of one kind hides no other. */
function tableOf(all: readonly CurrentProblem[], wallMs: number): ProblemTable {
  const ranked = groupsOf(all)
    .flatMap((alike, lane) =>
      alike.map((problem, rank) => ({ problem, lane, rank }))
    )
    .sort((a, b) => a.rank - b.rank);
  const rows = ranked.slice(0, rowsMax).map(({ problem, lane }) => {
    const { kind, severity, subject, count, stack, about, cause } = problem;
    const text = textAt(problem, wallMs);
    const ageMs = Math.round(wallMs - problem.sinceMs);
    const row = { kind, severity, subject, text, ageMs, count, lane, stack };
    // The subject is the whole type, but the text names the actor to look at.
    const isNamed = kind === "postponed_stalled" && about.part === "actors" &&
      "actor" in cause;
    return { ...row, link: isNamed ? { actor: cause.actor } : linkOf(about) };
  });
  return { rows, unlisted: all.length - rows.length };
}

/** The node's own actors that show a part of it. */
const paths: Partial<Record<About["part"], string>> = {
  store: "durable/store",
  database: "durable/store",
  durable: "durable/store",
  lease: "durable/lease",
  distribution: "distribution/listener",
  connections: "distribution/listener",
  epmd: "distribution/epmd",
  address: "distribution/address",
  discovery: "distribution/discovery",
  global_name: "distribution/global",
  http: "http",
};

export function linkOf(about: About): ProblemLink {
  const { part } = about, path = paths[part];
  if (path) return { path };
  if (part === "overlay" || part === "topology") {
    return { tab: `${part} ${about.name}` };
  }
  if (part === "queue") return { actor: about.name.split("/")[0]! };
  if ("type" in about) return { actor: about.type };
  if (!("actor" in about)) return {};
  const { actor } = about;
  const isOwn = part === "actor" &&
    (actor === "distribution" || actor === "http");
  return isOwn ? { path: paths[actor]! } : { actor };
}
