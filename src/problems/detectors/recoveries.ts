/**
 * Ends the problems that say that an actor is parked, will try again or keeps failing, once that is no longer so. No event
 * reports that, and a durable actor may have recovered on another node.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";
import { inTime } from "../../ports/in_time.ts";
import type { Clock } from "../../ports/world.ts";
import { failingMax } from "../crashes.ts";
import type { Cause, Finding } from "../finding.ts";
import type { Problems } from "../table.ts";
import type { Sources } from "./sources.ts";

/** Most problems that one check compares with the store. */
const checkedMax = 100;

/** How long a reader waits for a check, in ms. A store that hangs must not hide the problems. */
const waitMs = 500;

export class Recoveries {
  readonly #problems: Problems;
  readonly #clock: Clock;
  readonly #sources: Sources;
  #checking: Promise<void> | undefined;

  constructor(problems: Problems, clock: Clock, sources: Sources) {
    this.#sources = sources;
    this.#problems = problems;
    this.#clock = clock;
  }

  async check(): Promise<void> {
    const all = this.#problems.list().filter(isAboutRecovery);
    if (all.length === 0) return;
    this.#checking ??= Promise.all(
      all.slice(0, checkedMax).map((it) => this.#endIfOver(it)),
    ).then(() => this.#checking = undefined);
    await inTime(this.#clock, waitMs, this.#checking);
  }

  async #endIfOver(problem: Finding): Promise<void> {
    const { kind, about, cause, failing } = problem;
    const actors = failing ?? ("actor" in about ? [about.actor] : []);
    for (const actor of actors) {
      if (!await this.#isOverFor(actor, cause)) return;
    }
    // If an actor has failed again meanwhile, its problem has a new cause.
    const isSame = (it: Finding): boolean => it.cause === cause;
    if (!failing) return this.#problems.endIf(kind, isSame);
    if (this.#problems.list().some(isSame)) failing.clear();
    // The actors may only have given up, or paused, while the work still fails.
    this.#problems.hide(cause);
  }

  async #isOverFor(actor: string, cause: Cause): Promise<boolean> {
    const [place, type = ""] = actor.split("/"),
      id = actor.slice(place!.length + 1);
    const { durable, keyed } = this.#sources;
    if (place === "keyed") {
      return keyed.saving.get(type)?.().hasRecovered(id) ?? false;
    }
    const waiting = await durable.source?.waiting(id);
    return waiting !== undefined && isOver(cause, waiting);
  }
}

export function isParking({ kind, cause }: Finding): boolean {
  return kind === "code_failed" && cause.code === "crashed" &&
    cause.reason.startsWith("parked until");
}

function isAboutRecovery(problem: Finding): boolean {
  if (problem.failing) return problem.failing.size <= failingMax;
  return isParking(problem) ||
    problem.kind === "code_failed" && problem.cause.code === "suspended";
}

function isOver(cause: Cause, waiting: Waiting): boolean {
  // These two hide what else the actor waits for.
  if (waiting.for === "store" || waiting.for === "version") return false;
  if (cause.code === "crashed") return waiting.for !== "operator";
  // An actor that is parked or has failed for good has no next attempt, but hasn't recovered.
  const hasGivenUp = waiting.for === "operator" ||
    waiting.for === "nothing" && waiting.error !== undefined;
  if (hasGivenUp || waiting.for === "node" && cause.code === "retrying") {
    return cause.code === "suspended";
  }
  const steps = waiting.steps ?? [];
  return !("error" in waiting) && waiting.for !== "limit" &&
    !steps.some(({ status, error }) => status !== "done" && error);
}
