/**
 * Work in steps: one function whose finished steps don't run again.
 *
 * @module
 */
import type { PromiseActorLogic, PromiseActorRef } from "xstate";
import type { HostOptions } from "./durable.ts";
import type { WorkPolicy } from "./durable_work.ts";

/**
 * Runs `work`, unless a step with this name has finished in an earlier run of the function. Resolves to a copy of the
 * result once that is stored.
 *
 * `id` is an idempotency key: it stays the same in all attempts of this step. `signal` aborts at the step's timeout, and
 * when the function is stopped or has ended.
 *
 * @throws The error of the last attempt that the policy allows.
 * @throws {TypeError | RangeError} If this run has used the name already, or if the result can't be stored.
 */
export type RunStep = <Result>(
  name: string,
  work: (
    given: { readonly id: string; readonly signal: AbortSignal },
  ) => Result,
) => Promise<Awaited<Result>>;

/**
 * The same, and `policy` applies to this step. `attempt` counts its attempts from 1, and anew after `retry()`.
 *
 * @throws {TypeError} If `policy` is invalid.
 */
export type RunStepWithPolicy = <Result>(
  name: string,
  work: (
    given: {
      readonly id: string;
      readonly signal: AbortSignal;
      readonly attempt: number;
    },
  ) => Result,
  policy?: StepPolicy,
) => Promise<Awaited<Result>>;

/** Replaces these options of the function's policy for one step. Only `retry()` gives a step more than its `attempts`. */
export type StepPolicy = Pick<
  WorkPolicy,
  "attempts" | "timeoutMs" | "pauseMs" | "pauseMsMax" | "retryIf" | "retryAfter"
>;

/** Enough for a function that uses neither `attempt` nor the policy of a step. */
export interface StepsArguments<Input> {
  readonly input: Input;
  readonly step: RunStep;
  /** For `logOf`, `effectId` and `now`. */
  readonly self: PromiseActorRef<unknown>;
  /** Aborts when the function is stopped. */
  readonly signal: AbortSignal;
}

/** What the function of `fromSteps` gets. */
export interface StepsArgumentsWithPolicy<Input> extends StepsArguments<Input> {
  readonly step: RunStepWithPolicy;
}

/** What `fromSteps` returns. A machine invokes it like a promise, and `node.host` takes it in place of a machine. */
export type StepsLogic<Output, Input = unknown> =
  & PromiseActorLogic<Output, Input>
  & { readonly hasSteps: true };

/** How a node runs a function that it hosts under this `Name`. Without `input`, only `create` starts it. */
export interface StepsHostOptions<Name extends string, Input>
  extends Omit<HostOptions, "accepts" | "erlang" | "context" | "work"> {
  readonly input?: (key: string) => Input;
  readonly work?: {
    readonly [Key in Name]?: WorkPolicy<Input, { readonly input: Input }>;
  };
}
