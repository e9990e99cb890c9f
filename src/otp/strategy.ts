/**
 * Restart decisions as pure functions: which children to restart after a failure, and whether the supervisor gives up.
 * They follow the rules of Erlang/OTP's `supervisor` behaviour.
 *
 * @module
 */

/**
 * Which siblings restart together with a failed child. The table shows the order in which children stop (`-`) and start
 * (`+`):
 *
 * | strategy | when `b` of `a b c` fails |
 * | --- | --- |
 * | `one_for_one` | `-b +b` |
 * | `rest_for_one` | `-b -c +b +c` |
 * | `one_for_all` | `-b -c -a +a +b +c` |
 *
 * On a node, the event `actor_restarted` names the child that failed. Its field `siblings` lists up to 100 children that
 * restarted with it.
 */
export type Strategy = "one_for_one" | "rest_for_one" | "one_for_all";

/**
 * When a child restarts: `permanent` always, `transient` only after a crash, `temporary` never. The supervisor removes a
 * `temporary` child that has ended, even if the child was only stopped because a sibling failed.
 */
export type Restart = "permanent" | "transient" | "temporary";

/** Advanced. How a child ended. */
export type Ending = "crashed" | "completed";

/**
 * A limit on how often children may restart. If a supervisor needs more than `restarts` restarts within `withinMs`, the
 * supervisor itself crashes.
 */
export interface Intensity {
  /** How many restarts are allowed within `withinMs`. */
  readonly restarts: number;
  /** The length of the sliding time window in which restarts are counted, in ms. */
  readonly withinMs: number;
}

/** Advanced. The default `intensity` of supervisors and pools: three restarts in five seconds, as in Elixir. */
export const intensityDefault: Intensity = { restarts: 3, withinMs: 5_000 };

/**
 * Advanced. Returns whether a child that has ended is restarted. For example, `isRestarted("transient", "crashed")` is
 * true.
 */
export function isRestarted(restart: Restart, ending: Ending): boolean {
  return restart === "permanent" ||
    (restart === "transient" && ending === "crashed");
}

/**
 * Advanced. Returns the ids of the children to restart when the child `failedId` fails, in start order. The list
 * includes `failedId`.
 */
export function affected(
  strategy: Strategy,
  startOrder: Iterable<string>,
  failedId: string,
): readonly string[] {
  if (strategy === "one_for_one") return [failedId];
  const ids = [...startOrder];
  return strategy === "one_for_all" ? ids : ids.slice(ids.indexOf(failedId));
}

/**
 * Advanced. Returns a copy of `history`, a list of restart times, with `nowMs` added. Times more than `withinMs` ago are
 * left out.
 */
export function recordRestart(
  history: readonly number[],
  nowMs: number,
  { withinMs }: Intensity,
): readonly number[] {
  return [...history.filter((atMs) => nowMs - atMs <= withinMs), nowMs];
}

/**
 * First delay before the restart of a child that exceeded its own budget, in ms. Each further delay is twice as long.
 */
export const restartDelayMsMin = 1_000;

/** Longest delay, in ms. A child that runs longer than this after a delay starts with the first one again. */
export const restartDelayMsMax = 60_000;

/** Restarts of a child with a budget of its own. */
export interface Spending {
  /** Times of recent restarts, in ms, oldest first. */
  readonly restarts: readonly number[];
  /** Latest delay before a restart, in ms; 0 if there was none. */
  readonly delayMs: number;
  /** When that delay ends or ended, in ms. */
  readonly resumesAtMs: number;
}

/** Adds a failure at `nowMs`. The child restarts at once, unless `resumesAtMs` is in the future. */
export function spendOwn(
  before: Spending | undefined,
  nowMs: number,
  intensity: Intensity,
): Spending {
  const { delayMs: lastMs, resumesAtMs: lastAtMs } = before ??
    { delayMs: 0, resumesAtMs: -Infinity };
  const restarts = recordRestart(before?.restarts ?? [], nowMs, intensity);
  if (restarts.length <= intensity.restarts) {
    return { restarts, delayMs: lastMs, resumesAtMs: lastAtMs };
  }
  const delayMs = nowMs - lastAtMs > restartDelayMsMax
    ? restartDelayMsMin
    : Math.min(lastMs * 2, restartDelayMsMax);
  const resumesAtMs = nowMs + delayMs;
  // The budget stays exhausted for a whole window after the delay, so that a child that fails again at once gets no
  // further restarts.
  return {
    restarts: restarts.slice(1).map(() => resumesAtMs),
    delayMs,
    resumesAtMs,
  };
}
