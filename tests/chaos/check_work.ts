/**
 * Checks the runs of invoked work, and the leases that they ran under.
 *
 * @module
 */
import { limits } from "./bank.ts";
import type { History, Replica } from "./cluster.ts";
import type { Lease } from "./database.ts";
import type { Fault } from "./faults.ts";
import type { Ending, Entry, Log } from "./log.ts";

/** The default, which the replicas have under faults. */
export const leaseMs = 5_000;

/** How long after a fault a replica may find out that its lease is gone: a statement's time limit, a lease and a second. */
const noticeMs = 16_000;

/** How long after the end of work its result may still be unstored. */
const storingMs = 3_000;

/** The faults that may cost their replica its lease. */
const costly: readonly string[] = ["kill", "pause", "cut", "hole"];

export interface Run extends Entry<"start"> {
  readonly ending: Ending | undefined;
  /** Until when it counts for limits: its end, or the start of the fault that cost its replica the lease. */
  readonly untilMs: number;
  /** Whether its replica died or lost its lease before the result was stored, so that it may run again. */
  readonly isInterrupted: boolean;
  readonly fault: Fault | undefined;
}

/** With `overlap`, a second fault can keep a result from the store, so more runs count as interrupted. */
export function runsOf(
  { log, killedAtMs }: History,
  faults: readonly Fault[],
  overlap = false,
): Run[] {
  const ends = new Map(log.of("end").map((end) => [end.run, end])),
    losses = log.events("lease_lost");
  const unstoredMs = storingMs + (overlap ? leaseMs + noticeMs : 0);
  return log.of("start").map((start) => {
    const { replica, atMs } = start, end = ends.get(start.run);
    const endMs = end?.atMs ?? killedAtMs.get(replica) ?? atMs;
    const endedBy = (kind: string): Fault | undefined =>
      faults.find((fault) =>
        fault.kind === kind && fault.replica === replica &&
        fault.fromMs < endMs + unstoredMs
      );
    const death = endedBy("kill") ?? (overlap ? endedBy("stop") : undefined);

    const loss = losses.find((loss) =>
      loss.replica === replica && loss.atMs >= atMs
    );
    const cause = loss && causeOf(loss, faults);
    const lostAtMs = loss ? cause?.fromMs ?? loss.atMs - noticeMs : Infinity;
    const isLost = lostAtMs < endMs + unstoredMs;
    return {
      ...start,
      ending: end?.ending,
      untilMs: loss && loss.atMs <= endMs + noticeMs
        ? Math.min(endMs, lostAtMs)
        : endMs,
      isInterrupted: death !== undefined || isLost,
      fault: death ?? (isLost ? cause : undefined),
    };
  });
}

/** The pairs of a run that didn't fail and the next one with its effect id. */
export function repeatsOf(runs: readonly Run[]): (readonly [Run, Run])[] {
  return [...Map.groupBy(runs, ({ effectId }) => effectId).values()]
    .flatMap((same) =>
      same.slice(1).map((next, at) => [same[at]!, next] as const)
    )
    .filter(([{ ending }]) => ending !== "failed");
}

/**
 * The runs that started under a lease that had run out: the store had no lease of their replica, or their replica had been
 * cut off and repeated what another one had taken over.
 */
export function staleStarts(
  runs: readonly Run[],
  replicas: readonly Replica[],
  leases: readonly Lease[],
): Set<Run> {
  const nodes = new Map(replicas.map(({ name, node }) => [name, node]));
  const withoutLease = runs.filter(({ replica, atMs }) =>
    !leases.some(({ node, fromMs, toMs }) =>
      node === nodes.get(replica) && fromMs <= atMs && atMs <= toMs
    )
  );
  const overtaken = repeatsOf(runs)
    .filter(([earlier, next]) =>
      !earlier.isInterrupted && next.isInterrupted && next.untilMs < next.atMs
    )
    .map(([, next]) => next);
  return new Set([...withoutLease, ...overtaken]);
}

