/**
 * Folds similar recent events, so that a broadcast or a tick doesn't bury the others.
 *
 * Events are similar if they have the same type and the same result, on one node. They fold if many actors got the same
 * payload at once, or if one actor got nothing else between them. A fold stands in the place of its first event.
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
    ({ node, actor }) => `${node} ${actor}`,
  )
    .map((run) => run.filter((event) => !isBroadcast.has(event)))
    // A parcel that ignores its own label must stand out from the labels of others.
    .flatMap((run) => [...Map.groupBy(run, hasText).values()])
    .filter((run) => run.length >= foldMin);
  const folds = new Map<Found, Found[]>();
  for (const run of [...broadcasts, ...repeats]) {
    for (const event of run) folds.set(event, run);
  }
  return [...new Set(events.map((event) => folds.get(event) ?? [event]))];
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
  return [node, type, outcome, before, after, reason, isUncommitted].join("\n");
}
