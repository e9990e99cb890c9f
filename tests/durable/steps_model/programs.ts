/**
 * Random programs for `fromSteps`, each with its policy and the faults that interrupt it.
 *
 * An await that is no step always leads to a step, since a race that a timer decides is the program's own fault.
 *
 * @module
 */
import type { StepPolicy, WorkPolicy } from "rookery/durable";

export interface Step {
  readonly is: "step";
  readonly name: string;
  readonly ms: number;
  /** How many of its first attempts fail. */
  readonly fails: number;
  readonly error: "plain" | "class" | "getter" | "response" | "text";
  /** Whether the function awaits something else before it calls the step. */
  readonly waits: boolean;
  /** Whether its work ends when its signal aborts. */
  readonly heeds: boolean;
  readonly policy: StepPolicy | undefined;
}

export interface Race {
  readonly is: "race" | "any";
  readonly id: string;
  readonly parts: readonly Code[];
  /** Whether later runs await something else before they look at the race. */
  readonly late: boolean;
  /** Its name gets the number of the winner. */
  readonly then: Step;
}

/** A batch with a concurrency limit. */
export interface Pool {
  readonly is: "pool";
  readonly parts: readonly Step[];
  readonly limit: number;
  readonly settles: boolean;
}

export interface Try {
  readonly is: "try";
  readonly id: string;
  readonly body: Code;
  /** What the catch asks about the error. A copy can't answer the last four. */
  readonly test:
    | "none"
    | "message"
    | "class"
    | "classOrThrow"
    | "getter"
    | "response";
  /** The step in the catch, whose name gets the answer. */
  readonly undo: Step | undefined;
  readonly end: "swallow" | "rethrow" | "wrap";
  /** The step in `finally`. */
  readonly last: Step | undefined;
}

export type Code =
  | Step
  | Race
  | Pool
  | Try
  | { is: "sequence" | "all" | "allSettled"; parts: Code[]; throws: boolean }
  | { is: "loop" | "poll"; body: Step; times: number }
  /** A branch that is awaited only after other code. */
  | { is: "late"; branch: Code; meanwhile: Code; guarded: boolean };

/** `abort` is a stop without time to drain, and `cut` makes the store unreachable. */
export type Fault = "kill" | "stop" | "abort" | "cut" | "delete";

export interface Plan {
  readonly main: Code;
  /** How often the function throws after its last step. */
  readonly glitches: number;
  readonly hasOnError: boolean;
  readonly latencyMs: number;
  readonly policy: WorkPolicy | undefined;
  /** Each comes so many points after the one before. Points are writes, outcomes, and the starts and ends of attempts. */
  readonly faults: { after: number; readonly how: Fault }[];
  /** Whether the operator uses `retry({ step })`. */
  readonly namesSteps: boolean;
  /** Whether the function waits for all steps at its end, so that none needs to be optional. */
  readonly awaitsAll?: boolean;
  /** From the run with this number on, it returns before any step, until an operator has mended it. */
  readonly quitsAt?: number;
}

/** As `fails`: until an operator has mended the step. */
export const BROKEN = 99;

export function dice(seed: number) {
  let state = Math.imul(seed, 0x9e3779b1);
  const next = () => {
    let t = state = state + 0x6d2b79f5 | 0;
    t = Math.imul(t ^ t >>> 15, t | 1);
    t ^= t + Math.imul(t ^ t >>> 7, t | 61);
    return ((t ^ t >>> 14) >>> 0) / 2 ** 32;
  };
  const below = (n: number) => Math.floor(next() * n);
  const pick = <const T>(...all: T[]) => all[below(all.length)]!;
  return { below, pick, chance: (p: number) => next() < p };
}

