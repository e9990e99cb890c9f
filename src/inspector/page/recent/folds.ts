/**
 * Folds similar recent events, so that a broadcast or a tick doesn't bury the others.
 *
 * Events are similar if they have the same type and the same result, on one node. They fold if many actors got the same
 * payload at once, or if one actor got nothing else between them. A fold stands in the place of its first event.
 *
 * A `received` without a listener's row below it means that nobody listened. So the two fold only together.
 *
 * @module
 */
import type { RecentAnswer } from "../../watch/recent.ts";

type Found = RecentAnswer["events"][number];

/** Fewer events are as quick to read as their fold. */
const foldMin = 3;

/** The longest pause within a broadcast, and within the repeats of one actor. */
const broadcastMs = 1_000, repeatMs = 5_000;

/** Each event is in one list, and most are alone in theirs. A broadcast never hides an actor that `text` names. */
export function foldsOf(events: readonly Found[], text: string): Found[][] {
  const others = events.filter(({ actor }) =>
    !`/${actor}/`.includes(`/${text}/`)
  );
  const broadcasts = runsOf(
    others,
    broadcastMs,
    (event) => resultOf(event) + event.payload,
  ).filter((run) => new Set(run.map(({ actor }) => actor)).size === run.length);
  const isBroadcast = new Set(broadcasts.flat());
  const hasText = ({ payload }: Found): boolean =>
    text !== "" && payload.includes(`"${text}"`);
  const repeats = runsOf(
    events,
    repeatMs,
    // An actor that sends something for each tick would otherwise interrupt its own repeats.
    ({ node, actor, outcome }) => `${node} ${actor} ${outcome === "sent"}`,
  )
    .map((run) => run.filter((event) => !isBroadcast.has(event)))
    // A parcel that ignores its own label must stand out from the labels of others.
    .flatMap((run) => [...Map.groupBy(run, hasText).values()])
    .filter((run) => run.length >= foldMin);
  const folds = new Map<Found, Found[]>();
  for (const run of [...broadcasts, ...unparted(repeats, events)]) {
    for (const event of run) folds.set(event, run);
  }
  return [...new Set(events.map((event) => folds.get(event) ?? [event]))];
}

/** Leaves out the runs that would part a listener's row from its `received`. */
function unparted(
  runs: readonly Found[][],
  events: readonly Found[],
): Found[][] {
  const runOf = new Map(
    runs.flatMap((run) => run.map((it) => [it, run] as const)),
  );
  const sources = sourcesOf(events);
  /** The run of the `received` that a listener's row belongs to. */
  const sourceRunOf = (row: Found): Found[] | undefined =>
    runOf.get(sources.get(row)!);
  const parted = new Set<Found[] | undefined>();
  for (const [received, rows] of Map.groupBy(sources.keys(), sourceRunOf)) {
    const heard = [...new Set(rows.map((row) => runOf.get(row)))];
    const isInStep = heard.every((run) =>
      run && run.length === received?.length &&
      run.every((row) => sourceRunOf(row) === received)
    );
    if (!isInStep) { for (const run of [received, ...heard]) parted.add(run); }
  }
  return runs.filter((run) => !parted.has(run));
}

/** For each row of a listener, the `received` that has the same event. */
function sourcesOf(events: readonly Found[]): Map<Found, Found> {
  const latest = new Map<string, Found>(), sources = new Map<Found, Found>();
  for (const event of events) {
    const { node, type, payload, outcome } = event;
    const key = [node, type, payload].join("\n"), source = latest.get(key);
    if (outcome === "received") latest.set(key, event);
    else if (source && outcome !== "published") sources.set(event, source);
  }
  return sources;
}

/** Within each group, the similar events that follow each other, if there are enough of them. */
function runsOf(
  events: readonly Found[],
  pauseMsMax: number,
  groupOf: (event: Found) => string,
): Found[][] {
  const runs: Found[][] = [];
  for (const group of Map.groupBy(events, groupOf).values()) {
    group.forEach((event, at) => {
      const last = group[at - 1];
      const continues = last && event.atMs - last.atMs <= pauseMsMax &&
        resultOf(event) === resultOf(last);
      if (continues) runs.at(-1)!.push(event);
      else runs.push([event]);
    });
  }
  return runs.filter((run) => run.length >= foldMin);
}

function resultOf(event: Found): string {
  const { node, type, outcome, before, after, reason, isUncommitted } = event;
  return [
    node,
    type,
    outcome,
    before,
    after,
    reason,
    isUncommitted,
    event.to,
    event.way,
  ].join("\n");
}
