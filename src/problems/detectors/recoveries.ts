/**
 * Ends the problems that say that a durable actor is parked, or will try again, once the store says otherwise. No event
 * reports that, and the actor may have recovered on another node.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";
import { inTime } from "../../ports/in_time.ts";
import type { Clock } from "../../ports/world.ts";
import type { Cause, Finding } from "../finding.ts";
import type { Problems } from "../table.ts";
import type { DurableState } from "./sources.ts";

/** Most problems that one check compares with the store. */
const checkedMax = 100;

/** How long a reader waits for a check, in ms. A store that hangs must not hide the problems. */
const waitMs = 500;

export class Recoveries {
  readonly #problems: Problems;
  readonly #clock: Clock;
  #checking: Promise<void> | undefined;

  constructor(problems: Problems, clock: Clock) {
    this.#problems = problems;
    this.#clock = clock;
  }

  async check(source: DurableState): Promise<void> {
    const all = this.#problems.list().filter(isAboutRecovery);
    if (all.length === 0) return;
    this.#checking ??= Promise.all(
      all.slice(0, checkedMax).map((it) => this.#endIfOver(it, source)),
    ).then(() => this.#checking = undefined);
    await inTime(this.#clock, waitMs, this.#checking);
  }

  async #endIfOver(
    { kind, about, cause }: Finding,
    source: DurableState,
  ): Promise<void> {
    if (!("actor" in about)) return;
    const waiting = await source.waiting(about.actor.replace(/^actors\//, ""));
    if (!waiting || !isOver(cause, waiting)) return;
    // If the actor has failed again meanwhile, its problem has a new cause.
    this.#problems.endIf(kind, (it) => it.cause === cause);
  }
}

export function isParking({ kind, cause }: Finding): boolean {
  return kind === "code_failed" && cause.code === "crashed" &&
    cause.reason.startsWith("parked until");
}

function isAboutRecovery(problem: Finding): boolean {
  return isParking(problem) ||
    problem.kind === "code_failed" && problem.cause.code === "suspended";
}

function isOver(cause: Cause, waiting: Waiting): boolean {
  // These two hide what else the actor waits for.
  if (waiting.for === "store" || waiting.for === "version") return false;
  if (cause.code !== "suspended") return waiting.for !== "operator";
  if (waiting.for === "operator") return true;
  const steps = waiting.steps ?? [];
  return !("error" in waiting) && waiting.for !== "limit" &&
    !steps.some(({ status, error }) => status !== "done" && error);
}
