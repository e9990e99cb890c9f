/**
 * Runs a function whose steps are stored.
 *
 * @module
 */
import { fromPromise } from "xstate";
import type {
  RunStep,
  StepsArguments,
  StepsLogic,
} from "../../api/durable_steps.ts";
import { afterMicrotasks } from "../../ports/async_context.ts";
import { reasonOf } from "../../protocol/reason.ts";
import { decodeValue } from "../../wire/values/decode.ts";
import { encodeEntry } from "../format/logs.ts";
import { digest } from "../format/receipts.ts";
import { abortReason } from "../xstate/abortable.ts";
import { effectId } from "../xstate/effect_id.ts";
import { placeOf } from "../xstate/family.ts";
import { endOf, type Run, runs } from "../xstate/run.ts";
import type { Ref } from "../xstate/xstate_internals.ts";
import { perProcess } from "../../otp/copies.ts";
import type { LogServices } from "./actor_logs.ts";
import { logsOf } from "./own_logs.ts";
import { StepJournal, type StepOutcome } from "./step_journal.ts";
import { sleep, untilAborted } from "./waits.ts";

/** What the policy of the work means for each of its steps. */
export interface StepPolicy {
  readonly timeoutMs: number | undefined;
  wallMs(): number;
  /** Reports a failure, and returns the time until the next attempt, in ms; undefined if there is none. */
  retry(step: string, failures: number, error: unknown): number | undefined;
  /** Another run would fail with this error again. */
  hopeless(error: Error): void;
}

/** Work outside durable actors has none. */
export const stepPolicies: WeakMap<Run, StepPolicy> = perProcess(
  "stepPolicies",
  new WeakMap(),
);

/**
 * Returns promise logic whose function can store its progress. After a crash or a retry the function runs again from its
 * start, and each `step` that has finished returns its stored result. So put every effect into a step, and everything
 * that could differ in the next run, such as the time.
 *
 * The `attempts` and `timeoutMs` of the work's policy apply to each step, and its limits to the whole function. Under
 * `createActor` and `spawn`, each step runs once and nothing is stored.
 *
 * @example
 * ```ts
 * import { fromSteps } from "rookery/durable";
 *
 * export const greet = fromSteps<string, { name: string }>(async ({ input, step }) => {
 *   const code = await step("code", () => crypto.randomUUID());
 *   await step("mail", () => console.log(`Dear ${input.name}, your code is ${code}`));
 *   return code;
 * });
 * ```
 */
export function fromSteps<Output, Input = unknown>(
  steps: (given: StepsArguments<Input>) => PromiseLike<Output>,
): StepsLogic<Output, Input> {
  if (typeof steps !== "function") {
    throw new TypeError("fromSteps needs an async function");
  }
  const logic = fromPromise<Output, Input>(({ input, self, signal }) =>
    new StepsRun(self as unknown as Ref).run((step) =>
      steps({ input, step, self: self as never, signal })
    )
  );
  return Object.assign(logic, { hasSteps: true } as const);
}

/** A step that has thrown in this run. */
interface Failure {
  readonly name: string;
  readonly error: unknown;
  /** How many steps had begun by then. */
  readonly begun: number;
  /** Whether no other step was running. */
  readonly wasAlone: boolean;
  /** Whether a step began in direct answer to it. */
  hasAnswer: boolean;
}

class StepsRun {
  readonly #self: Ref;
  readonly #run: Run | undefined;
  readonly #policy: StepPolicy | undefined;
  readonly #services: LogServices;
  readonly #ended: AbortSignal;
  #journal: StepJournal | undefined;
  readonly #names = new Set<string>();
  readonly #failures: Failure[] = [];
  /** What ends the attempts and pauses that are under way. */
  readonly #controllers = new Set<AbortController>();
  #running = 0;
  /** Those of them that wait for their next attempt. */
  #pausing = 0;
  /** Resolves once the function has done what follows directly from the latest outcome. */
  #answered: Promise<void> = Promise.resolve();
  /** Set until then, if that outcome is a failure. */
  #unanswered: Failure | undefined;
  /** Of the steps that have ended, the one that began last, counted from 1. */
  #latestEnded = 0;
  #over: { readonly reason: unknown } | undefined;

