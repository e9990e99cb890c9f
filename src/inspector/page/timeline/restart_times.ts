/**
 * Orders the restarts of an actor among its steps and crashes, since frames have only whole milliseconds.
 *
 * A restart comes after the steps and the crash of the actor that has ended, and before those of the new one.
 *
 * @module
 */
import type {
  ActorRow,
  CrashReport,
  LifecycleEntry,
  Step,
} from "../../watch/frame.ts";

/** Entries within one millisecond get times of their own, this far apart in ms, so that the page can go to each. */
export const stepMs = 0.001;

interface Timed {
  readonly atMs: number;
}

interface Entries {
  readonly rows: readonly (Timed & { readonly row: ActorRow })[];
  readonly steps: readonly Step[];
  readonly crashes: readonly CrashReport[];
  readonly restarts: readonly LifecycleEntry[];
}

/** Gives the entries of this millisecond times of their own, in order. Crashes within steps are left as they are. */
export function withRestartsPlaced<History extends Entries>(
  history: History,
  ms: number,
): History {
  const order = entriesAt(history, ms);
  const times = new Map(order.map((entry, at) => [entry, ms + at * stepMs]));
  // The first row of the new actor has the time of its restart.
  const row = history.rows.findLast(({ atMs }) => Math.floor(atMs) === ms);
  const restart = history.restarts.findLast(({ atMs }) => atMs === row?.atMs);
  if (row && restart) times.set(row, times.get(restart)!);
  const placed = <T extends Timed>(entry: T): T =>
    times.has(entry) ? { ...entry, atMs: times.get(entry) } : entry;
  return {
    ...history,
    rows: history.rows.map(placed),
    steps: history.steps.map(placed),
    crashes: history.crashes.map(placed),
    restarts: history.restarts.map(placed),
  };
}

function entriesAt(history: Entries, ms: number): readonly Timed[] {
  const isInside = ({ atMs }: Timed): boolean => Math.floor(atMs) === ms;
  const steps = history.steps.filter(isInside);
  const crashes = history.crashes.filter(isInside)
    .filter(({ sequence }) => !steps.some(({ crash }) => crash === sequence));
  const restarts = history.restarts.filter(isInside);
  // The steps of each actor that has had this path.
  const runs = [...Map.groupBy(steps, ({ to }) => to).values()];
  const newest = history.rows.findLast(isInside)?.row.id;
  const isNewestIdle = newest !== undefined && steps.at(-1)?.to !== newest;
  const actorCount = runs.length + (isNewestIdle ? 1 : 0);
  const startsWithOld = actorCount > restarts.length ||
    wasRunning(history, steps[0]?.to, ms);
  const order: Timed[] = startsWithOld ? runs.shift() ?? [] : [];
  const marks = [...crashes, ...restarts].sort((a, b) =>
    a.sequence - b.sequence
  );
  for (const mark of marks) {
    order.push(mark);
    if (mark === restarts.at(-1)) order.push(...runs.splice(0).flat());
    // An actor between two restarts may have taken no step.
    else if ("type" in mark && runs[0]?.[0]?.to !== newest) {
      order.push(...runs.shift() ?? []);
    }
  }
  return [...order, ...runs.flat()];
}

function wasRunning(
  { rows, steps }: Entries,
  id: string | undefined,
  ms: number,
): boolean {
  return steps.some(({ to, atMs }) => to === id && atMs < ms) ||
    rows.some(({ row, atMs }) => row.id === id && atMs < ms);
}
