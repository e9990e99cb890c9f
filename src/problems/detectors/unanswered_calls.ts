/**
 * Finds the actors and types that leave over a fifth of their calls unanswered. An error of the actor is an answer.
 *
 * @module
 */
import type { Finding } from "../finding.ts";
import { AgeMap } from "../../protocol/general/age_map.ts";

/** A miss adds 4 to the score of a type, and an answer takes 1. So it takes ten misses, and over a fifth of the calls. */
const missScore = 4, scoreMax = 40;

/** Least time between two readings of a score, in ms. In a busy program, a few misses in a row mean nothing. */
const periodMs = 5_000;

/** Most types with a score, and most keys that are known to have crashed. */
const typesMax = 64, crashedMax = 1_024;

/** For how long a crash explains that calls to its key wait, in ms. */
const suspendedMs = 120_000;

export class UnansweredCalls {
  readonly #nowMs: () => number;
  readonly #scores = new Map<string, { score: number; readAtMs: number }>();
  /** Invalid input can crash a key so often that it is suspended. */
  readonly #crashedAtMs = new AgeMap<number>(crashedMax);

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** A call has ended. `name` is that of a spawned actor, or `type/key`. */
  note(name: string, failure: string | undefined): Finding | undefined {
    const scores = this.#scores;
    if (failure === undefined && scores.size === 0) return undefined;
    if (failure === "crashed") this.#crashedAtMs.set(name, this.#nowMs());
    const type = name.split("/", 1)[0]!, known = scores.get(type);
    if (failure === undefined || !this.#isMiss(name, failure)) {
      if (known) known.score--;
      return undefined;
    }
    const nowMs = this.#nowMs(), tally = known ?? { score: 0, readAtMs: nowMs };
    scores.delete(type);
    scores.set(type, tally);
    if (scores.size > typesMax) scores.delete(scores.keys().next().value!);
    tally.score += missScore;
    if (nowMs - tally.readAtMs < periodMs) return undefined;
    tally.readAtMs = nowMs;
    if (tally.score < scoreMax) return undefined;
    // Leaves room for the answers that come before the next reading.
    tally.score = Math.min(tally.score, 2 * scoreMax);
    return {
      kind: "calls_unanswered",
      about: { part: "calls", type },
      cause: { code: "unanswered", reason: failure },
    };
  }

  /** Forgets the types that answer again. */
  prune(): void {
    for (const [type, { score }] of this.#scores) {
      if (score <= 0) this.#scores.delete(type);
    }
  }

  #isMiss(name: string, failure: string): boolean {
    const crashedAtMs = this.#crashedAtMs.get(name) ?? -Infinity;
    if (this.#nowMs() - crashedAtMs < suspendedMs) return false;
    if (failure === "timeout" || failure === "busy") return true;
    // A spawned actor may be gone on purpose, but a key should always have a host.
    return name.includes("/") &&
      (failure === "noproc" || failure === "noconnection");
  }
}