export function planOf(seed: number): Plan {
  const { below, pick, chance } = dice(seed);
  const failing = pick(0, 0.15, 0.3, 0.3), waiting = pick(0, 0, 0.3);
  const ownPolicies = pick(0, 0, 0.25);
  let count = 0;
  const step = (p: number): Step => ({
    is: "step",
    name: `s${count++}`,
    ms: pick(0, 0, 1, 2, 5, 10, 30, 100, 400),
    fails: chance(p) ? pick(1, 1, 2, 3, BROKEN, BROKEN) : 0,
    error: pick("plain", "plain", "class", "getter", "response", "text"),
    waits: chance(waiting),
    heeds: chance(0.5),
    policy: chance(ownPolicies)
      ? pick({ attempts: 1 }, { attempts: 4, pauseMs: 10 })
      : undefined,
  });
  const code = (depth: number, p: number): Code => {
    if (depth === 0 || count > 14 || chance(0.15)) return step(p);
    const parts = () =>
      Array.from({ length: 2 + below(2) }, () => code(depth - 1, p));
    const is = pick(
      "sequence",
      "sequence",
      "all",
      "allSettled",
      "batch",
      "pool",
      "race",
      "any",
      "loop",
      "poll",
      "late",
      "try",
      "try",
      "try",
    );
    switch (is) {
      case "batch": {
        const chain = (): Code => ({
          is: "sequence",
          parts: [step(p), step(p / 2)],
          throws: false,
        });
        const parts = Array.from({ length: 2 + below(3) }, chain);
        return { is: "allSettled", parts, throws: true };
      }
      case "pool": {
        const parts = Array.from({ length: 3 + below(4) }, () => step(p));
        return { is, parts, limit: 2 + below(2), settles: chance(0.7) };
      }
      case "race":
      case "any": {
        const late = waiting > 0 && chance(0.4),
          quick = () => ({ ...step(0), ms: pick(0, 2, 30, 100), waits: false });
        const then = { ...step(p), ...late && { waits: false } };
        return {
          is,
          parts: late ? [quick(), quick()] : parts(),
          id: `r${count++}`,
          late,
          then,
        };
      }
      case "loop":
      case "poll":
        return { is, body: step(p), times: 2 + below(3) };
      case "late": {
        // A branch that can fail needs a handler at once, with plain promises too.
        const guarded = chance(0.5);
        return {
          is,
          guarded,
          branch: code(depth - 1, guarded ? p : 0),
          meanwhile: code(depth - 1, p),
        };
      }
      case "try":
        return {
          is,
          id: `t${count++}`,
          body: code(depth - 1, p && 0.5),
          test: pick(
            "none",
            "none",
            "message",
            "class",
            "classOrThrow",
            "getter",
            "response",
          ),
          undo: chance(0.8) ? step(p / 2) : undefined,
          end: pick("swallow", "swallow", "rethrow", "wrap"),
          last: chance(0.25) ? step(p / 2) : undefined,
        };
      default:
        return { is, parts: parts(), throws: chance(0.6) };
    }
  };
  const parts = [code(3, failing), code(2, failing), step(failing)];
  return {
    main: { is: "sequence", parts, throws: false },
    glitches: chance(0.15) ? 1 : 0,
    hasOnError: chance(0.15),
    latencyMs: pick(0, 1, 3),
    policy: pick<WorkPolicy | undefined>(
      undefined,
      undefined,
      { attempts: 1 },
      { attempts: 2, pauseMs: 20 },
      { attempts: 3, pauseMs: 20, timeoutMs: 200 },
      { attempts: 2, pauseMs: 6_000 },
      { retryAfter: (error) => typeof error === "string" ? undefined : 5 },
    ),
    faults: Array.from({ length: pick(0, 1, 1, 2, 3, 4) }, () => ({
      after: 1 + below(pick(8, 30, 60)),
      how: pick(
        "kill",
        "kill",
        "kill",
        "stop",
        "stop",
        "abort",
        "abort",
        "cut",
        chance(0.5) ? "delete" : "kill",
      ),
    })),
    namesSteps: chance(0.5),
  };
}

export class Declined extends Error {}
class Busy extends Error {
  get status() {
    return 503;
  }
}

export function errorOf(kind: Step["error"], text: string): unknown {
  if (kind === "text") return text;
  if (kind === "response") {
    return Object.assign(new Error(text), {
      response: new Response(null, { status: 504 }),
    });
  }
  return new (kind === "class" ? Declined : kind === "getter" ? Busy : Error)(
    text,
  );
}

export function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
