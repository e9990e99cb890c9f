/**
 * Applies the policy of work from `fromSteps` to each of its steps.
 *
 * @module
 */
import { stepPolicies } from "../logs/steps.ts";
import type { Run } from "../xstate/run.ts";
import type { ActorHost } from "./actor_host.ts";
import { markStorageError } from "./machine_text.ts";
import { pauseAfter, policyOf } from "./policy.ts";

/** Call it before the run of the work with this name starts. */
export function governSteps(
  id: string,
  run: Run,
  name: string,
  host: ActorHost,
): void {
  const policy = policyOf(host.typeOf(id).work, name) ?? {};
  stepPolicies.set(run, {
    timeoutMs: policy.timeoutMs,
    wallMs: (): number => host.clock.wallMs(),
    retry(step, failures, cause): number | undefined {
      const retryInMs = pauseAfter(policy, failures, cause, host.random);
      if (retryInMs === undefined) return undefined;
      const error = new Error(
        `The step ${JSON.stringify(step)} of ${name} has failed`,
        { cause },
      );
      host.report(id, { type: "retry", error, retryInMs });
      return retryInMs;
    },
    hopeless(error): void {
      markStorageError(error);
      run.isFinal = true;
    },
  });
}
