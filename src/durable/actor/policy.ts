/**
 * What the policy of a piece of work says.
 *
 * @module
 */
import type { WorkPolicy } from "../../api/durable_work.ts";
import type { Clock, Random } from "../../ports/world.ts";
import { backoffMs } from "../backoff.ts";
import type { Run } from "../xstate/run.ts";

const PAUSE_MS = 1_000, PAUSE_MS_MAX = 300_000;

/** By the name of the work. */
export type Policies = Readonly<Record<string, WorkPolicy | undefined>>;

export function policyOf(
  policies: Policies | undefined,
  name: string,
): WorkPolicy | undefined {
  return policies && Object.hasOwn(policies, name) ? policies[name] : undefined;
}

export function isLimited(policy: WorkPolicy | undefined): boolean {
  return (policy?.concurrency ?? policy?.rate ?? policy?.perKey) !== undefined;
}

/**
 * Returns the time until the next attempt after so many `failures`, in ms; undefined if there is none.
 *
 * @throws What `retryIf` throws.
 */
export function pauseAfter(
  policy: WorkPolicy,
  failures: number,
  error: unknown,
  random: Random,
): number | undefined {
  const {
    attempts = 1,
    pauseMs = PAUSE_MS,
    pauseMsMax = Math.max(pauseMs, PAUSE_MS_MAX),
  } = policy;
  if (failures >= attempts) return undefined;
  const isWanted: unknown = policy.retryIf ? policy.retryIf(error) : true;
  if (isWanted instanceof Promise) {
    // The error below is reported instead.
    isWanted.catch(() => {});
    throw new TypeError("retryIf must return a boolean, not a promise", {
      cause: error,
    });
  }
  if (!isWanted) return undefined;
  const fullMs = backoffMs(failures, pauseMs, pauseMsMax);
  return Math.ceil(fullMs * (1 - random.next() / 2));
}

/** Applies the timeout of a policy to a run that is about to start. */
export function limitTime(
  run: Run,
  name: string,
  policies: Policies | undefined,
  clock: Clock,
): void {
  const timeoutMs = policyOf(policies, name)?.timeoutMs;
  if (timeoutMs === undefined) return;
  const message = `${name} did not finish within ${timeoutMs} ms`;
  run.limit(
    clock,
    timeoutMs,
    () => Object.assign(new Error(message), { name: "TimeoutError" }),
  );
}