/** Work runs again only if it failed or was interrupted, and keeps its effect id. */
export function* checkRepeats(runs: readonly Run[]): Generator<string> {
  for (
    const [{ name, effectId, ending, replica, isInterrupted }, next]
      of repeatsOf(runs)
  ) {
    if (!isInterrupted) {
      yield `repeat: ${name} ${effectId}, ${ending} on ${replica}, ran again on ${next.replica}`;
    }
  }
  const ofTransfers = runs.filter(({ transfer }) => transfer !== undefined);
  for (
    const [work, same] of Map.groupBy(
      ofTransfers,
      ({ name, transfer }) => `${name} of ${transfer}`,
    )
  ) {
    if (new Set(same.map(({ effectId }) => effectId)).size > 1) {
      yield `effect id: ${work} had several`;
    }
  }
}

/** The highest values that the limited work has reached. */
export function peaksOf(
  runs: readonly Run[],
): Record<keyof typeof limits, number> {
  const limited = runs.filter(({ name, atMs, untilMs }) =>
    name === "screen" && untilMs >= atMs
  );
  const peak = (counts: (run: Run, earlier: Run) => boolean): number =>
    Math.max(
      ...limited.map((run) =>
        limited.filter((other) => other.atMs <= run.atMs && counts(run, other))
          .length
      ),
    );
  // The margins allow for the rounding of clocks.
  const overlaps = (run: Run, earlier: Run): boolean =>
    earlier.untilMs > run.atMs + 2;
  return {
    concurrency: peak(overlaps),
    perKey: peak((run, earlier) =>
      overlaps(run, earlier) && run.key === earlier.key
    ),
    perSecond: peak((run, earlier) => earlier.atMs > run.atMs - 995),
  };
}

export function* checkLimits(runs: readonly Run[]): Generator<string> {
  const peaks = peaksOf(runs);
  for (const name of ["concurrency", "perKey", "perSecond"] as const) {
    if (peaks[name] > limits[name]) {
      yield `limit: ${name} was ${peaks[name]} instead of ${limits[name]}`;
    }
  }
}

/** A replica loses its lease only by a fault of its own, or on a machine that stalls. */
export function* checkLeases(
  log: Log,
  faults: readonly Fault[],
): Generator<string> {
  for (const loss of log.events("lease_lost")) {
    const { replica, atMs } = loss;
    if (
      causeOf(loss, faults) ||
      longestStall(log, atMs - leaseMs - storingMs, atMs) > leaseMs / 2
    ) continue;
    yield `lease: ${replica} lost it without a cause, after ${
      faults.findLast(({ fromMs }) => fromMs < atMs)?.kind
    }`;
  }
}

/** For each fault that interrupted a job, how long it took until the last of these ran again. */
export function failOversOf(runs: readonly Run[]): Map<Fault, number> {
  const times = new Map<Fault, number>();
  for (
    const [first, next] of Map.groupBy(runs, ({ effectId }) => effectId)
      .values()
  ) {
    if (first?.name !== "long" || !first.fault || !next) continue;
    times.set(
      first.fault,
      Math.max(times.get(first.fault) ?? 0, next.atMs - first.fault.fromMs),
    );
  }
  return times;
}

/** Others continue the work of a replica within the documented time, plus the stalls of the machine and `slackMs`. */
export function* checkFailOvers(
  log: Log,
  failOvers: Iterable<[Fault, number]>,
  isConnected: boolean,
  slackMs: number,
): Generator<string> {
  for (const [{ kind, replica, fromMs }, ms] of failOvers) {
    const promisedMs = kind === "kill" && isConnected ? 2_000 : leaseMs + 1_000;
    const stallMs = longestStall(log, fromMs, fromMs + ms, replica);
    if (ms > promisedMs + 3 * stallMs + slackMs) {
      yield `fail-over: ${ms} ms after ${kind} of ${replica}`;
    }
  }
}

function causeOf(
  { replica, atMs }: Entry<"event">,
  faults: readonly Fault[],
): Fault | undefined {
  return faults.findLast((fault) =>
    fault.replica === replica && costly.includes(fault.kind) &&
    fault.fromMs < atMs && atMs < fault.toMs + noticeMs
  );
}

function longestStall(
  log: Log,
  fromMs: number,
  toMs: number,
  except?: string,
): number {
  const stalls = log.of("stall").filter(({ replica, atMs, ms }) =>
    replica !== except && atMs > fromMs && atMs - ms < toMs
  );
  return Math.max(0, ...stalls.map(({ ms }) => ms));
}
