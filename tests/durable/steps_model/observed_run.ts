/**
 * One run of a random program, which tells the oracle what it calls and gets.
 *
 * @module
 */
import process from "node:process";
import type { StepsArguments } from "rookery/durable";
import type { Replica } from "./cluster.ts";
import { type Causes, Interpreter } from "./interpreter.ts";
import type { Attempt, Got, Observed, Oracle } from "./oracle.ts";
import {
  BROKEN,
  dice,
  errorOf,
  type Plan,
  type Step,
  textOf,
} from "./programs.ts";

/** What all runs of a program share. */
export interface Stage {
  readonly seed: number;
  readonly plan: Plan;
  readonly oracle: Oracle;
  /** Whether the operator has mended the broken steps. */
  isMended: boolean;
  glitches: number;
  quitsAt: number;
  /** A fault may come here. */
  point(what: string): void;
}

export class ObservedRun {
  readonly #stage: Stage;
  readonly #oracle: Oracle;
  readonly #replica: Replica;
  readonly #given: StepsArguments<unknown>;
  readonly #number: number;
  readonly #interpreter: Interpreter;
  readonly #observed: Observed[] = [];
  readonly #got: Got[] = [];
  readonly #originals = new Set<unknown>();
  /** By step: the failures that its call has followed while the replica was cut off from the store. */
  readonly #unstored = new Map<string, string[]>();
  /** The failure that it has just got. */
  #turnOf: Got | undefined;
  /** The steps that it has called, in that order. */
  readonly #called: string[] = [];
  readonly #results: Promise<unknown>[] = [];
  #running = 0;
  #latestEnded = 0;
  /** Since the stop or the latest turn of the event loop. */
  #lateCalls = 0;
  #isOver = false;

