/**
 * Counts what the overloaded actors of a node answer and refuse, for the problems, the metrics and `rookery top`.
 *
 * @module
 */
import type { Overload } from "../../protocol/busy.ts";
import { AgeMap } from "../../protocol/general/age_map.ts";
import type { OverloadListener } from "../../protocol/general/load_shedder.ts";
import type { Finding } from "../finding.ts";

/** The rates cover the present period and the one before, so between one and two of these; in ms. */
const periodMs = 5_000;

/** Least time between two findings for an actor, and the shortest span of a rate, in ms. */
const raiseMs = 1_000;

/** Most actors with a tally. Callers choose keys. */
const actorsMax = 256;

/** What has been counted since `sinceMs`. */
interface Counts {
  readonly sinceMs: number;
  served: number;
  refused: number;
}

interface Tally {
  earlier: Counts | undefined;
  present: Counts;
  /** The time of its latest count. */
  atMs: number;
  raisedAtMs: number;
  /** The refusals that no finding has counted yet. */
  unraised: number;
}

export class Overloads implements OverloadListener {
  readonly #nowMs: () => number;
  readonly #raise: (finding: Finding) => void;
  readonly #tallies = new AgeMap<Tally>(actorsMax);

  constructor(nowMs: () => number, raise: (finding: Finding) => void) {
    this.#nowMs = nowMs;
    this.#raise = raise;
  }

  refused(actor: string): void {
    const tally = this.#tallyOf(actor);
    tally.present.refused++;
    tally.unraised++;
    this.#review(actor, tally);
  }

  served(actor: string): void {
    const tally = this.#tallyOf(actor);
    tally.present.served++;
    this.#review(actor, tally);
  }

  /** The actors that have refused asks in the last few seconds, the one with the most refusals first. */
  list(): readonly Overload[] {
    const nowMs = this.#nowMs();
    return Array.from(this.#tallies.entries())
      .filter(([, tally]) => nowMs - tally.atMs < periodMs)
      .map(([actor, tally]) => ratesOf(actor, tally))
      .filter((it) => it.refusedPerSecond > 0)
      .sort((a, b) => b.refusedPerSecond - a.refusedPerSecond);
  }

  /** Raises the refusals after which an actor has fallen quiet, and forgets such actors. */
  flush(): void {
    const nowMs = this.#nowMs();
    for (const [actor, tally] of this.#tallies.entries()) {
      if (nowMs - tally.raisedAtMs >= raiseMs) this.#report(actor, tally);
      if (nowMs - tally.atMs >= periodMs) this.#tallies.delete(actor);
    }
  }

  /** The first finding waits for a second of counts, since its text is logged. */
  #review(actor: string, tally: Tally): void {
    if (tally.atMs - tally.raisedAtMs >= raiseMs) this.#report(actor, tally);
  }

  #report(actor: string, tally: Tally): void {
    const count = tally.unraised;
    if (count === 0) return;
    tally.unraised = 0;
    tally.raisedAtMs = this.#nowMs();
    const { servedPerSecond, refusedPerSecond } = ratesOf(actor, tally);
    this.#raise({
      kind: "actor_overloaded",
      about: aboutOf(actor),
      cause: { code: "overloaded", servedPerSecond, refusedPerSecond },
      count,
      hasFigures: true,
    });
  }

  #tallyOf(actor: string): Tally {
    const nowMs = this.#nowMs();
    let tally = this.#tallies.get(actor);
    if (!tally || nowMs - tally.atMs >= periodMs) {
      if (tally) this.#report(actor, tally);
      tally = {
        earlier: undefined,
        present: { sinceMs: nowMs, served: 0, refused: 0 },
        atMs: nowMs,
        raisedAtMs: nowMs,
        unraised: 0,
      };
      this.#tallies.set(actor, tally);
    } else if (nowMs - tally.present.sinceMs >= periodMs) {
      tally.earlier = tally.present;
      tally.present = { sinceMs: nowMs, served: 0, refused: 0 };
    }
    tally.atMs = nowMs;
    return tally;
  }
}

function ratesOf(actor: string, { earlier, present, atMs }: Tally): Overload {
  const spanMs = Math.max(raiseMs, atMs - (earlier ?? present).sinceMs);
  const rate = (of: "served" | "refused"): number =>
    ((earlier?.[of] ?? 0) + present[of]) * 1_000 / spanMs;
  return {
    actor,
    servedPerSecond: rate("served"),
    refusedPerSecond: rate("refused"),
  };
}

/** A connection that many actors overload together reports under the name of the node. */
function aboutOf(actor: string): Finding["about"] {
  if (actor.includes("/")) return { part: "actor", actor };
  return actor.includes("@")
    ? { part: "node", name: actor }
    : { part: "actor", actor: `actors/${actor}` };
}
