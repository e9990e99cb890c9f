/**
 * What a page of a log means for a follower with `untilEnd`.
 *
 * @module
 */
import type { FollowedRun } from "../../protocol/log_runs.ts";
import type { LogPage, LogQuery } from "../format/logs.ts";

/** Returns the state of the follower's run after the page for `query`, and whether the entries of that page belong to it. */
export function followedRun(
  query: LogQuery,
  { run, start, from, bodies, last }: LogPage,
): readonly [run: FollowedRun, isOwn: boolean] {
  const id = query.run ?? run?.id;
  if (run === undefined) return [{ id, start, end: "unrecorded" }, false];
  // Only forgetting the actor removes a record.
  if (run === null) {
    return [{ id, start, end: id ? "deleted" : "norun" }, false];
  }
  if (run.id === id) {
    const { outcome } = run;
    const isOwn = outcome !== "unrecorded",
      hasMore = from + bodies.length <= last;
    return [{ id, start, end: isOwn && hasMore ? undefined : outcome }, isOwn];
  }
  const { prior } = run;
  if (!prior || prior.id !== id) return [{ id, start, end: "replaced" }, false];
  const isShort = prior.outcome === "done" && prior.start <= prior.last &&
    query.after < prior.last;
  const end = isShort ? "replaced" : prior.outcome;
  return [{ id, start: prior.start, end }, false];
}