  constructor(
    stage: Stage,
    replica: Replica,
    given: StepsArguments<unknown>,
  ) {
    const oracle = this.#oracle = stage.oracle;
    this.#stage = stage;
    this.#replica = replica;
    this.#given = given;
    this.#number = ++oracle.runs;
    const timing = dice(stage.seed * 100 + this.#number);
    this.#interpreter = new Interpreter({
      hasTimeout: stage.plan.policy?.timeoutMs !== undefined,
      call: (...call) => this.#call(...call),
      idle: () => replica.sleep(timing.pick(0, 1, 4, 20, 150)),
      hasChosen: (id) => oracle.arms.has(id),
      chose: (id, arm) => oracle.chose(id, arm),
      tested: (id, error, arm) => this.#isLive && oracle.tested(id, error, arm),
      undoes: (error) => oracle.followed.add(textOf(error).split("#")[0]!),
    });
  }

  /** Whether it was stopped, and has not left all of its blocks. */
  get isUnwinding() {
    return !this.#replica.isDead && this.#given.signal.aborted &&
      this.#interpreter.openBlocks > 0;
  }

  get #isLive() {
    return !this.#replica.isDead && !this.#given.signal.aborted &&
      !this.#isOver;
  }

  async run(): Promise<void> {
    this.#log("begins");
    const { plan, quitsAt } = this.#stage;
    this.#oracle.hasQuit = this.#number >= quitsAt;
    this.#oracle.latestCalls = this.#called;
    if (this.#oracle.hasQuit) return this.#log("quits");
    try {
      await this.#interpreter.perform(plan.main, new Set());
      while (plan.awaitsAll && this.#running > 0) {
        await Promise.allSettled(this.#results);
      }
      if (this.#isLive && this.#stage.glitches-- > 0) throw new Error("glitch");
      if (this.#isLive) this.#log("returns");
    } catch (error) {
      if (this.#isLive) {
        this.#log(`throws ${textOf(error)}`);
        this.#oracle.threw(error, this.#got, this.#latestEnded, this.#called);
      }
      throw error;
    } finally {
      this.#isOver = true;
    }
  }

  #call(step: Step, causes: Causes, name: string, started?: () => void) {
    if (this.#isLive) this.#noteCall(name, causes);
    else if (this.#given.signal.aborted && !this.#replica.isDead) {
      if (this.#lateCalls++ === 0) {
        void this.#replica.sleep(0).then(() => this.#lateCalls = 0);
      }
      this.#oracle.expect(
        this.#lateCalls < 100,
        "spin",
        "100 steps in one turn",
      );
    }
    this.#running++;
    const number = this.#called.push(name);
    const result = this.#given.step(
      name,
      ({ signal, attempt }) =>
        this.#attempt(name, step, attempt, signal, started),
      // Any step may be in a branch that loses a race, or whose sibling fails.
      { ...step.policy, optional: !this.#stage.plan.awaitsAll },
    );
    this.#results.push(result);
    result.then((text) => {
      this.#running--;
      this.#observe(number, name, text, false);
    }, (error) => {
      this.#running--;
      if (error?.name !== "AbortError") {
        this.#failed(number, name, error, causes);
      } else if (this.#oracle.latestCalls === this.#called) {
        // What it calls while it unwinds doesn't count.
        this.#oracle.latestCalls = [...this.#called];
      }
    });
    return result;
  }

  #noteCall(name: string, causes: Causes) {
    const { depended, followed, finished, called } = this.#oracle;
    called.add(name);
    if (this.#turnOf) {
      this.#turnOf.isAnswered = true;
      depended.add(this.#turnOf.text);
    }
    for (const text of causes) depended.add(text);
    for (const each of this.#observed) {
      each.isAnswered = true;
      each.mayGo = false;
      // A step that had finished before has no effect now.
      if (!each.hasFailed || finished.has(name)) continue;
      // No later run can know of a call that wasn't stored, so it counts only if its step starts.
      if (this.#replica.isCut) {
        this.#unstored.set(name, [
          ...this.#unstored.get(name) ?? [],
          each.name,
        ]);
      } else followed.add(each.name);
    }
  }

  async #attempt(
    name: string,
    step: Step,
    number: number,
    signal: AbortSignal,
    started?: () => void,
  ): Promise<string> {
    const oracle = this.#oracle, stage = this.#stage, replica = this.#replica;
    if (replica.isDead) return new Promise(() => {});
    const before = oracle.attempts.get(name)?.length ?? 0,
      text = `${name}#${before + 1}`;
    const fails = step.fails === BROKEN ? !stage.isMended : before < step.fails;
    this.#log(`starts ${text}`);
    oracle.checkDoubt(name, this.#called);
    const attempt = oracle.start(name, step, number, replica, signal);
    for (const failed of this.#unstored.get(name) ?? []) {
      oracle.followed.add(failed);
    }
    started?.();
    const end = (outcome: Attempt["outcome"]) =>
      attempt.outcome ??
        Object.assign(attempt, { outcome, endMs: oracle.nowMs });
    signal.addEventListener("abort", () => {
      if (signal.reason?.cause === "timeout") end("failed");
      else if (step.heeds) end("aborted");
    });
    stage.point("start");
    if (step.ms) {
      await replica.sleep(stage.isMended ? Math.min(step.ms, 100) : step.ms);
    }
    if (replica.isDead) return new Promise(() => {});
    end(fails ? "failed" : "done");
    stage.point("end");
    if (!fails) return text;
    const error = errorOf(step.error, text);
    this.#originals.add(error);
    throw error;
  }

  #failed(number: number, name: string, error: unknown, causes: Causes) {
    const oracle = this.#oracle,
      isTimeout = Object(error).name === "TimeoutError";
    if (this.#number === 1 && !isTimeout && this.#isLive) {
      oracle.expect(
        this.#originals.has(error),
        "first",
        `${name} throws a copy in the first run`,
      );
    }
    const text = isTimeout
      ? `${name}#timeout${oracle.attempts.get(name)?.at(-1)?.round}`
      : textOf(error);
    const isBeside = this.#running > 0;
    this.#got.push(
      this.#turnOf = {
        name,
        text,
        error,
        calls: this.#called.length,
        isBeside,
        isAnswered: false,
      },
    );
    // Before the tick in which the next outcome comes.
    process.nextTick(() => this.#turnOf = undefined);
    causes.add(text);
    this.#observe(number, name, text, true);
  }

  #observe(number: number, name: string, text: string, hasFailed: boolean) {
    this.#latestEnded = Math.max(this.#latestEnded, number);
    if (!this.#isLive) return;
    this.#log(`sees ${text}${hasFailed ? " (error)" : ""}`);
    const observed = this.#observed;
    observed.push(this.#oracle.observe(observed.length, name, text, hasFailed));
    this.#stage.point("outcome");
  }

  #log(text: string) {
    this.#oracle.log(`  run ${this.#number} ${text}`);
  }
}