  constructor(self: Ref) {
    this.#self = self;
    this.#run = runs.get(self);
    this.#policy = this.#run && stepPolicies.get(this.#run);
    this.#services = logsOf(self).services;
    if (this.#run) {
      this.#run.isPausing = () =>
        this.#pausing > 0 && this.#pausing === this.#running;
    }
    const ended = this.#ended = endOf(self);
    ended.addEventListener("abort", () => this.#stop(ended.reason));
  }

  async run<Output>(
    steps: (step: RunStep) => PromiseLike<Output>,
  ): Promise<Output> {
    const self = this.#self, run = this.#run;
    this.#journal = run &&
      await StepJournal.open(logsOf(self), run.effectId, this.#ended);
    try {
      return await steps((name, work) => {
        const result = this.#step(name, work);
        // A function that has ended, or waits for another step first, doesn't handle it in time.
        result.catch(() => {});
        return result as Promise<never>;
      });
    } catch (error) {
      this.#stop(new DOMException("The function has failed", "AbortError"));
      const escaped = this.#failures.filter((each) =>
        !this.#isCaught(each, error)
      );
      await this.#journal?.forget(escaped.map(({ name }) => name));
      // Attempts of the function would multiply those of the step.
      const isFromStep = escaped.length > 0 ||
        this.#failures.some((each) => each.error === error);
      if (run && isFromStep) run.isFinal = true;
      throw error;
    }
  }

  /**
   * Whether the function has gone on after a failure, so that the next run must take the same way. Later steps may also belong
   * to a parallel branch. So for the error that it throws in the end, and for those that occurred beside that one, they count
   * only if they must have undone something.
   */
  #isCaught(failure: Failure, thrown: unknown): boolean {
    const { error, begun, wasAlone, hasAnswer } = failure;
    const wentOn = this.#latestEnded > begun;
    if (error === thrown) return wentOn && wasAlone;
    if (error === (thrown as Error | undefined)?.cause) return wentOn;
    const isBeside = this.#failures.some((other) =>
      other.error === thrown && !other.wasAlone && other.begun === begun
    );
    return hasAnswer || wentOn && !isBeside;
  }

  async #step(name: string, work: Parameters<RunStep>[1]): Promise<unknown> {
    this.#throwIfOver();
    const place = `The step ${JSON.stringify(name)} of ${placeOf(this.#self)}`;
    if (typeof name !== "string" || name === "" || typeof work !== "function") {
      this.#refuse(new TypeError(`${place} needs a name and a function`));
    }
    if (this.#names.has(name)) {
      const advice =
        "Give each step its own name, in a loop with an index, and don't call step inside a step";
      this.#refuse(new TypeError(`${place} is used twice. ${advice}`));
    }
    const number = this.#names.add(name).size;
    if (this.#unanswered) this.#unanswered.hasAnswer = true;
    this.#running++;
    let outcome: StepOutcome;
    try {
      outcome =
        await (this.#journal?.replay(name) ?? this.#perform(name, place, work));
      await this.#takeTurn();
    } finally {
      this.#running--;
    }
    this.#throwIfOver();
    this.#latestEnded = Math.max(this.#latestEnded, number);
    if (outcome.kind === "done") return outcome.value;
    const error = outcome.value;
    const begun = this.#names.size, wasAlone = this.#running === 0;
    this.#unanswered = { name, error, begun, wasAlone, hasAnswer: false };
    this.#failures.push(this.#unanswered);
    throw error;
  }

  /** Outcomes reach the function one at a time. Otherwise nobody could tell which of them a new step answers. */
  #takeTurn(): Promise<void> {
    const turn = this.#answered;
    this.#answered = turn.then(() =>
      new Promise((resolve) =>
        afterMicrotasks(() => {
          this.#unanswered = undefined;
          resolve();
        })
      )
    );
    return turn;
  }

  /** A failure is stored at once too, since the function may go on after it. `run` takes it back if it escapes. */
  async #perform(
    name: string,
    place: string,
    work: Parameters<RunStep>[1],
  ): Promise<StepOutcome> {
    const { references } = this.#services;
    let outcome: StepOutcome, text: string;
    try {
      const result = await this.#attempts(name, place, work);
      try {
        text = encodeEntry(result, place, references);
      } catch (error) {
        this.#refuse(error as Error);
      }
      outcome = { kind: "done", value: decodeValue(text, references) };
    } catch (error) {
      outcome = { kind: "failed", value: this.#storable(error, place) };
      text = encodeEntry(outcome.value, place, references);
    }
    this.#throwIfOver();
    await this.#journal?.store(name, outcome.kind, text);
    if (outcome.kind === "done" && this.#journal?.hasEscaped(name)) {
      this.#run!.hasProgressed = true;
    }
    return outcome;
  }

  async #attempts(
    name: string,
    place: string,
    work: Parameters<RunStep>[1],
  ): Promise<unknown> {
    const id = digest(`${effectId(this.#self)}/${name}`);
    const { clock } = this.#services, policy = this.#policy;
    const timeoutMs = policy?.timeoutMs;
    let [failures, untilMs] = this.#journal?.pauseOf(name) ?? [0, 0];
    for (;;) {
      if (policy && failures > 0) {
        const leftMs = Math.max(0, untilMs - policy.wallMs());
        this.#pausing++;
        await this.#stoppable(({ signal }) => sleep(clock, leftMs, signal))
          .finally(() => this.#pausing--);
      }
      try {
        return await this.#stoppable((controller) => {
          const { signal } = controller;
          const result = untilAborted(
            Promise.resolve(work({ id, signal })),
            signal,
          );
          if (timeoutMs === undefined) return result;
          return new Promise((resolve, reject) => {
            const timer = clock.setTimeout(() => {
              const message = `${place} did not finish within ${timeoutMs} ms`;
              reject(
                Object.assign(new Error(message), { name: "TimeoutError" }),
              );
              controller.abort(abortReason("timeout"));
            }, timeoutMs);
            result.finally(() => clock.clearTimeout(timer)).then(
              resolve,
              reject,
            );
          });
        });
      } catch (error) {
        this.#throwIfOver();
        const pauseMs = policy?.retry(name, ++failures, error);
        if (pauseMs === undefined) throw error;
        untilMs = policy!.wallMs() + pauseMs;
        await this.#journal?.pause(name, [failures, untilMs]);
      }
    }
  }

  async #stoppable(
    task: (controller: AbortController) => Promise<unknown>,
  ): Promise<unknown> {
    this.#throwIfOver();
    const controller = new AbortController();
    this.#controllers.add(controller);
    try {
      return await task(controller);
    } finally {
      this.#controllers.delete(controller);
    }
  }

  /** Replaces an error that can't be stored by the reason for that, so that the first run takes the way of the later ones. */
  #storable(error: unknown, place: string): unknown {
    try {
      encodeEntry(error, `${place} has failed`, this.#services.references);
      return error;
    } catch (problem) {
      return new Error(
        `${(problem as Error).message}. It threw: ${
          reasonOf(error).slice(0, 1_000)
        }`,
      );
    }
  }

  #refuse(error: Error): never {
    this.#policy?.hopeless(error);
    throw error;
  }

  #stop(reason: unknown): void {
    this.#over ??= { reason };
    for (const controller of this.#controllers) controller.abort(reason);
  }

  #throwIfOver(): void {
    if (this.#over) throw this.#over.reason;
  }
}
