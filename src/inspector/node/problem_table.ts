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
import type { Waiting } from "../../api/durable_waiting.ts";
import { textOf } from "../../problems/wording.ts";
import { match } from "../../problems/match.ts";

/** Most rows of a node. Each viewer asks for them every few seconds. */
const rowsMax = 100;

/** Least time between two searches of the store for parked actors, in ms. */
const refreshMs = 30_000;

/** The same after an actor has recovered. The node reuses a count for this long. */
const recountMs = 5_000;

/** How long a viewer waits for the store to confirm rows, in ms. A store that hangs must not hide the problems. */
const checkMs = 500;

export interface ProblemSource {
  refresh(): Promise<void>;
  readonly detectors: { list(): readonly CurrentProblem[] };
}

/** Says what a durable actor waits for; undefined if this node doesn't host it. */
export type WaitingOf = (id: string) => Promise<Waiting> | undefined;

/**
 * A node's table keeps an error for five minutes, also if its actor has recovered, perhaps on another node. So the rows that
 * say that a durable actor is parked, or will try again, are compared with the store.
 */
export function problemReader(
  source: ProblemSource,
  clock: Clock,
  waitingOf: WaitingOf,
): () => Promise<ProblemTable> {
  let dueAtMs = -Infinity;
  let outdated = new Set<string>();
  let checking: Promise<void> | undefined;
  const check = async (all: readonly CurrentProblem[]): Promise<void> => {
    const found = await Promise.all(
      all.filter(isAboutRecovery).slice(0, rowsMax).map(async (problem) =>
        await isOver(problem, waitingOf) ? [occurrenceOf(problem)] : []
      ),
    );
    const before = outdated;
    outdated = new Set(found.flat());
    if (outdated.isSubsetOf(before)) return;
    // The number of parked actors has changed too.
    dueAtMs = Math.min(dueAtMs, clock.nowMs() + recountMs);
  };
  return async () => {
    if (clock.nowMs() >= dueAtMs) {
      dueAtMs = clock.nowMs() + refreshMs;
      await source.refresh();
    }
    const all = source.detectors.list();
    const late = Promise.withResolvers<void>();
    const timer = clock.setTimeout(late.resolve, checkMs);
    checking ??= check(all).finally(() => checking = undefined);
    await Promise.race([checking, late.promise])
      .finally(() => clock.clearTimeout(timer));
    const current = all.filter((it) => !outdated.has(occurrenceOf(it)));
    return tableOf(current, clock.wallMs());
  };
}

function occurrenceOf({ serial, count }: CurrentProblem): string {
  return `${serial} ${count}`;
}

function isAboutRecovery({ kind, cause }: CurrentProblem): boolean {
  return kind === "code_failed" && (cause.code === "suspended" ||
    cause.code === "crashed" && cause.reason.startsWith("parked until"));
}

async function isOver(
  { about, cause }: CurrentProblem,
  waitingOf: WaitingOf,
): Promise<boolean> {
  if (!("actor" in about)) return false;
  const waiting = await waitingOf(about.actor.replace(/^actors\//, ""));
  if (!waiting || waiting.for === "store") return false;
  if (cause.code !== "suspended") return waiting.for !== "operator";
  if (waiting.for === "operator") return true;
  const steps = waiting.steps ?? [];
  return !("error" in waiting) && waiting.for !== "limit" &&
    !steps.some(({ status, error }) => status !== "done" && error);
}

/** The node's own text has the pause as it was at the failure. */
function textAt(problem: CurrentProblem, wallMs: number): string {
  const { cause, dueAtMs, text } = problem;
  if (cause.code !== "suspended" || dueAtMs === undefined) return text;
  const restartInMs = Math.ceil((dueAtMs - wallMs) / 1_000) * 1_000;
  return restartInMs > 0
    ? textOf({ ...cause, restartInMs })
    : `was due ${
      -restartInMs / 1_000
    } s ago, after this failure: ${cause.reason}`;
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
